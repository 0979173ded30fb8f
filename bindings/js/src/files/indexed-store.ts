// Files in an IndexedDB database of their own. A new store in that of the journal would lock out older tabs.
//
// A head names the chunks of a file, so renaming moves no bytes. Each call has its own connection, and no
// transaction waits for JavaScript, so a frozen tab holds up no other.
import { commit, openDatabase, resultOf, STORE, storageError } from '../browser/indexed-journal.js';
import { CHUNK_BYTES, type FileStore } from './store.js';

interface Head {
  readonly name: string;
  /** Begins the keys of the chunks. */
  readonly body: string;
  readonly size: number;
  readonly time: number;
}

/** A Blob stays on the disk until it is read. But the private windows of WebKit store only bytes. */
type Chunk = Blob | Uint8Array<ArrayBuffer>;

const reader = (database: IDBDatabase) => database.transaction(STORE).objectStore(STORE);
const headOf = (database: IDBDatabase, name: string) =>
  resultOf(reader(database).get(`head/${name}`)) as Promise<Head | undefined>;
const chunksOf = ({ body }: Head, from = 0, to = Infinity) => IDBKeyRange.bound([body, from], [body, to]);
const allOf = (database: IDBDatabase, kind: string) =>
  resultOf<unknown[]>(reader(database).getAll(IDBKeyRange.bound(`${kind}/`, `${kind}0`)));

async function openExisting(name: string): Promise<IDBDatabase | undefined> {
  const request = indexedDB.open(name, 1);
  let isNew = false;
  request.onupgradeneeded = () => {
    isNew = true;
    request.transaction?.abort();
  };
  request.addEventListener('error', (event) => event.preventDefault()); // Firefox would report it as uncaught.
  return resultOf(request).catch((thrown: unknown): undefined => {
    if (!isNew) throw thrown;
  });
}

export class IndexedFiles implements FileStore {
  readonly #name: string;

  /** `key` names the user's database. */
  constructor(key: string) {
    this.#name = `${key}/files`;
  }

  async load(): ReturnType<FileStore['load']> {
    const [files = [], records = []] =
      (await this.#use((database) => Promise.all([allOf(database, 'head'), allOf(database, 'record')]))) ??
      [];
    return { files: files as Head[], records: new Map(records as [string, string][]) };
  }

  async sizeOf(name: string): Promise<number | undefined> {
    return (await this.#use((database) => headOf(database, name)))?.size;
  }

  async write(name: string, offset: number, chunk: Uint8Array<ArrayBuffer>): Promise<void> {
    await this.#use(async (database) => {
      const head = await headOf(database, name);
      if ((head?.size ?? 0) < offset) throw new Error('the beginning of the file is gone');
      const body = head?.body ?? crypto.randomUUID();
      const grown: Head = { name, body, size: offset + chunk.length, time: Date.now() };
      const put = (stored: Chunk) =>
        commit(database, (store) => {
          if (chunk.length > 0) store.put(stored, [body, offset]);
          store.put(grown, `head/${name}`);
        });
      await put(new Blob([chunk])).catch((thrown: unknown) => {
        if (storageError(thrown).code !== 'storage') throw thrown;
        return put(chunk.slice()); // IndexedDB would store the whole buffer behind a view.
      });
    }, openDatabase);
  }

  async rename(from: string, to: string): Promise<boolean> {
    const renamed = await this.#use(async (database) => {
      const [head, replaced] = [await headOf(database, from), await headOf(database, to)];
      if (!head) return false;
      await commit(database, (store) => {
        if (replaced && replaced.body !== head.body) store.delete(chunksOf(replaced));
        store.put({ ...head, name: to }, `head/${to}`);
        store.delete(`head/${from}`);
      });
      return true;
    });
    return renamed ?? false;
  }

  async read(name: string, offset: number, size: number): Promise<Blob> {
    const skipped = offset % CHUNK_BYTES;
    const chunks = await this.#use(async (database) => {
      const head = await headOf(database, name);
      if (!head || size === 0) return [];
      return (await resultOf(
        reader(database).getAll(chunksOf(head, offset - skipped, offset + size - 1)),
      )) as Chunk[];
    });
    return new Blob(chunks).slice(skipped, skipped + size);
  }

  async remove(name: string): Promise<void> {
    await this.#use(async (database) => {
      const head = await headOf(database, name);
      if (head)
        await commit(database, (store) => [store.delete(chunksOf(head)), store.delete(`head/${name}`)]);
    });
  }

  async setRecord(name: string, record: string | undefined): Promise<void> {
    const key = `record/${name}`;
    if (record === undefined) await this.#use((database) => commit(database, (store) => store.delete(key)));
    else
      await this.#use(
        (database) => commit(database, (store) => store.put([name, record], key)),
        openDatabase,
      );
  }

  /** Replaces all that the target has, in one transaction. */
  async copyTo(target: IndexedFiles): Promise<void> {
    await this.#use(async (source) => {
      const all = reader(source);
      const [keys, values] = await Promise.all([
        resultOf(all.getAllKeys()),
        resultOf<unknown[]>(all.getAll()),
      ]);
      const fill = (store: IDBObjectStore) => [
        store.clear(),
        keys.map((key, at) => store.put(values[at], key)),
      ];
      await target.#use((database) => commit(database, fill), openDatabase);
    });
  }

  /** Deletes the database. If a frozen tab delays that, the files are gone all the same. */
  async erase(): Promise<void> {
    await this.#use((database) => commit(database, (store) => store.clear())).catch(() => undefined);
    const request = indexedDB.deleteDatabase(this.#name);
    await Promise.race([resultOf(request), new Promise((resolve) => (request.onblocked = resolve))]);
  }

  async #use<T>(work: (database: IDBDatabase) => Promise<T>, open = openExisting): Promise<T | undefined> {
    try {
      const database = await open(this.#name);
      return database && (await work(database).finally(() => database.close()));
    } catch (thrown) {
      throw storageError(thrown);
    }
  }
}
