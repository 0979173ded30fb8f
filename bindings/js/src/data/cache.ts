import { type Entry, Listing } from './listing.js';
import { isLarge, patched } from './patching.js';
import { PrefixTable } from './prefix-table.js';
import { share } from './sharing.js';
import type { KeyEvent } from './types.js';

// How many changed keys keep their old values, so that the next read can reuse parts of them.
const staleKeysMax = 4096;
// After so many changes without a read, a large document is no longer kept up to date.
const unreadChangesMax = 64;
// The names of the readings that show a whole document.
const wholeReadings = new Set(['key', 'document ']);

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
  /** The large documents whose patches come, with the number of their changes since the last read. */
  readonly #followed = new Map<string, number>();
  readonly #unread = new Set<string>();
  readonly #wantPatches: (key: string, isWanted: boolean) => void;

  constructor(wantPatches: (key: string, isWanted: boolean) => void) {
    this.#wantPatches = wantPatches;
  }

  /** Returns the reading of `key` that has this name. Calls `read` if the key has changed. */
  value(key: string, name: string, read: () => unknown): unknown {
    const current = this.#current.get(key);
    if (this.#followed.has(key)) this.#followed.set(key, 0);
    if (current?.has(name)) return current.get(name);
    const stale = this.#stale.get(key);
    const value = share(stale?.get(name), read());
    if (stale?.has(name) && wholeReadings.has(name) && !this.#followed.has(key) && isLarge(value)) {
      this.#followed.set(key, 0);
      this.#wantPatches(key, true);
    }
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
    const kept = this.#followed.has(key) ? this.#patch(event) : undefined;
    this.#retire(key);
    if (kept?.size) this.#current.set(key, kept);
    this.#listings.forEachOf(key, (listings) => noteChangeIn(listings, key));
  }

  noteChangeOfAll(): void {
    for (const key of this.#current.keys()) this.#retire(key);
    for (const listings of this.#listings.values()) noteChangeIn(listings);
  }

  /** Stops asking for the patches of documents that go unread. Call it only while the module takes calls. */
  releaseUnread(): void {
    for (const key of this.#unread) if (this.#followed.delete(key)) this.#wantPatches(key, false);
    this.#unread.clear();
  }

  /** Notes that the module has forgotten which patches are wanted. */
  forgetFollowed(): void {
    this.#followed.clear();
  }

  // Returns the readings that the event's patch brings up to date.
  #patch({ key, path, patch }: KeyEvent): Readings {
    const changes = (this.#followed.get(key) ?? 0) + 1;
    this.#followed.set(key, changes);
    if (changes > unreadChangesMax) this.#unread.add(key);
    const kept: Readings = new Map();
    if (!patch || path.length > 0) return kept;
    for (const name of wholeReadings) {
      const old = this.#current.get(key)?.get(name);
      // Such a value may stand for several objects under the key.
      const value = typeof old === 'object' && old && !('$types' in old) ? patched(old, patch) : undefined;
      if (value !== undefined) kept.set(name, value);
    }
    return kept;
  }

  #retire(key: string): void {
    const readings = this.#current.get(key);
    if (!readings) return;
    this.#current.delete(key);
    // A patched reading leaves the others stale for longer.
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
