// Keeps images of tables in IndexedDB, beside the journal. bindings/js/src/README.md has the format.
import { commit, resultOf, STORE, storedTables } from '../browser/indexed-journal.js';
import { lockNames } from '../browser/locks.js';
import { RELEASE } from '../browser/release.js';
import type { Survey } from './declared.js';
import type { Origin } from './ranges.js';

/** Raise it when the same data and declaration give other rows, words or hashes. */
const format = 1;
const imagesMax = 8;
const ageMsMax = 30 * 86_400_000;

/** A copy of the tables at one moment. */
export interface Image {
  /** The file of SQLite. */
  readonly pages: Uint8Array<ArrayBuffer>;
  readonly origins: readonly (readonly [keyspace: string, origin: Origin])[];
  readonly survey: Survey;
}

/** Stands for tables that are yet to be built. */
export const blankImage: Image = {
  pages: new Uint8Array(),
  origins: [],
  survey: { matched: '', largestRowBytes: 0 },
};

interface StoredImage {
  readonly pages: Uint8Array<ArrayBuffer>;
  /** The rest of the image, as JSON. */
  readonly facts: string;
  readonly checksum: string;
}

/** Returns 64 bits that show accidental damage. SHA-256 of all pages would be a large part of the start. */
function sumOf(pages: Uint8Array): string {
  const words = new Int32Array(pages.buffer, pages.byteOffset, pages.length >> 2);
  let [low, high] = [1, 0];
  for (let at = words.length; at-- > 0;) {
    low = Math.imul(low ^ (words[at] ?? 0), 0x2c1b3c6d);
    low ^= low >>> 15;
    high = (high + low) | 0;
  }
  return [pages.length, low, high].join();
}

async function hashOf(text: string): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
  return Array.from(new Uint8Array(hash), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Returns the keys of all images, the oldest first. Each is `tables/TIME/DECLARATION`. */
async function imageKeys(database: IDBDatabase): Promise<string[]> {
  return (await resultOf(
    database.transaction(STORE).objectStore(STORE).getAllKeys(storedTables()),
  )) as string[];
}

/** The place for the image of one declaration. All tabs share it, and the last one that writes wins. */
export class Shelf {
  readonly #key: string;
  readonly #name: Promise<string>;
  readonly #isLoggedOut: () => boolean;
  #lastWrite: { keyspaces: string[]; done: Promise<void> } | undefined;

  /** `key` names the database. */
  constructor(key: string, declaration: string, isLoggedOut: () => boolean) {
    this.#key = key;
    this.#name = hashOf(declaration);
    this.#isLoggedOut = isLoggedOut;
  }

  /** Returns `blankImage` if the image is absent, unreadable, damaged, or of another release. */
  async read(): Promise<Image> {
    try {
      const name = await this.#name;
      const stored = await this.#use(async (database) => {
        const key = (await imageKeys(database)).filter((each) => each.endsWith(name)).at(-1);
        if (key === undefined) return undefined;
        return (await resultOf(database.transaction(STORE).objectStore(STORE).get(key))) as StoredImage;
      });
      if (!stored || stored.checksum !== (await this.#checksumOf(stored.pages, stored.facts)))
        return blankImage;
      return { ...(JSON.parse(stored.facts) as Omit<Image, 'pages'>), pages: stored.pages };
    } catch {
      return blankImage;
    }
  }

  /** Replaces the image, and removes old ones of other declarations. If that fails, none may be left. */
  write(image: Image): Promise<void> {
    this.#lastWrite = { keyspaces: image.origins.map(([keyspace]) => keyspace), done: this.#write(image) };
    return this.#lastWrite.done;
  }

  /**
   * Removes all images if this tab's last one has a keyspace that is gone. The keeper has removed them already, but
   * this tab may have written before it heard of that.
   */
  forget(isGone: (keyspace: string) => boolean): void {
    if (!this.#lastWrite?.keyspaces.some(isGone)) return;
    this.#lastWrite.done
      .then(() => this.#use((database) => commit(database, (store) => store.delete(storedTables()))))
      .catch(() => undefined);
    this.#lastWrite = undefined;
  }

  async #write({ pages, ...rest }: Image): Promise<void> {
    const [name, facts, now] = [await this.#name, JSON.stringify(rest), Date.now()];
    const stored: StoredImage = { pages, facts, checksum: await this.#checksumOf(pages, facts) };
    await this.#use(async (database) => {
      const keys = await imageKeys(database);
      const isWanted = (key: string) => !key.endsWith(name) && Number(key.split('/')[1]) > now - ageMsMax;
      const kept = keys.filter(isWanted).slice(1 - imagesMax);
      const removeOthers = (store: IDBObjectStore) => {
        for (const key of keys) if (!kept.includes(key)) store.delete(key);
      };
      if (this.#isLoggedOut()) return;
      const own = `tables/${now}/${name}`;
      await commit(database, (store) => {
        removeOthers(store);
        store.put(stored, own);
      }).catch(() => commit(database, removeOthers));
      // A tab that was frozen during a logout may learn of it only now.
      if (this.#isLoggedOut()) await commit(database, (store) => store.delete(own));
    });
  }

  async #checksumOf(pages: Uint8Array<ArrayBuffer>, facts: string): Promise<string> {
    return hashOf([format, RELEASE, await this.#name, sumOf(pages), facts].join('\n'));
  }

  /** Holds the lock that a logout waits for. Never creates the database. */
  async #use<T>(work: (database: IDBDatabase) => Promise<T>): Promise<T> {
    return await navigator.locks.request(lockNames.journal(this.#key), { mode: 'shared' }, async () => {
      const request = indexedDB.open(this.#key);
      request.onupgradeneeded = () => request.transaction?.abort();
      const database = await resultOf(request);
      return work(database).finally(() => database.close());
    });
  }
}
