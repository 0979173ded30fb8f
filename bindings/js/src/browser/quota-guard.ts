// Lets a keeper work while the browser's storage is full. "A full storage" in src/README.md has the rules.
//
// full -> roomy, when all that waits is written. A roomy guard never becomes full: a new keeper starts instead,
// because this one has taken changes that it can't save.
import type { JournalEntry } from '../core/replication.js';
import type { KeeperFiles } from '../files/keeper-files.js';
import type { Journal } from '../link/gate.js';
import { type Problem, problemOf } from '../link/problem.js';
import type { IndexedJournal } from './indexed-journal.js';

/** Why a keeper starts with a full storage. */
export interface Shortage {
  readonly problem: Problem;
  /** The entry that didn't fit, if there was one. The storage counts as full until these bytes fit. */
  readonly unfit?: Uint8Array;
  /** The pause between two attempts. */
  readonly retryMs: number;
}

export interface QuotaHost {
  /** Ends the keeper, and starts one with a full storage. */
  restart(problem: Problem, unfit: Uint8Array): void;
  fail(problem: Problem): void;
}

export class QuotaGuard implements Journal {
  /** Runs when the storage has room again, and all entries are on disk. */
  onRoom: () => void = () => undefined;
  readonly #journal: IndexedJournal;
  readonly #files: KeeperFiles;
  readonly #host: QuotaHost;
  readonly #waiting: JournalEntry[] = [];
  #shortage: Shortage | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;

  constructor(journal: IndexedJournal, files: KeeperFiles, host: QuotaHost, shortage: Shortage | undefined) {
    this.#journal = journal;
    this.#files = files;
    this.#host = host;
    this.#shortage = shortage;
  }

  /** Exists while the storage is full. The keeper must then take no changes, and send only saved ones. */
  get problem(): Problem | undefined {
    return this.#shortage?.problem;
  }

  /** Begins to look for room, if the storage is full. Unless an entry has just failed, waits for one attempt. */
  async start(): Promise<void> {
    if (this.#shortage?.unfit) this.#retryLater();
    else if (this.#shortage) await this.#retry();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** While the storage is full, keeps the entry in memory, and resolves at once. */
  async write(entry: JournalEntry): Promise<void> {
    if (this.#shortage) {
      this.#waiting.splice(entry.replaces ? 0 : this.#waiting.length, Infinity, entry);
      return;
    }
    await this.#withRoom(() => this.#journal.write(entry)).catch((thrown: unknown) => {
      const problem = problemOf(thrown, 'storage');
      if (problem.code === 'disk_full') this.#host.restart(problem, entry.bytes);
      throw thrown;
    });
  }

  removeTables(): Promise<void> {
    return this.#journal.removeTables();
  }

  // Tables can be built again, and the hub has the cached files.
  async #withRoom(write: () => Promise<void>): Promise<void> {
    for (const free of [() => this.removeTables(), () => this.#files.evictCache()]) {
      try {
        await write();
        return;
      } catch (thrown) {
        if (problemOf(thrown, 'storage').code !== 'disk_full') throw thrown;
      }
      await free();
    }
    await write();
  }

  #retryLater(): void {
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#retry(), this.#shortage?.retryMs);
  }

  async #retry(): Promise<void> {
    try {
      await this.#withRoom(() => this.#journal.fence());
      for (let unfit = this.#shortage?.unfit; !this.#isStopped;) {
        const [entry, sample] = [this.#waiting[0], unfit];
        if (entry) {
          await this.#withRoom(() => this.#journal.write(entry));
          if (this.#waiting[0] === entry) this.#waiting.shift(); // Otherwise a newer entry has replaced it.
        } else if (sample) {
          await this.#withRoom(() => this.#journal.checkRoomFor(sample));
          unfit = undefined;
        } else {
          this.#shortage = undefined;
          this.onRoom();
          return;
        }
      }
    } catch (thrown) {
      const problem = problemOf(thrown, 'storage');
      if (problem.code === 'disk_full') this.#retryLater();
      else this.#host.fail(problem);
    }
  }
}
