// The calls that all objects but documents and texts share.
import type { Encoder } from '../core/encoder.js';
import type { Value } from '../core/items.js';
import type { Binding, Scope } from './binding.js';
import type { Follower } from './cache.js';
import type { Address } from './calls.js';
import { sizeFollower, valueFollower } from './following.js';
import type { Change } from './types.js';

type ValueCall = 'counter_change' | 'register_write' | 'set_add' | 'set_delete' | 'summary_add';

/** The place of an object, and the types that it may have. A new object gets the first type. */
export class TypedPlace {
  readonly scope: Scope;
  readonly address: Address;
  readonly #types: Uint8Array;

  constructor(scope: Scope, address: Address, types: Uint8Array) {
    this.scope = scope;
    this.address = address;
    this.#types = types;
  }

  /** Returns the object of the first type that exists, or undefined. It is the same until it changes. */
  read(): unknown {
    return this.cached('value', () => this.#fetch(), valueFollower);
  }

  /** Returns how many elements or fields the set or lww_map here has. */
  size(): number {
    const count = () => {
      const value = this.#fetch() as object | undefined;
      return value && (Array.isArray(value) ? value : Object.keys(value)).length;
    };
    return (this.cached('size', count, sizeFollower) as number | undefined) ?? 0;
  }

  /** Returns the result of `read`, which stays the same until the key changes. */
  cached(name: string, read: () => unknown, follower: Follower): unknown {
    const { key, inKey } = this.address;
    return this.scope
      .toRead()
      .cached(key, `${name} ${this.#types.join()} ${inKey}`, read, inKey === '' ? follower : undefined);
  }

  /** Returns whether a set here has the value. */
  has(value: Value, asDouble = false): boolean {
    const from = this.scope.toRead();
    this.#inputWith(from, value, asDouble);
    return from.answer(from.calls.set_has(from.handle, this.address.kind)).flag();
  }

  write(call: ValueCall, value: Value, asDouble = false): Change {
    const to = this.scope.toWrite();
    this.#inputWith(to, value, asDouble);
    return to.wrote(to.calls[call](to.handle, this.address.kind));
  }

  /** Erases a field or a child of a map. */
  eraseName(name: string): Change {
    const to = this.scope.toWrite();
    this.#input(to).text(name);
    return to.wrote(to.calls.map_delete(to.handle, this.address.kind));
  }

  erase(): Change {
    const to = this.scope.toWrite();
    this.#input(to);
    return to.wrote(to.calls.erase_objects(to.handle, this.address.kind));
  }

  #fetch(): unknown {
    const from = this.scope.toRead();
    this.#input(from);
    return from.answer(from.calls.read_object(from.handle, this.address.kind)).read();
  }

  #input(binding: Binding): Encoder {
    return this.address.writeTo(binding.core.input()).bytes(this.#types);
  }

  #inputWith(binding: Binding, value: Value, asDouble: boolean): Encoder {
    return asDouble ? this.#input(binding).double(Number(value)) : this.#input(binding).value(value);
  }
}

export const noElements: readonly never[] = Object.freeze([]);
export const noFields = Object.freeze({});
