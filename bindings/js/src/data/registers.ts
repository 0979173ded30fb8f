// The objects that hold one scalar: registers and flags.
import type { Value } from '../core/items.js';
import { keepRaw } from '../core/kinds.js';
import { noElements, type TypedPlace } from './objects.js';
import type { Change, Read } from './types.js';

/** One value. Of concurrent writes, the later one wins; or the greatest or the least, if its type says so. */
export class Register<V extends Value = Value> {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;
  readonly #storesDoubles: boolean;

  /** @internal */
  constructor(place: TypedPlace, storesDoubles: boolean) {
    this.#place = place;
    this.#storesDoubles = storesDoubles;
  }

  get(): Read<V> | undefined {
    return this.#place.read() as V | undefined;
  }

  set(value: Read<V>): Change {
    const given: Value = value;
    const isNumber = typeof given === 'number' || typeof given === 'bigint';
    return this.#place.write('register_write', given, isNumber && this.#storesDoubles);
  }

  clear(): Change {
    return this.#place.erase();
  }
}

/** Keeps all concurrent values, so that the app can choose. A write replaces those that it saw. */
export class MultiRegister<V extends Value = Value> {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace) {
    this.#place = place;
  }

  values(): readonly Read<V>[] {
    return (this.#place.read() as V[] | undefined) ?? noElements;
  }

  set(value: Read<V>): Change {
    return this.#place.write('register_write', value);
  }

  clear(): Change {
    return this.#place.erase();
  }
}

/** On or off, and off at first. Of concurrent writes, on wins in an `ew_flag`, and off in a `dw_flag`. */
export class Flag {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace) {
    this.#place = place;
  }

  get(): boolean {
    return this.#place.read() === true;
  }

  set(isOn: boolean): Change {
    return this.#place.write('register_write', isOn);
  }
}
