// What tabs and their keeper say about deliveries. records.ts has the core's JSON.

export type { Access, Cause, Delivery, LastCopy, SetAside as SetAsideItem } from './records.js';

export interface RestoreOptions {
  /** Restores the allowed keys, and leaves the others in the item. */
  readonly skipForbidden?: boolean;
  /** Accepts that a change counts twice if it arrives after all. */
  readonly evenIfUncertain?: boolean;
}

/** Names one change in a keyspace. */
export interface Dot {
  readonly actor: Uint8Array;
  readonly counter: number;
}

/** The arguments of a call of the table. */
export type CallArguments = Readonly<Record<string, string | number | boolean>>;

/** A call of the application that only the keeper can carry out. */
export type Command =
  | { readonly kind: 'start-over' | 'drop'; readonly keyspace: string; readonly force?: boolean }
  | { readonly kind: 'keep-unsaved'; readonly of: string; readonly values: string }
  | { readonly kind: 'call'; readonly name: string; readonly given: CallArguments };

/**
 * A keyspace whose waiting changes the keeper has taken back. It evicts one when the user has lost the role there,
 * and moves allowed changes past a forbidden one. A lock takes nothing back, but also ends the keyspace's objects.
 */
export interface GivenUp {
  readonly kind: 'start-over' | 'drop' | 'evict' | 'lock' | 'move';
  readonly keyspace: string;
}
