import { PrefixTable } from './prefix-table.js';
import { share } from './sharing.js';

// How many changed keys keep their old values, so that the next read can reuse parts of them.
const staleKeysMax = 4096;
// Up to so many changed keys, checking each is cheaper than listing a prefix again.
const checkedKeysMax = 64;

// What was read of one key, by the way of reading it.
type Readings = Map<string, unknown>;

interface Listing {
  readonly keys: readonly string[];
  members?: ReadonlySet<string>;
  // The keys that have changed since, or undefined if there are too many.
  changed: Set<string> | undefined;
}

/** Keeps what was read of a keyspace, so that a read returns the same object until its data changes. */
export class ReadCache {
  readonly #current = new Map<string, Readings>();
  readonly #stale = new Map<string, Readings>();
  readonly #listings = new PrefixTable<Listing>();

  /** Returns the reading of `key` that has this name. Calls `read` if the key has changed. */
  value(key: string, name: string, read: () => unknown): unknown {
    const current = this.#current.get(key);
    if (current?.has(name)) return current.get(name);
    const stale = this.#stale.get(key);
    const value = share(stale?.get(name), read());
    if (stale?.delete(name) && stale.size === 0) this.#stale.delete(key);
    // Reads of absent keys take no memory.
    if (value !== undefined) this.#current.set(key, (current ?? new Map<string, unknown>()).set(name, value));
    return value;
  }

  /** Returns the keys with this prefix. Calls `list` if a key has come or gone. */
  keys(prefix: string, list: () => readonly string[], exists: (key: string) => boolean): readonly string[] {
    const listing = this.#listings.get(prefix);
    if (listing?.changed && isUnchanged(listing, listing.changed, exists)) {
      listing.changed.clear();
      return listing.keys;
    }
    const keys = share(listing?.keys, list());
    this.#listings.set(prefix, { keys, changed: new Set() });
    return keys;
  }

  noteChange(key: string): void {
    this.#retire(key);
    this.#listings.forEachOf(key, (listing) => {
      if (listing.changed && listing.changed.add(key).size > checkedKeysMax) listing.changed = undefined;
    });
  }

  noteChangeOfAll(): void {
    for (const key of this.#current.keys()) this.#retire(key);
    for (const listing of this.#listings.values()) listing.changed = undefined;
  }

  #retire(key: string): void {
    const readings = this.#current.get(key);
    if (!readings) return;
    this.#current.delete(key);
    this.#stale.delete(key);
    this.#stale.set(key, readings);
    if (this.#stale.size < 2 * staleKeysMax) return;
    for (const oldest of [...this.#stale.keys()].slice(0, staleKeysMax)) this.#stale.delete(oldest);
  }
}

function isUnchanged(listing: Listing, changed: Set<string>, exists: (key: string) => boolean): boolean {
  for (const key of changed) {
    listing.members ??= new Set(listing.keys);
    if (listing.members.has(key) !== exists(key)) return false;
  }
  return true;
}
