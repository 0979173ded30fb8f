// Brings the cached value of a large object up to date by its events, so that a read needn't fetch it whole.
import type { Value } from '../core/items.js';
import { setMember } from '../core/json.js';
import type { Binding } from './binding.js';
import type { Follower } from './cache.js';
import { Address, positionMax } from './calls.js';
import { isLarge, LARGE_PARTS, patched } from './patching.js';
import { share } from './sharing.js';
import { type KeyEvent, onlyType, type TypeName, typeNamed } from './types.js';

type Members = Readonly<Record<string, unknown>>;

interface Item {
  readonly id: string;
  readonly value: unknown;
}

/** The ids of the elements of each followed list. */
const idsOfValues = new WeakMap<readonly unknown[], readonly string[]>();
/** The names of each followed map, in the module's order. */
const namesOfMembers = new WeakMap<Members, readonly string[]>();

/** Follows the value of the object under a key. */
export const valueFollower: Follower = {
  isLarge,
  caughtUp(from, key, old, events) {
    const type = soleType(from, key, events);
    if (type === 'document') return patched(old, events, '');
    if (type === 'list') return caughtUpValues(from, key, old as unknown[], events);
    if (type === 'or_set' || type === 'rw_set' || type === 'g_set')
      return caughtUpSet(from, key, type, old as unknown[], events);
    if (type === 'lww_map' || type === 'or_map' || type === 'g_map')
      return caughtUpMap(from, key, type, old as Members, events);
    return undefined;
  },
};

/** Follows the items of the list under a key. */
export const itemsFollower: Follower = {
  isLarge,
  caughtUp(from, key, old, events) {
    if (soleType(from, key, events) !== 'list') return undefined;
    const ids = (old as Item[]).map(({ id }) => id);
    return caughtUpList(from, key, ids, old as Item[], events, (item) => item);
  },
};

/** Follows the number of elements or fields of the set or lww_map under a key. */
export const sizeFollower: Follower = {
  isLarge: (size) => (size as number) > LARGE_PARTS,
  caughtUp(from, key, old, events) {
    const growth = ({ before, after }: KeyEvent) =>
      Number(after !== undefined) - Number(before !== undefined);
    return soleType(from, key, events) && events.reduce((size, each) => size + growth(each), old as number);
  },
};

/** Follows a place in the document under a key. */
export function documentFollower(pointer: string): Follower {
  return {
    isLarge,
    caughtUp: (from, key, old, events) =>
      soleType(from, key, events) === 'document' ? patched(old, events, pointer) : undefined,
  };
}

// Returns the type of the key, if it has had only this one since before the events.
function soleType(from: Binding, key: string, events: readonly KeyEvent[]): TypeName | undefined {
  from.core.input().name(key);
  const [type, other] = (from.answer(from.calls.read_types(from.handle)).read() as number[]).map(typeNamed);
  const isContainer = type === 'list' || type === 'or_map' || type === 'g_map';
  const fits = (event: KeyEvent) => (event.path.length > 0 ? isContainer : event.type === type);
  return other === undefined && events.every(fits) ? type : undefined;
}

// Returns `old` if no element differs.
function frozenOr(old: readonly unknown[], fresh: unknown[]): readonly unknown[] {
  const isSame = old.length === fresh.length && fresh.every((each, at) => Object.is(each, old[at]));
  return isSame ? old : Object.freeze(fresh);
}

// ---- sets ----

function caughtUpSet(
  from: Binding,
  key: string,
  type: 'or_set' | 'rw_set' | 'g_set',
  old: readonly unknown[],
  events: readonly KeyEvent[],
): unknown {
  const elements = [...old];
  const added = new Set<Value | undefined>();
  // Bytes and NaN aren't found this way. Two elements may read the same, as 3 and 3.0 do.
  const positionOf = (element: unknown) => {
    const at = elements.indexOf(element);
    return typeof element === 'number' && elements.includes(element, at + 1) ? -1 : at;
  };
  for (const { before, after } of events) {
    if (after !== undefined) {
      const isAmbiguous = typeof after === 'number' && (Object.is(after, -0) || elements.includes(after));
      if (isAmbiguous || added.has(after) || after instanceof Uint8Array) return undefined;
      added.add(after);
    } else if (!added.delete(before)) {
      const at = positionOf(before);
      if (at < 0) return undefined;
      elements.splice(at, 1);
    }
  }
  // Only the module knows the order, so it names the successor of each new element.
  const insert = (element: Value = null): boolean => {
    from.core.input().name(key).bytes(onlyType(type)).value(element);
    const [isThere, next] = from.answer(from.calls.set_next(from.handle)).read() as [boolean, Value?];
    if (!isThere || (added.delete(next) && !insert(next))) return false;
    const at = next === undefined ? elements.length : positionOf(next);
    elements.splice(at, 0, element);
    return at >= 0;
  };
  for (const element of added) if (added.delete(element) && !insert(element)) return undefined;
  return frozenOr(old, elements);
}

