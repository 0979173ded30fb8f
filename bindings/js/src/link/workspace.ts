// The state that the application sees: its open keyspaces, the progress of its changes, and the status.
import type { Command, Dot, GivenUp, SetAsideItem } from '../core/delivery.js';
import { SynclineError } from '../core/errors.js';
import type { ReplicaRef } from '../core/replica.js';
import type { FileContext } from '../files/attachment.js';
import { FileBoard } from '../files/file-board.js';
import type { FileStore } from '../files/store.js';
import type { FileCommand, FileNews, FileUpdate } from '../files/types.js';
import type { Grant } from '../grants/grants.js';
import { LinkedKeyspace, type WaitOptions } from '../linked/index.js';
import { FirstSync } from './first-sync.js';
import { ListCopy } from './list-copy.js';
import { Listeners } from './listeners.js';
import { errorOf, evictionOf, lockOf, type Problem } from './problem.js';
import { Progress } from './progress.js';
import { type Report, StatusBoard, type StorageState, type Work } from './status.js';
import { UNKNOWN } from './summary.js';
import type { UnsavedWrites } from './unsaved-writes.js';

/** The replica behind a database, with the machinery that saves and syncs it. */
export interface Backend {
  readonly replica: ReplicaRef;
  readonly fileStore: FileStore;
  readonly hasHub: boolean;
  /**
   * Resolves when the replica has all of the keyspace that is on disk. Rejects with `denied` if it is evicted or locked,
   * and with `closed` if it is dropped meanwhile. With `ifStored`, it never adds the keyspace to the disk.
   */
  load(keyspace: string, options?: { ifStored?: boolean }): Promise<void>;
  /** Returns the place for the writes of a keyspace, if the backend may have to repeat them. */
  newUnsavedWrites?(): UnsavedWrites;
  /** Frees the tab's copy of a keyspace, if the backend has such copies. */
  unload?(keyspace: string): void;
  /** Saves and sends what is new, soon after the call. */
  wake(): void;
  /** Resolves when a hub has this change, or else all that is saved now in the keyspace or in all. */
  askHub(keyspace?: string, dot?: Dot): Promise<void>;
  /** Resolves when this tab has the fresh data of a keyspace, or of all, and the status shows that. */
  catchUp(keyspace: string | undefined, options: WaitOptions): Promise<void>;
  /** Lets the keeper run a command. Resolves when its effect is on disk, and shows in this tab. */
  run(command: Command): Promise<void>;
  /** Like run(), for a file. */
  runOnFile(command: FileCommand): Promise<void>;
  setOnline(online: boolean): void;
  /** Counts the changes on this device that no hub has, including the unsaved ones of other tabs. */
  countUnsynced(): Promise<number>;
  /** Releases the replica and all else. With `erase`, also removes the stored data. */
  stop(erase: boolean): Promise<void>;
}

export interface OpenKeyspace {
  readonly keyspace: LinkedKeyspace;
  readonly progress: Progress;
  readonly firstSync: FirstSync;
  readonly writes: UnsavedWrites | undefined;
  /** What the waits of the keyspace were told last. */
  followed?: { work: Work; saved: number; isLoaded: boolean } | undefined;
}

