// The objects that hold scalars: registers, sets and maps.
import type { Encoder } from '../core/encoder.js';
import type { Value } from '../core/items.js';
import type { Binding, Scope } from './binding.js';
import { eraseObjects, noElements, readObject } from './objects.js';
import { type Change, typeNumbers } from './types.js';

const registerTypes = typeNumbers('lww_register');
const setTypes = typeNumbers('or_set', 'rw_set', 'g_set');
const mapTypes = typeNumbers('lww_map');
const noFields = Object.freeze({});

/** One value. Of concurrent writes, the later one wins. */
export class Register<V extends Value = Value> {
  readonly #scope: Scope;
  readonly #key: string;

  /** @internal */
  constructor(scope: Scope, key: string) {
    this.#scope = scope;
    this.#key = key;
  }

  get(): V | undefined {
    return readObject(this.#scope, this.#key, registerTypes) as V | undefined;
  }

  set(value: V): Change {
    const to = this.#scope.toWrite();
    to.core.input().text(this.#key).value(value);
    return to.wrote(to.calls.register_write(to.handle));
  }

  clear(): Change {
    return eraseObjects(this.#scope, this.#key, registerTypes);
  }
}

/** A set of values. If one replica adds a value while another one deletes it, the value stays. */
export class ValueSet<V extends Value = Value> {
  readonly #scope: Scope;
  readonly #key: string;

  /** @internal */
  constructor(scope: Scope, key: string) {
    this.#scope = scope;
    this.#key = key;
  }

  has(value: V): boolean {
    return this.#has(value, false) || this.#hasDouble(value);
  }

  /** Returns the values, sorted by kind and then by value. It is the same array until it changes. */
  values(): readonly V[] {
    return (readObject(this.#scope, this.#key, setTypes) as V[] | undefined) ?? noElements;
  }

  get size(): number {
    return this.values().length;
  }

  add(value: V): Change {
    const to = this.#scope.toWrite();
    this.#input(to, value, false);
    return to.wrote(to.calls.set_add(to.handle));
  }

  delete(value: V): Change {
    const to = this.#scope.toWrite();
    const erase = (asDouble: boolean) => {
      this.#input(to, value, asDouble);
      return to.wrote(to.calls.set_delete(to.handle));
    };
    return this.#hasDouble(value) ? to.update(() => [false, true].map(erase)) : erase(false);
  }

  clear(): Change {
    return eraseObjects(this.#scope, this.#key, setTypes);
  }

  // A native replica may have added 3.0, which is another element than 3 but reads the same here.
  #hasDouble(value: V): boolean {
    return Number.isSafeInteger(value) && this.#has(value, true);
  }

  #has(value: V, asDouble: boolean): boolean {
    const from = this.#scope.toRead();
    this.#input(from, value, asDouble);
    return from.answer(from.calls.set_has(from.handle)).flag();
  }

  #input(binding: Binding, value: V, asDouble: boolean): Encoder {
    const input = binding.core.input().text(this.#key);
    return asDouble ? input.double(Number(value)) : input.value(value);
  }
}

/** Values by name. Of concurrent writes to one field, the later one wins. A write beats a concurrent delete. */
export class FieldMap<V extends Value = Value> {
  readonly #scope: Scope;
  readonly #key: string;

  /** @internal */
  constructor(scope: Scope, key: string) {
    this.#scope = scope;
    this.#key = key;
  }

  get(field: string): V | undefined {
    const from = this.#scope.toRead();
    from.core.input().text(this.#key).text(field);
    return from.answer(from.calls.map_find(from.handle)).read() as V | undefined;
  }

  has(field: string): boolean {
    return this.get(field) !== undefined;
  }

  /** Returns all fields. It is the same object until it changes. */
  toObject(): Readonly<Record<string, V>> {
    return (readObject(this.#scope, this.#key, mapTypes) as Record<string, V> | undefined) ?? noFields;
  }

  /** The number of fields. It reads them all. */
  get size(): number {
    return Object.keys(this.toObject()).length;
  }

  set(field: string, value: V): Change {
    const to = this.#scope.toWrite();
    to.core.input().text(this.#key).text(field).value(value);
    return to.wrote(to.calls.map_write(to.handle));
  }

  delete(field: string): Change {
    const to = this.#scope.toWrite();
    to.core.input().text(this.#key).text(field);
    return to.wrote(to.calls.map_delete(to.handle));
  }

  clear(): Change {
    return eraseObjects(this.#scope, this.#key, mapTypes);
  }
}
