// The calls that all objects directly under a key share. Each names the types that it may find there.
import type { Scope } from './binding.js';
import type { Change } from './types.js';

/** Returns the object of the first of these types that exists, or undefined. It is the same until it changes. */
export function readObject(scope: Scope, key: string, types: Uint8Array): unknown {
  const from = scope.toRead();
  return from.cached(key, `type ${types[0] ?? 0}`, () => {
    from.core.input().text(key).bytes(types);
    return from.answer(from.calls.read_object(from.handle)).read();
  });
}

export function eraseObjects(scope: Scope, key: string, types: Uint8Array): Change {
  const to = scope.toWrite();
  to.core.input().text(key).bytes(types);
  return to.wrote(to.calls.erase_objects(to.handle));
}

export const noElements: readonly never[] = Object.freeze([]);
