// The objects that hold many scalars: sets and maps.
import type { Value } from '../core/items.js';
import { keepRaw } from '../core/kinds.js';
import { noElements, noFields, type TypedPlace } from './objects.js';
import type { Change, Read } from './types.js';

/** A set of values. If one replica adds a value while another one deletes it, it stays, except in an `rw_set`. */
export class ValueSet<V extends Value = Value> {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace) {
    this.#place = place;
  }

  has(value: Read<V>): boolean {
    return this.#place.has(value, false) || this.#hasDouble(value);
  }

  /** Returns the values, sorted by kind and then by value. It is the same array until it changes. */
  values(): readonly Read<V>[] {
    return (this.#place.read() as V[] | undefined) ?? noElements;
  }

  get size(): number {
    return this.#place.size();
  }

  add(value: Read<V>): Change {
    return this.#place.write('set_add', value);
  }

  delete(value: Read<V>): Change {
    const to = this.#place.scope.toWrite();
    const erase = (asDouble: boolean) => this.#place.write('set_delete', value, asDouble);
    return this.#hasDouble(value) ? to.update(() => [false, true].map(erase)) : erase(false);
  }

  clear(): Change {
    return this.#place.erase();
  }

  // A native replica may have added 3.0, which is another element than 3 but reads the same here.
  #hasDouble(value: Read<V>): boolean {
    return Number.isSafeInteger(value) && this.#place.has(value, true);
  }
}

/** Values by name. Of concurrent writes to one field, the later one wins. A write beats a concurrent delete. */
export class FieldMap<V extends Value = Value> {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace) {
    this.#place = place;
  }

  get(field: string): Read<V> | undefined {
    const from = this.#place.scope.toRead();
    this.#place.address.writeTo(from.core.input()).name(field);
    return from.answer(from.calls.map_find(from.handle, this.#place.address.kind)).read() as V | undefined;
  }

  has(field: string): boolean {
    return this.get(field) !== undefined;
  }

  /** Returns all fields. It is the same object until it changes. */
  toObject(): Readonly<Record<string, Read<V>>> {
    return (this.#place.read() as Record<string, V> | undefined) ?? noFields;
  }

  get size(): number {
    return this.#place.size();
  }

  set(field: string, value: Read<V>): Change {
    const to = this.#place.scope.toWrite();
    this.#place.address.writeTo(to.core.input()).name(field).value(value);
    return to.wrote(to.calls.map_write(to.handle, this.#place.address.kind));
  }

  delete(field: string): Change {
    return this.#place.eraseName(field);
  }

  clear(): Change {
    return this.#place.erase();
  }
}
