// The types of data: what reads return, and what writes take.
import type { Value } from '../core/items.js';
import type * as records from '../core/records.js';
import type { NewCounter, NewText, NewWhole } from './document-json.js';

/** The types of objects, in the order of their numbers in crdt/leaf_key.h. */
export const typeNames = [
  'g_counter',
  'pn_counter',
  'or_set',
  'lww_register',
  'lww_map',
  'or_map',
  'mv_register',
  'max_register',
  'min_register',
  'ew_flag',
  'dw_flag',
  'g_set',
  'g_map',
  'rw_set',
  'bounded_counter',
  'uniques',
  'histogram',
  'text',
  'list',
  'document',
] as const;

/** A type that this release can create. */
export type KnownType = (typeof typeNames)[number];

/** The type of an object. A type that only newer code knows has its number, as in `type_77`. */
export type TypeName = KnownType | `type_${number}`;

/** @internal */
export function typeNamed(number: number): TypeName {
  return typeNames[number - 1] ?? `type_${number}`;
}

/** @internal */
export function typeNumbers(...names: KnownType[]): Uint8Array {
  return Uint8Array.from(names, (name) => typeNames.indexOf(name) + 1);
}

const singleTypes: Partial<Record<KnownType, Uint8Array>> = {};

/** @internal Like typeNumbers(), but allocates only once, because apps make a handle for each write. */
export function onlyType(name: KnownType): Uint8Array {
  return (singleTypes[name] ??= typeNumbers(name));
}

/** One atomic write. It has taken effect in this tab already. */
export interface Change {
  /** Resolves when the change is on this device's disk. */
  saved(): Promise<void>;
  /** Resolves when a hub has the change. Waits without a limit unless `timeout` is given. */
  synced(options?: { timeout?: number; signal?: AbortSignal }): Promise<void>;
  /**
   * In a judged keyspace, resolves with null when the change is accepted, and otherwise with its rejection. Waits
   * without a limit unless `timeout` is given. Rejects with `aborted` if the device has given the change up, and with
   * `invalid_argument` in another keyspace.
   */
  judged(options?: { timeout?: number; signal?: AbortSignal }): Promise<Rejection | null>;
}

export type { EditRow } from '../core/records.js';

/** An update of any writer that the judge hasn't answered yet. */
export type WaitingEdit = Omit<records.WaitingEdit, 'version'>;

/** An update that the judge has refused, and undone. */
export type Rejection = Omit<records.Rejection, 'version'>;

/** A scalar as reads return it. Only integers beyond 2^53 come back as bigints. */
export type Read<V> = V | (V extends bigint ? number : never);

/** Data as reads return it: a Date is its string. A Uint8Array can't be frozen, but you must not change it either. */
export type Frozen<T> = T extends Value
  ? Read<T>
  : T extends { toJSON(): infer Json }
    ? Frozen<Json>
    : T extends object
      ? { readonly [K in keyof T]: Frozen<T[K]> }
      : T;

/** Data as a document takes it: a string may be a text(), a number a counter(), and an object or array a whole(). */
export type Written<T> = T extends string
  ? T | NewText
  : T extends number | bigint
    ? Read<T> | NewCounter
    : T extends object
      ? { readonly [K in keyof T]: Written<T[K]> } | JsonOf<T> | NewWhole<T | Frozen<T>>
      : T;

type JsonOf<T> = T extends { toJSON(): infer Json } ? Frozen<Json> : never;

/** A JSON Merge Patch (RFC 7396): objects merge by member, and null erases one. */
export type MergePatch<T> = T extends readonly unknown[]
  ? Written<T>
  : T extends object
    ? { readonly [K in keyof T]?: MergePatch<T[K]> | null } | JsonOf<T> | NewWhole<T | Frozen<T>>
    : Written<T>;

/** One operation of a JSON Patch (RFC 6902). */
export type PatchOperation =
  | { readonly op: 'add' | 'replace' | 'test'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string }
  | { readonly op: 'move' | 'copy'; readonly from: string; readonly path: string };

/** The type of the place in a T that a JSON Pointer names. */
export type At<T, Pointer extends string> = Pointer extends ''
  ? T
  : Pointer extends `/${infer Step}/${infer Rest}`
    ? At<Member<T, Step>, `/${Rest}`>
    : Pointer extends `/${infer Step}`
      ? Member<T, Step>
      : unknown;

type Member<T, Step extends string> =
  NonNullable<T> extends readonly (infer Element)[]
    ? Element
    : Step extends keyof NonNullable<T>
      ? Exclude<NonNullable<T>[Step], undefined>
      : unknown;

/** The type of an array's elements. */
export type ElementOf<T> = Member<T, '0'>;

/** One step from an old text to a new one. `at` and `erased` count units of UTF-16. */
export interface TextEdit {
  readonly at: number;
  readonly erased: number;
  readonly inserted: string;
}

/** Like TextEdit, but for a list. A move or a new value erases an element and inserts one with the same id. */
export interface ListEdit {
  readonly at: number;
  readonly erased: number;
  /** An element has a value, or else the type of its object. */
  readonly inserted: readonly { readonly id: string; readonly value?: Value; readonly type?: TypeName }[];
}

/** A change of one place. Which of the optional members it has depends on the type. */
export interface KeyEvent {
  readonly key: string;
  readonly type: TypeName;
  /** The ids in lists, and the names in nested maps, that lead from the key to the object. */
  readonly path: readonly string[];
  /** Of a map. */
  readonly field?: string;
  /** Of a counter, a register, a map's field, or a set's element. Undefined if there is no value. */
  readonly before?: Value;
  readonly after?: Value;
  /** Of a text. Apply them in their order. */
  readonly edits?: readonly TextEdit[];
  /** Of a text: its formats have changed, so read spans() again. */
  readonly spansChanged?: boolean;
  readonly listEdits?: readonly ListEdit[];
  /** Of a document: turns the old JSON into the new one. */
  readonly patch?: readonly PatchOperation[];
  /** Of a document: only its conflicts() differ. The patch is empty, or repeats the removal of an erased one. */
  readonly onlyConflicts?: true;
}

/** The effect of one change on the watched keys. A replica that was far behind gets many changes as one. */
export interface Batch {
  /** This tab made the change. */
  readonly local: boolean;
  /** Any key may have changed, and there are no events: read everything again. */
  readonly reset: boolean;
  /** The id of the writer, if that is one other tab or device. */
  readonly origin?: string;
  /** The milliseconds since 1970 on the writer's clock. */
  readonly time?: number;
  /** Sorted by key. */
  readonly events: readonly KeyEvent[];
}

export interface WatchOptions {
  /** With false, events may have only `key` and `type`, and may come though nothing visible changed. It is faster. */
  readonly details?: boolean;
  /** Watches only the key that equals the prefix. */
  readonly exact?: boolean;
}
