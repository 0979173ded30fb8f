import type { Binding } from './binding.js';
import { type Entry, Listing } from './listing.js';
import { PrefixTable } from './prefix-table.js';
import { share } from './sharing.js';
import type { KeyEvent } from './types.js';

// How many changed keys keep their old values, so that the next read can reuse parts of them.
const staleKeysMax = 4096;
// After so many events without a read, a large value is no longer followed.
const unreadEventsMax = 64;

/** Brings one kind of reading up to date by the events of its key. */
export interface Follower {
  /** Returns whether following this value is cheaper than reading it. */
  isLarge(value: unknown): boolean;
  /** Returns the present value, which shares its unchanged parts with `old`. Returns undefined if it can't tell. */
  caughtUp(from: Binding, key: string, old: unknown, events: readonly KeyEvent[]): unknown;
}

// What was read of one key, by the way of reading it.
type Readings = Map<string, unknown>;

interface Listings {
  readonly keys: Listing<string>;
  readonly entries: Listing<Entry>;
}

/** Keeps what was read of a keyspace, so that a read returns the same object until its data changes. */
export class ReadCache {
  readonly #current = new Map<string, Readings>();
  readonly #stale = new Map<string, Readings>();
  readonly #listings = new PrefixTable<Listings>();
  /** The keys whose events have details. Each followed reading has all events since it was read. */
  readonly #followed = new Map<string, Map<string, KeyEvent[]>>();
  readonly #unread = new Set<string>();
  readonly #wantDetails: (key: string, isWanted: boolean) => void;

  constructor(wantDetails: (key: string, isWanted: boolean) => void) {
    this.#wantDetails = wantDetails;
  }

  /** Returns the reading of `key` that has this name. If the key has changed, asks `follower`, and then `read`. */
  value(from: Binding, key: string, name: string, read: () => unknown, follower?: Follower): unknown {
    const current = this.#current.get(key);
    if (current?.has(name)) return current.get(name);
    const stale = this.#stale.get(key);
    const old = stale?.get(name);
    const events = old === undefined ? undefined : this.#followed.get(key)?.get(name);
    this.#followed.get(key)?.delete(name);
    const caughtUp = events && follower?.caughtUp(from, key, old, events);
    const value = caughtUp ?? share(old, read());
    if (old !== undefined && (caughtUp !== undefined || follower?.isLarge(value))) this.#follow(key, name);
    if (stale?.delete(name) && stale.size === 0) this.#stale.delete(key);
    // Reads of absent keys take no memory.
    if (value !== undefined) this.#current.set(key, (current ?? new Map<string, unknown>()).set(name, value));
    return value;
  }

  listings(prefix: string): Listings {
    const listings = this.#listings.get(prefix) ?? { keys: new Listing(), entries: new Listing() };
    this.#listings.set(prefix, listings);
    return listings;
  }

  noteChange(event: KeyEvent): void {
    const { key } = event;
    this.#keep(event);
    this.#retire(key);
    this.#listings.forEachOf(key, (listings) => noteChangeIn(listings, key));
  }

  noteChangeOfAll(): void {
    for (const key of this.#current.keys()) this.#retire(key);
    for (const readings of this.#followed.values()) readings.clear();
    for (const listings of this.#listings.values()) noteChangeIn(listings);
  }

  /** Stops asking for the details of keys that go unread. Call it only while the module takes calls. */
  releaseUnread(): void {
    for (const key of this.#unread)
      if (this.#followed.get(key)?.size === 0 && this.#followed.delete(key)) this.#wantDetails(key, false);
    this.#unread.clear();
  }

  /** Notes that the module has forgotten which details are wanted. */
  forgetFollowed(): void {
    this.#followed.clear();
  }

  #follow(key: string, name: string): void {
    const readings = this.#followed.get(key) ?? new Map<string, KeyEvent[]>();
    if (!this.#followed.has(key)) this.#wantDetails(key, true);
    this.#followed.set(key, readings.set(name, []));
  }

  #keep(event: KeyEvent): void {
    const readings = this.#followed.get(event.key);
    if (!readings) return;
    const hasDetails = 'after' in event || Boolean(event.patch ?? event.listEdits ?? event.edits);
    for (const [name, events] of readings)
      if (!hasDetails || events.push(event) > unreadEventsMax) readings.delete(name);
    if (readings.size === 0) this.#unread.add(event.key);
  }

  #retire(key: string): void {
    const readings = this.#current.get(key);
    if (!readings) return;
    this.#current.delete(key);
    // A followed reading stays stale until it is read again.
    const older = this.#followed.has(key) ? this.#stale.get(key) : undefined;
    this.#stale.delete(key);
    this.#stale.set(key, older ? new Map([...older, ...readings]) : readings);
    if (this.#stale.size < 2 * staleKeysMax) return;
    for (const oldest of [...this.#stale.keys()].slice(0, staleKeysMax)) this.#stale.delete(oldest);
  }
}

function noteChangeIn({ keys, entries }: Listings, key?: string): void {
  keys.noteChange(key);
  entries.noteChange(key);
}
