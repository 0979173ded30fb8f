// The state that the application sees: its open keyspaces, the progress of its changes, and the status.
import { SynclineError } from '../core/errors.js';
import type { ReplicaRef } from '../core/replica.js';
import { LinkedKeyspace } from '../linked/index.js';
import { errorOf, type Problem } from './problem.js';
import { Progress } from './progress.js';
import { type Report, StatusBoard, type StorageState, type Work } from './status.js';

/** The replica behind a database, with the machinery that saves and syncs it. */
export interface Backend {
  readonly replica: ReplicaRef;
  /** Resolves when the replica has all of the keyspace that is on disk. */
  load(keyspace: string): Promise<void>;
  /** Saves and sends what is new, soon after the call. */
  wake(): void;
  /** Resolves when a hub has all that is saved in the keyspace now, or in all keyspaces. */
  askHub(keyspace?: string): Promise<void>;
  setOnline(online: boolean): void;
  /** Counts the changes on this device that no hub has, including the unsaved ones of other tabs. */
  countUnsynced(): Promise<number>;
  /** Releases the replica and all else. With `erase`, also removes the stored data. */
  stop(erase: boolean): Promise<void>;
}

export interface OpenKeyspace {
  readonly keyspace: LinkedKeyspace;
  readonly progress: Progress;
}

export class Workspace {
  readonly board = new StatusBoard(() => this.#countUnsaved());
  readonly #open = new Map<string, OpenKeyspace>();
  #access = new Map<string, Work['access']>();
  #obstacle: SynclineError | undefined;
  #ending: SynclineError | undefined;

  get keyspaces(): ReadonlyMap<string, OpenKeyspace> {
    return this.#open;
  }

  /** The error that all calls throw, once the database has ended. */
  get ending(): SynclineError | undefined {
    return this.#ending;
  }

  /** Returns the keyspace, which the backend must have loaded. */
  open(name: string, backend: Backend): LinkedKeyspace {
    if (this.#ending) throw this.#ending;
    const known = this.#open.get(name);
    if (known) return known.keyspace;
    const progress = new Progress(() => (this.#ending ? Promise.reject(this.#ending) : backend.askHub(name)));
    progress.setObstacle(this.#obstacle);
    const keyspace = new LinkedKeyspace(backend.replica, name, {
      checkWritable: () => {
        const access = this.#access.get(name);
        if (access === 'none' || access === 'read')
          throw new SynclineError('denied', `the hub doesn't let this user write to the keyspace "${name}"`);
      },
      wrote: (changed) => {
        backend.wake();
        this.board.touch();
        return progress.noteWritten(changed);
      },
      pump: () => {
        backend.wake();
      },
    });
    this.#open.set(name, { keyspace, progress });
    backend.wake();
    return keyspace;
  }

  /** Takes the keeper's report. It must cover all changes that were noted as saved. */
  handleReport(report: Report): void {
    if (this.#ending) return;
    this.#access = new Map(report.work.map((work) => [work.keyspace, work.access]));
    for (const work of report.work)
      if (work.unsynced === 0 && work.refused === 0) this.#open.get(work.keyspace)?.progress.noteSynced();
    this.board.setReport(report);
  }

  /** Shows the state of the disk. While there is a problem, waits for unsaved changes fail with it. */
  setStorage(storage: StorageState, problem?: Problem): void {
    if (this.#ending) return;
    this.#obstacle = problem && errorOf(problem);
    for (const { progress } of this.#open.values()) progress.setObstacle(this.#obstacle);
    this.board.setStorage(storage, problem);
  }

  /** Resolves when all changes up to now are on disk. */
  async whenSaved(): Promise<void> {
    const unsaved = [...this.#open.values()].filter(({ progress }) => progress.unsaved > 0);
    await Promise.all(unsaved.map(({ progress }) => progress.whenSaved(progress.written)));
  }

  /** Ends all keyspaces and waits, and returns their error. Only the first call has an effect. */
  end(storage: 'closed' | 'logged_out' | 'failed', problem?: Problem): SynclineError {
    if (this.#ending) return this.#ending;
    const message = storage === 'logged_out' ? 'the user has logged out' : 'the database is closed';
    const ending = errorOf(problem ?? { code: 'closed', message });
    this.#ending = ending;
    for (const { keyspace, progress } of this.#open.values()) {
      progress.setObstacle(ending);
      keyspace.end(ending);
    }
    if (storage === 'logged_out') {
      this.#open.clear();
      this.board.setReport({ connection: 'offline', problem: null, work: [] });
    }
    this.board.setConnection('offline');
    this.board.setStorage(storage, problem);
    return ending;
  }

  #countUnsaved(): number {
    let sum = 0;
    for (const { progress } of this.#open.values()) sum += progress.unsaved;
    return sum;
  }
}
