// Makes the handle of each type: for the keys of a keyspace, the names of a map, and the elements of a list.
import { invalidArgument } from '../core/errors.js';
import type { Value } from '../core/items.js';
import { keepRaw } from '../core/kinds.js';
import { checked } from '../core/options.js';
import type { Scope } from './binding.js';
import { BoundedCounter } from './bounded-counter.js';
import { type Address, choice } from './calls.js';
import { FieldMap, ValueSet } from './collections.js';
import { Counter } from './counter.js';
import { Doc } from './doc.js';
import { List } from './list.js';
import { noFields, TypedPlace } from './objects.js';
import { Flag, MultiRegister, Register } from './registers.js';
import { Histogram, Uniques } from './summaries.js';
import { Text } from './text.js';
import { type Change, type KnownType, onlyType, typeNumbers } from './types.js';

export interface TypeOption<Type extends KnownType> {
  /** Chooses the rule for concurrent writes. */
  readonly type?: Type;
}

export interface RegisterOptions extends TypeOption<'lww_register' | 'max_register' | 'min_register'> {
  /** Stores whole numbers as doubles, too, as a `MaxRegister<double>` in C++ needs them. */
  readonly doubles?: boolean;
}

/** The types that share one kind of handle. */
class Family<Type extends KnownType> {
  readonly #all: Uint8Array;
  readonly #names: readonly [Type, ...Type[]];

  constructor(...names: [Type, ...Type[]]) {
    this.#all = typeNumbers(...names);
    this.#names = names;
  }

  /** Returns the chosen type, or else the first. */
  one(options: (TypeOption<Type> & { doubles?: boolean }) | undefined, switches?: ['doubles']): Type {
    if (typeof options === 'string') throw invalidArgument('options such as { type }', options);
    if (options) checked(options, ['type'], switches);
    const type = options?.type ?? this.#names[0];
    choice(this.#names, type);
    return type;
  }

  /** Returns the chosen type, or else all. */
  any(options: TypeOption<Type> | undefined): Uint8Array {
    const type = this.one(options);
    return options?.type === undefined ? this.#all : onlyType(type);
  }
}

const counters = new Family('pn_counter', 'g_counter', 'bounded_counter');
const sets = new Family('or_set', 'rw_set', 'g_set');
const registers = new Family('lww_register', 'max_register', 'min_register');
const flags = new Family('ew_flag', 'dw_flag');
const objectMaps = new Family('or_map', 'g_map');

/**
 * Returns handles, which read nothing yet. Outside of an update, each of their writes is one change.
 *
 * Without the option `type`, a counter or set keeps the type that it has. Otherwise the first type is the default.
 */
export class Handles {
  static {
    keepRaw(this);
  }

  readonly #scope: Scope;
  readonly #addressOf: (name: string) => Address;

  /** @internal */
  constructor(scope: Scope, addressOf: (name: string) => Address) {
    this.#scope = scope;
    this.#addressOf = addressOf;
  }

  doc<T = unknown>(name: string): Doc<T> {
    return new Doc(this.#scope, this.#addressOf(name).below(''));
  }

  text(name: string): Text {
    return new Text(this.#scope, this.#addressOf(name));
  }

  list<T = unknown>(name: string): List<T> {
    return new List(this.#place(name, 'list'));
  }

  counter(name: string, options?: TypeOption<'pn_counter' | 'g_counter' | 'bounded_counter'>): Counter {
    return new Counter(this.#scope, this.#addressOf(name), counters.any(options));
  }

  boundedCounter(name: string): BoundedCounter {
    return new BoundedCounter(this.#scope, this.#addressOf(name));
  }

  map<V extends Value = Value>(name: string): FieldMap<V> {
    return new FieldMap(this.#place(name, 'lww_map'));
  }

  objectMap(name: string, options?: TypeOption<'or_map' | 'g_map'>): ObjectMap {
    const type = objectMaps.one(options);
    return new ObjectMap(this.#place(name, type), type);
  }

  set<V extends Value = Value>(
    name: string,
    options?: TypeOption<'or_set' | 'rw_set' | 'g_set'>,
  ): ValueSet<V> {
    return new ValueSet(new TypedPlace(this.#scope, this.#addressOf(name), sets.any(options)));
  }

  register<V extends Value = Value>(name: string, options?: RegisterOptions): Register<V> {
    const type = registers.one(options, ['doubles']);
    return new Register(this.#place(name, type), Boolean(options?.doubles));
  }

  multiRegister<V extends Value = Value>(name: string): MultiRegister<V> {
    return new MultiRegister(this.#place(name, 'mv_register'));
  }

  flag(name: string, options?: TypeOption<'ew_flag' | 'dw_flag'>): Flag {
    return new Flag(this.#place(name, flags.one(options)));
  }

  uniques(name: string): Uniques {
    return new Uniques(this.#place(name, 'uniques'));
  }

  histogram(name: string): Histogram {
    return new Histogram(this.#place(name, 'histogram'));
  }

  #place(name: string, type: KnownType): TypedPlace {
    return new TypedPlace(this.#scope, this.#addressOf(name), onlyType(type));
  }
}

/** Objects of any type by name, which each merge by their own rule. It exists while it has a child. */
export class ObjectMap extends Handles {
  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace, type: 'or_map' | 'g_map') {
    super(place.scope, (name) => place.address.inside(type, name));
    this.#place = place;
  }

  /** Returns all children as plain data. It is the same object until it changes. */
  toObject(): Readonly<Record<string, unknown>> {
    return (this.#place.read() as Record<string, unknown> | undefined) ?? noFields;
  }

  /** Removes what this replica has seen under the name. A `g_map` throws `wrong_type`. */
  delete(name: string): Change {
    return this.#place.eraseName(name);
  }
}