export class Workspace {
  readonly #open = new Map<string, OpenKeyspace>();
  readonly board = new StatusBoard(this.#open);
  readonly setAside = new ListCopy<SetAsideItem>();
  readonly grants = new ListCopy<Grant>();
  /** They hear that an open keyspace was dropped, evicted or locked. */
  readonly losses = new Listeners();
  readonly #files = new FileBoard();
  readonly #watchers = new Set<() => void>();
  readonly #pins = new Set<(name: string) => boolean>();
  #revision = 0;
  #obstacle: SynclineError | undefined;
  #ending: SynclineError | undefined;

  constructor() {
    this.setAside.watch((items) => {
      this.board.setAsideCount(items.filter((item) => !item.lost_by_hub).length);
    });
  }

  get keyspaces(): ReadonlyMap<string, OpenKeyspace> {
    return this.#open;
  }

  /** Grows whenever `keyspaces` gains or loses one. */
  get revision(): number {
    return this.#revision;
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
    const progress = new Progress((dot) =>
      this.#ending ? Promise.reject(this.#ending) : backend.askHub(name, dot),
    );
    progress.setObstacle(this.#obstacle);
    const firstSync = new FirstSync();
    const writes = backend.newUnsavedWrites?.();
    const keyspace: LinkedKeyspace = new LinkedKeyspace(backend.replica, name, {
      progress,
      callsOf: writes?.record.bind(writes),
      checkWritable: () => {
        writes?.begin();
        const work = this.board.workIn(name);
        if (work?.access !== 'read') return;
        if (work.missingOption) throw errorOf(work.missingOption);
        throw new SynclineError('denied', `the hub doesn't let this user write to the keyspace "${name}"`);
      },
      wrote: (changed) => {
        backend.wake();
        this.board.touch();
        if (changed) writes?.end(progress.written + 1, progress.saved);
        return progress.noteWritten(
          changed,
          keyspace.verdictOnLast(changed),
          changed ? keyspace.lastDot() : undefined,
        );
      },
      delivery: () => this.board.delivery(name),
      watchStatus: (notify) => this.board.watch(notify),
      whenLoaded: (options) => firstSync.wait(options),
      catchUp: (options) => backend.catchUp(name, options),
      files: this.filesOf(backend),
      pump: () => {
        backend.wake();
      },
    });
    this.#open.set(name, { keyspace, progress, firstSync, writes });
    this.#noteKeyspacesChanged();
    this.#follow(name);
    backend.wake();
    return keyspace;
  }

  filesOf(backend: Backend): FileContext {
    return {
      core: backend.replica.core,
      store: backend.fileStore,
      board: this.#files,
      hasHub: backend.hasHub,
      run: (command) => backend.runOnFile(command),
      checkOpen: () => {
        if (this.#ending) throw this.#ending;
      },
    };
  }

  /** Takes the user's roles. Their watchers may open keyspaces, so these run before the watchers of the status. */
  handleGrants(json: string): void {
    const former = this.grants.list();
    this.grants.replace(json);
    if (this.grants.list() !== former) this.board.defer();
  }

  /** Takes the keeper's news about files. Returns the downloads that it must be asked for again. */
  handleFiles(update: FileUpdate | undefined): FileNews[] {
    if (!update) return [];
    const forgotten = this.#files.apply(update);
    this.board.setUnsentFiles(this.#files.unsent.size);
    return forgotten;
  }

  /** Takes the keeper's report. It must cover all changes that were noted as saved. */
  handleReport(report: Report): void {
    if (this.#ending) return;
    this.board.setReport(report);
    for (const name of this.#open.keys()) this.#follow(name);
  }

  /** Notes that the keeper has taken back the waiting changes of a keyspace. */
  handleGivenUp(name: string, kind: GivenUp['kind']): void {
    const open = this.#open.get(name);
    if (kind === 'lock') this.board.noteLocked(name);
    if (!open) return;
    if (kind === 'lock') {
      open.progress.noteLost('saved', lockOf(name));
      this.remove(name, 'locked');
      return;
    }
    open.followed = undefined;
    open.progress.noteTakenBack();
    if (kind === 'move') return;
    const message = `the waiting changes of the keyspace "${name}" were given up: \`setAside\` has the saved ones`;
    open.progress.noteLost('saved', new SynclineError('denied', message));
    open.firstSync.set('awaited');
    this.board.touch();
    if (kind !== 'start-over') this.remove(name, kind === 'drop' ? 'dropped' : 'evicted');
  }

  /** Ends the objects of a keyspace in this tab. */
  remove(name: string, how: 'closed' | 'dropped' | 'evicted' | 'locked'): void {
    const open = this.#open.get(name);
    const ending =
      how === 'evicted'
        ? evictionOf(name)
        : how === 'locked'
          ? lockOf(name)
          : new SynclineError('closed', `the keyspace "${name}" was ${how}: open it again to use it`);
    this.#open.delete(name);
    this.#noteKeyspacesChanged();
    open?.firstSync.set(ending);
    open?.keyspace.end(ending);
    if (how !== 'closed') this.losses.tell();
    this.#files.endings.tell();
  }

  /** Calls `notify` after `keyspaces` has gained or lost one. Returns a function that stops the calls. */
  watchKeyspaces(notify: () => void): () => void {
    this.#watchers.add(notify);
    return () => void this.#watchers.delete(notify);
  }

  /** Forbids closing the keyspaces that `covers` accepts, until the returned function is called. */
  pin(covers: (name: string) => boolean): () => void {
    this.#pins.add(covers);
    return () => void this.#pins.delete(covers);
  }

  isPinned(name: string): boolean {
    return [...this.#pins].some((covers) => covers(name));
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
    for (const { keyspace, progress, firstSync } of this.#open.values()) {
      firstSync.set(ending);
      progress.setObstacle(ending);
      keyspace.end(ending);
    }
    this.#files.endings.tell();
    if (storage === 'logged_out') {
      this.handleFiles({ isWhole: true, news: [] });
      this.grants.replace('[]');
      this.#open.clear();
      this.setAside.replace('[]');
      this.board.setReport({ connection: 'offline', problem: null, work: [], summary: UNKNOWN });
    }
    this.board.setConnection('offline');
    this.board.setStorage(storage, problem);
    return ending;
  }

  #noteKeyspacesChanged(): void {
    ++this.#revision;
    this.board.touch();
    for (const notify of this.#watchers) queueMicrotask(notify);
  }

  // Tells the waits of a keyspace what the keeper has reported.
  #follow(name: string): void {
    const [open, work] = [this.#open.get(name), this.board.workIn(name)];
    if (!open || !work) return;
    const { followed, progress } = open;
    const isLoaded = this.board.isLoaded(name);
    if (followed?.work === work && followed.saved === progress.saved && followed.isLoaded === isLoaded)
      return;
    open.followed = { work, saved: progress.saved, isLoaded };
    const { waiting, cause } = work.delivery;
    if (waiting === 0) open.progress.noteSynced();
    else if (cause === 'hub_lost_data' || cause === 'log_lost') open.progress.doubtSynced();
    if (work.loadingProblem) open.firstSync.set({ problem: work.loadingProblem });
    else open.firstSync.set(isLoaded ? 'loaded' : 'awaited');
  }
}
