// The journal in IndexedDB, which only one keeper can continue.
//
// Each entry is added under the next number, and adding fails if that number exists. So a new keeper shuts out the
// old one by putting a fence under its next number. No transaction waits for JavaScript, so a frozen tab never
// holds one open.
import { SynclineError } from '../core/errors.js';
import type { JournalEntry } from '../core/replication.js';
import type { Journal } from '../link/gate.js';
import { DAMAGED_ENTRY } from '../link/open-keeper.js';
import { messageOf } from '../link/problem.js';
import { countHolders, hold, lockNames, type Release } from './locks.js';

/** The format number of the layout, as the version of the IndexedDB database. Entries have their own. */
const LAYOUT = 1;
export const STORE = 'journal';
export const FENCE = 'fence';
const TRIAL = 'trial';

export const NO_STORAGE_ADVICE =
  "this window doesn't let the page store data, perhaps because it is private: allow it, or use `storage: 'memory'`";

function fencedOut(): SynclineError {
  return new SynclineError('locked', 'another tab has taken over the stored data');
}

function nameOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.name : '';
}

export function storageError(thrown: unknown): SynclineError {
  if (thrown instanceof SynclineError) return thrown;
  const options = { cause: thrown };
  switch (nameOf(thrown)) {
    case 'ConstraintError':
      return fencedOut();
    case 'QuotaExceededError':
      return new SynclineError(
        'disk_full',
        "the browser's storage for this site is full: make room",
        options,
      );
    case 'VersionError':
      return new SynclineError(
        'unsupported',
        'a newer release wrote the stored data: reload the page',
        options,
      );
    case 'SecurityError':
      return new SynclineError('unsupported', NO_STORAGE_ADVICE, options);
    default:
      return new SynclineError('storage', `the browser's storage failed: ${messageOf(thrown)}`, options);
  }
}

function withStorageErrors<T>(work: () => Promise<T>): Promise<T> {
  return work().catch((thrown: unknown) => {
    throw storageError(thrown);
  });
}

export function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => {
      resolve(request.result);
    };
    request.onerror = () => {
      reject(request.error ?? new Error('the request failed'));
    };
  });
}

export async function openDatabase(key: string): Promise<IDBDatabase> {
  try {
    const request = indexedDB.open(key, LAYOUT);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE);
    return await resultOf(request);
  } catch (thrown) {
    // Browsers without IndexedDB in private windows either hide it, or refuse in this way.
    if (!['InvalidStateError', 'ReferenceError', 'TypeError'].includes(nameOf(thrown))) throw thrown;
    throw new SynclineError('unsupported', NO_STORAGE_ADVICE, { cause: thrown });
  }
}

/** Runs one transaction. Rejects if any of its requests fails. */
export function commit(database: IDBDatabase, fill: (store: IDBObjectStore) => unknown): Promise<void> {
  return new Promise((resolve, reject) => {
    const transaction = database.transaction(STORE, 'readwrite', { durability: 'strict' });
    // After commit(), WebKit tells only the request why it failed, and may even complete the transaction without it.
    let refusal: DOMException | null = null;
    transaction.onerror = ({ target }) => {
      refusal ??= (target as IDBRequest).error;
    };
    transaction.oncomplete = () => {
      if (refusal) reject(refusal);
      else resolve();
    };
    transaction.onabort = () => {
      reject(transaction.error ?? refusal ?? new Error('the browser cancelled a write'));
    };
    fill(transaction.objectStore(STORE));
    transaction.commit();
  });
}

export const numbered = (): IDBKeyRange => IDBKeyRange.bound(0, Number.MAX_SAFE_INTEGER);
/** The keys under which syncline/sql keeps its tables. */
export const storedTables = (): IDBKeyRange => IDBKeyRange.bound('tables/', 'tables0');

export class IndexedJournal implements Journal {
  readonly #key: string;
  readonly #database: IDBDatabase;
  readonly #release: Release;
  #next = 0;
  #fences: number[] = [];
  #hasFence = false;

  private constructor(key: string, database: IDBDatabase, release: Release) {
    this.#key = key;
    this.#database = database;
    this.#release = release;
  }

  /** Connects to the journal. Calls `onLost` if the browser ends the connection, as it does for eviction. */
  static async open(key: string, onLost?: (error: SynclineError) => void): Promise<IndexedJournal> {
    const release = await hold(lockNames.journal(key), { mode: 'shared' });
    try {
      const database = await openDatabase(key);
      database.onclose = database.onversionchange = () => {
        database.close();
        onLost?.(new SynclineError('storage', 'the browser has closed or removed the stored data'));
      };
      return new IndexedJournal(key, database, release);
    } catch (thrown) {
      await release();
      throw storageError(thrown);
    }
  }

