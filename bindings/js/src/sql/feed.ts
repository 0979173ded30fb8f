// Follows one keyspace for one copy of the tables. A write only marks its keys as stale.
import type { Batch, Keyspace } from '../data/index.js';
import type { Declared, RowUpdate } from './declared.js';

/** Beyond so many stale keys, the whole keyspace is read again. */
const staleKeysMax = 65_536;
const sliceKeysMax = 256;

export interface Slice {
  /** The copy must first forget all rows of the keyspace. */
  readonly isVoid: boolean;
  readonly rows: readonly RowUpdate[];
}

export class Feed {
  readonly #keyspace: Keyspace;
  readonly #declared: Declared;
  readonly #stale = new Set<string>();
  /** The leaf at which the scan of all keys goes on. It is empty before the scan, and absent after it. */
  #scan: Uint8Array | undefined = new Uint8Array();
  readonly stop: () => void;

  /** `wake` runs when keys have become stale. It must not use the keyspace. */
  constructor(keyspace: Keyspace, declared: Declared, wake: () => void) {
    this.#keyspace = keyspace;
    this.#declared = declared;
    // A watcher would be too late for a query that another watcher makes.
    this.stop = keyspace.binding.observer.tap((batch) => {
      this.#note(batch);
      if (this.#scan || this.#stale.size > 0) wake();
    });
  }

  /** Returns the next rows to write, or nothing if the copy has all that a read would see. */
  take(): Slice | undefined {
    this.#keyspace.binding.toRead().observer.newest();
    if (this.#scan) {
      const isVoid = this.#scan.length === 0;
      if (isVoid) this.#stale.clear();
      const { rows, next } = this.#declared.rowsFrom(this.#keyspace, this.#scan);
      this.#scan = next;
      return { isVoid, rows };
    }
    if (this.#stale.size === 0) return undefined;
    const rows: RowUpdate[] = [];
    for (const key of this.#stale) {
      this.#stale.delete(key);
      if (rows.push(...this.#declared.rowsOfKey(this.#keyspace, key)) >= sliceKeysMax) break;
    }
    return { isVoid: false, rows };
  }

  /** Makes the copy read the whole keyspace again. */
  restart(): void {
    this.#stale.clear();
    this.#scan = new Uint8Array();
  }

  #note({ reset, events }: Batch): void {
    if (reset) this.restart();
    const { tables } = this.#declared.layout;
    for (const { key } of events) {
      if (this.#scan?.length === 0) return;
      if (!tables.some(({ prefix }) => key.startsWith(prefix))) continue;
      // A native peer may write a key that isn't UTF-8. No string names it, but a scan finds it.
      if (this.#stale.add(key).size > staleKeysMax || key.includes('\ufffd')) this.restart();
    }
  }
}
