import { setMember } from '../core/json.js';

type Members = Readonly<Record<string, unknown>>;

/**
 * Returns frozen data that equals `fresh`, made of the parts of `old` that haven't changed. If nothing has
 * changed, that is `old` itself. An object in an array is recognised by its member `id`, or else by its position.
 */
export function share<T>(old: unknown, fresh: T): T {
  if (typeof old !== 'object' || typeof fresh !== 'object' || old === null || fresh === null) return fresh;
  if (old instanceof Uint8Array || fresh instanceof Uint8Array)
    return (areEqualBytes(old, fresh) ? old : fresh) as T;
  if (Array.isArray(old) && Array.isArray(fresh)) return shareElements(old, fresh) as T;
  if (Array.isArray(old) || Array.isArray(fresh)) return fresh;
  return shareMembers(old as Members, fresh as Members) as T;
}

function areEqualBytes(a: object, b: object): boolean {
  if (!(a instanceof Uint8Array && b instanceof Uint8Array)) return false;
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}

function idOf(element: unknown): unknown {
  return typeof element === 'object' ? (element as Members | null)?.id : undefined;
}

function shareElements(old: readonly unknown[], fresh: readonly unknown[]): readonly unknown[] {
  let byId: Map<unknown, unknown> | undefined;
  const elements = fresh.map((element, at) => {
    const id = idOf(element);
    if (id === undefined || id === idOf(old[at])) return share(old[at], element);
    byId ??= new Map(old.map((each) => [idOf(each), each]));
    return share(byId.get(id) ?? old[at], element);
  });
  const isSame = elements.length === old.length && elements.every((each, at) => Object.is(each, old[at]));
  return isSame ? old : Object.freeze(elements);
}

function shareMembers(old: Members, fresh: Members): Members {
  const names = Object.keys(fresh);
  const members = {};
  let isSame = names.length === Object.keys(old).length;
  for (const name of names) {
    const before = Object.hasOwn(old, name) ? old[name] : undefined;
    const member = share(before, fresh[name]);
    isSame &&= Object.is(member, before);
    setMember(members, name, member);
  }
  return isSame ? old : Object.freeze(members);
}