  /** Shuts out all earlier keepers, and returns the entries. Throws `locked` if another keeper was faster. */
  takeOver(): Promise<Uint8Array[]> {
    return withStorageErrors(async () => {
      this.#next = (await this.#lastNumber()) + 1;
      await this.fence();
      return this.#readEntries();
    });
  }

  /** Like takeOver(), but writes nothing. Call fence() before the first write. */
  read(): Promise<Uint8Array[]> {
    return withStorageErrors(async () => {
      this.#next = (await this.#lastNumber()) + 1;
      return this.#readEntries();
    });
  }

  /** Shuts out all earlier keepers, once. Throws `locked` if another keeper has written since read(). */
  fence(): Promise<void> {
    return withStorageErrors(async () => {
      if (this.#hasFence) return;
      await commit(this.#database, (store) => store.add(FENCE, this.#next));
      // The number is also free if another keeper has used it, and has compacted the journal since.
      if ((await this.#lastNumber()) !== this.#next) throw fencedOut();
      this.#fences.push(this.#next++);
      this.#hasFence = true;
    });
  }

  write({ bytes, replaces }: JournalEntry): Promise<void> {
    return withStorageErrors(() => (replaces ? this.#replaceAll(bytes) : this.#append(bytes)));
  }

  /** Throws `disk_full` unless the browser would store these bytes. Leaves nothing behind. */
  checkRoomFor(bytes: Uint8Array): Promise<void> {
    return withStorageErrors(() =>
      commit(this.#database, (store) => [store.put(bytes, TRIAL), store.delete(TRIAL)]),
    );
  }

  /** Removes all entries, and leaves only fences. Call takeOver() first. */
  async clear(): Promise<void> {
    await this.#replaceAll(FENCE);
    await this.removeTables();
  }

  removeTables(): Promise<void> {
    return withStorageErrors(async () => {
      // Even a deletion of nothing takes some of the quota.
      if ((await resultOf(this.#reader().count(storedTables()))) > 0)
        await commit(this.#database, (store) => store.delete(storedTables()));
    });
  }

  async close(): Promise<void> {
    this.#database.close();
    await this.#release();
  }

  #reader(): IDBObjectStore {
    return this.#database.transaction(STORE).objectStore(STORE);
  }

  async #lastNumber(): Promise<number> {
    return Number((await resultOf(this.#reader().openKeyCursor(numbered(), 'prev')))?.key ?? 0);
  }

  async #readEntries(): Promise<Uint8Array[]> {
    const values = await this.#readValues();
    // The numbers are read last. If the highest is still the same, nothing was written meanwhile.
    const numbers = (await resultOf(this.#reader().getAllKeys(numbered()))) as number[];
    if ((numbers.at(-1) ?? 0) !== this.#next - 1 || numbers.length !== values.length) throw fencedOut();
    this.#fences = numbers.filter((_, at) => values[at] === FENCE);
    const entries: Uint8Array[] = [];
    values.forEach((value, at) => {
      if (entries.length > 0 && numbers[at] !== Number(numbers[at - 1]) + 1) entries.push(DAMAGED_ENTRY);
      if (value !== FENCE)
        entries.push(value instanceof Uint8Array && value.length > 0 ? value : DAMAGED_ENTRY);
    });
    return entries;
  }

  async #readValues(): Promise<unknown[]> {
    // Browsers keep a large value in a file of its own, and report its loss by this name.
    const skipLost = (thrown: unknown): undefined => {
      if (nameOf(thrown) !== 'NotReadableError') throw thrown;
    };
    const all = await resultOf<unknown[]>(this.#reader().getAll(numbered())).catch(skipLost);
    if (all) return all;
    const values: unknown[] = [];
    for (const number of await resultOf(this.#reader().getAllKeys(numbered())))
      values.push(await resultOf<unknown>(this.#reader().get(number)).catch(skipLost));
    return values;
  }

  async #append(bytes: Uint8Array): Promise<void> {
    await commit(this.#database, (store) => store.add(bytes, this.#next));
    ++this.#next;
  }

  async #replaceAll(value: Uint8Array | typeof FENCE): Promise<void> {
    // A fence must stay for as long as the keeper before it may wake up.
    if ((await countHolders(lockNames.journal(this.#key))) === 1) this.#fences = [];
    await commit(this.#database, (store) => {
      store.add(value, this.#next);
      store.delete(IDBKeyRange.upperBound(this.#next, true));
      for (const fence of this.#fences) store.add(FENCE, fence);
    });
    ++this.#next;
  }
}

/** Deletes the whole IndexedDB database. Waits until all connections to it are closed. */
export async function deleteJournal(key: string): Promise<void> {
  await resultOf(indexedDB.deleteDatabase(key));
}