// ---- maps ----

function caughtUpMap(
  from: Binding,
  key: string,
  type: 'lww_map' | 'or_map' | 'g_map',
  old: Members,
  events: readonly KeyEvent[],
): unknown {
  const changed = new Map<string, unknown>();
  for (const { path, field = '', after } of events) changed.set(path[0] ?? field, after);
  for (const [name, after] of changed) {
    if (name.includes('\uFFFD')) return undefined; // It may stand for bytes that aren't UTF-8.
    const former = Object.hasOwn(old, name) ? old[name] : undefined;
    const member = share(former, type === 'lww_map' ? after : readChild(from, key, type, name));
    if (Object.is(member, former)) changed.delete(name);
    else changed.set(name, member);
  }
  if (changed.size === 0) return old;
  const names = [...(namesOfMembers.get(old) ?? Object.keys(old).sort(byCodePoints))];
  for (const name of changed.keys())
    if (!Object.hasOwn(old, name)) names.splice(placeAmong(names, name), 0, name);
  for (const [name, member] of changed) if (member === undefined) names.splice(placeAmong(names, name), 1);
  const members = {};
  for (const name of names) setMember(members, name, changed.has(name) ? changed.get(name) : old[name]);
  namesOfMembers.set(members, names);
  return Object.freeze(members);
}

function readChild(from: Binding, key: string, type: 'or_map' | 'g_map', name: string): unknown {
  const address = new Address(key).inside(type, name);
  address.writeTo(from.core.input());
  return from.answer(from.calls.read_place(from.handle, address.kind)).read();
}

// The module sorts names by their UTF-8.
function byCodePoints(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) ++at;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

// Returns the position of the first name that isn't below `name`.
function placeAmong(names: readonly string[], name: string): number {
  let [low, high] = [0, names.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (byCodePoints(names[middle] ?? '', name) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

// ---- lists ----

function readItems(from: Binding, key: string, first: number, count: number): readonly Item[] {
  from.core.input().name(key);
  return from.answer(from.calls.list_slice(from.handle, 0, first, count)).read() as Item[];
}

function caughtUpValues(
  from: Binding,
  key: string,
  old: readonly unknown[],
  events: readonly KeyEvent[],
): unknown {
  const valueOf = ({ value }: Item) => value;
  const known = idsOfValues.get(old);
  const items = known ? [] : readItems(from, key, 0, positionMax);
  const ids = known ? [...known] : items.map(({ id }) => id);
  const values = known
    ? caughtUpList(from, key, ids, old, events, valueOf)
    : share(old, Object.freeze(items.map(valueOf)));
  if (values) idsOfValues.set(values, ids);
  else idsOfValues.delete(old);
  return values;
}

// Also brings `ids` up to date.
function caughtUpList(
  from: Binding,
  key: string,
  ids: string[],
  old: readonly unknown[],
  events: readonly KeyEvent[],
  show: (item: Item) => unknown,
): readonly unknown[] | undefined {
  const elements = [...old];
  const changed = new Set<string>();
  const erased = new Map<string, unknown>(); // An element that moves must stay the same object.
  for (const { path, listEdits = [] } of events) {
    if (path[0] !== undefined) changed.add(path[0]);
    for (const edit of path.length === 0 ? listEdits : []) {
      if (changed.size + edit.inserted.length > LARGE_PARTS) return undefined;
      const inserted = edit.inserted.map(({ id }) => id);
      const gone = elements.splice(edit.at, edit.erased, ...inserted.map(() => undefined));
      ids.splice(edit.at, edit.erased, ...inserted).forEach((id, at) => {
        if (gone[at] !== undefined) erased.set(id, gone[at]);
      });
      for (const id of inserted) changed.add(id);
    }
  }
  for (const id of changed) {
    const at = ids.indexOf(id);
    if (at < 0) continue;
    const [item] = readItems(from, key, at, 1);
    if (item?.id !== id) return undefined;
    elements[at] = share(elements[at] ?? erased.get(id), show(item));
  }
  return frozenOr(old, elements);
}
