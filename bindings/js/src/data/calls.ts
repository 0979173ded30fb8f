import type { Encoder } from '../core/encoder.js';
import { invalidArgument } from '../core/errors.js';
import { typeNumbers } from './types.js';

/** The functions of module/data/, which says what each takes and answers. `at` is an Address's kind. */
export interface DataCalls {
  keyspace_open(replica: number, id: number): number;
  rules_allow(keyspace: number, onlyRemoves: number): number;
  rules_revision(keyspace: number): number;
  keyspace_close(keyspace: number): void;
  keyspace_update: (keyspace: number) => number;
  keyspace_seed: (keyspace: number) => number;
  keyspace_find_seed: (keyspace: number) => number;
  keyspace_watch(keyspace: number): void;
  keyspace_want_details(keyspace: number, isWanted: boolean): void;
  keyspace_json(keyspace: number): number;
  keyspace_conflicts(keyspace: number): number;
  keyspace_digest(keyspace: number): void;
  keyspace_writers(keyspace: number): number;
  keyspace_reserve_actor(keyspace: number): number;
  events_take(): void;

  read_place(keyspace: number, at: number): number;
  read_object(keyspace: number, at: number): number;
  read_types(keyspace: number): number;
  read_keys(keyspace: number): number;
  erase_key(keyspace: number): number;
  seal_record(keyspace: number): number;
  erase_objects(keyspace: number, at: number): number;

  counter_change(keyspace: number, at: number): number;
  rights_read(keyspace: number, at: number): number;
  rights_move(keyspace: number, at: number): number;
  summary_add(keyspace: number, at: number): number;
  summary_quantile(keyspace: number, at: number, share: number): number;
  register_write(keyspace: number, at: number): number;
  set_has(keyspace: number, at: number): number;
  set_next(keyspace: number): number;
  set_add(keyspace: number, at: number): number;
  set_delete(keyspace: number, at: number): number;
  map_find(keyspace: number, at: number): number;
  map_write(keyspace: number, at: number): number;
  map_delete(keyspace: number, at: number): number;

  list_length(keyspace: number, at: number): number;
  list_slice(keyspace: number, at: number, first: number, count: number): number;
  list_add(keyspace: number, at: number, position: number, type: number): number;
  list_replace(keyspace: number, at: number, position: number): number;
  list_reorder(keyspace: number, at: number, from: number, to: number): number;
  list_delete(keyspace: number, at: number, position: number, count: number): number;

  document_json(keyspace: number, at: number): number;
  document_exists(keyspace: number, at: number): number;
  document_length(keyspace: number, at: number): number;
  document_conflicts(keyspace: number, at: number): number;
  document_put(keyspace: number, at: number): number;
  document_save(keyspace: number, at: number): number;
  document_set(keyspace: number, at: number): number;
  document_set_json(keyspace: number, at: number): number;
  document_put_if_absent(keyspace: number, at: number): number;
  document_merge(keyspace: number, at: number, needsExisting: boolean): number;
  document_apply(keyspace: number, at: number): number;
  document_erase(keyspace: number, at: number): number;
  document_insert(keyspace: number, at: number, position: number): number;
  document_move(keyspace: number, at: number, from: number, to: number): number;

  text_read(keyspace: number, at: number): number;
  text_length(keyspace: number, at: number): number;
  text_slice(keyspace: number, at: number, begin: number, end: number): number;
  text_spans(keyspace: number, at: number): number;
  text_anchor(keyspace: number, at: number, position: number, side: number): number;
  text_find(keyspace: number, at: number): number;
  text_replace(keyspace: number, at: number, history: number, begin: number, end: number): number;
  text_rewrite(keyspace: number, at: number, hasBase: boolean): number;
  text_format(
    keyspace: number,
    at: number,
    history: number,
    begin: number,
    end: number,
    expand: number,
  ): number;

  history_open(stepsMax: number): number;
  history_close(history: number): void;
  history_end_step(history: number): void;
  history_revert(keyspace: number, at: number, history: number, isRedo: boolean): number;
}

/** The greatest position or count. The sum of two still fits the module's 32 bits. */
export const positionMax = 2 ** 30;
/** Stands for the position after the last element. */
export const atEnd = -1;

/** Returns a position or a count, and throws `invalid_argument` for any other value. */
export function position(value: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= positionMax) return value;
  throw invalidArgument('a whole number from 0 to 2^30', value);
}

/** Returns the number of a name among the values of a C++ enumeration. */
export function choice(names: readonly string[], name: string): number {
  const number = names.indexOf(name);
  if (number < 0) throw invalidArgument(`one of ${names.join(', ')}`, name);
  return number;
}

/** Leads to a child of a map by its name, or to an element of a list by its id. */
interface Step {
  readonly container: 'or_map' | 'g_map' | 'list';
  readonly name: string;
}

const noSteps: readonly Step[] = [];

/** Where a call reads or writes. module/data/address.h has the other side. */
export class Address {
  readonly key: string;
  /** A place in a document. Undefined for any other object. */
  readonly pointer: string | undefined;
  /** The way from the key to the object or document. */
  readonly steps: readonly Step[];

  constructor(key: string, pointer?: string, steps = noSteps) {
    this.key = key;
    this.pointer = pointer;
    this.steps = steps;
  }

  get kind(): number {
    return (this.pointer === undefined ? 0 : 1) + (this.steps.length === 0 ? 0 : 2);
  }

  /** Tells the places under one key apart. */
  get inKey(): string {
    return (this.steps.length === 0 ? '' : JSON.stringify(this.steps)) + (this.pointer ?? '');
  }

  /** Returns the address of an object in the map or list here. */
  inside(container: Step['container'], name: string): Address {
    return new Address(this.key, undefined, [...this.steps, { container, name }]);
  }

  /** Returns the address that a JSON Pointer names from here. */
  below(pointer: string): Address {
    return new Address(this.key, (this.pointer ?? '') + pointer, this.steps);
  }

  writeTo(input: Encoder): Encoder {
    input.name(this.key);
    if (this.steps.length > 0) {
      input.bytes(typeNumbers(...this.steps.map(({ container }) => container)));
      for (const { name } of this.steps) input.name(name);
    }
    return this.pointer === undefined ? input : input.name(this.pointer);
  }
}
