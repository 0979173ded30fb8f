// What a database reports about its connection, its disk and its unfinished work.
import type { SynclineError } from '../core/errors.js';
import { errorOf, type Problem, reportUncaught } from './problem.js';

/**
 * - `offline`: there is no hub, or setOnline(false) was called.
 * - `connecting`: the hub isn't reached yet. `error` says why the last attempt failed.
 * - `unauthorized`: the hub doesn't accept the token (close code 4401). New tokens are tried.
 * - `forbidden`: the hub doesn't serve this user, page or cluster (close code 4403).
 */
export type ConnectionState = 'offline' | 'connecting' | 'connected' | 'unauthorized' | 'forbidden';

/**
 * - `stalled`: saving is late, for example because another tab is frozen. It resumes by itself.
 * - `full`, `failed`: changes stay in memory, and are saved if the disk recovers. See `error`.
 * - `outdated`: another tab runs a newer package that can't serve this one. Reload the page.
 * - `memory`: the database was opened with `storage: 'memory'`.
 * - `closed`, `logged_out`: the database has ended, and its keyspaces throw `closed`.
 */
export type StorageState =
  'ok' | 'stalled' | 'full' | 'failed' | 'outdated' | 'memory' | 'closed' | 'logged_out';

/**
 * - `evicted`: the browser or the user removed the stored data. Changes that no hub had are gone.
 * - `damaged`: `recover` gave up the damaged part of the stored data.
 * - `copied`: a copy of the stored data was used elsewhere. Changes that weren't saved yet are gone.
 */
export type Loss = 'evicted' | 'damaged' | 'copied';

export interface Status {
  readonly connection: ConnectionState;
  readonly storage: StorageState;
  /** The changes of this tab that aren't on disk yet. */
  readonly unsaved: number;
  /** The changes that no hub has yet: the saved ones of all tabs, and `unsaved`. */
  readonly unsynced: number;
  /** The keyspaces with changes that the hub doesn't accept. The changes stay on this device. */
  readonly refused: readonly string[];
  /** The keyspaces on this device. */
  readonly keyspaces: readonly string[];
  /** What happened to earlier data on this device, if something did. */
  readonly lost: Loss | null;
  /** Whether the browser has promised not to evict the data. A private window still drops it when it closes. */
  readonly persistent: boolean;
  /** The reason for the state of `storage`, or else of `connection`, or else for `refused`. */
  readonly error: SynclineError | null;
}

/** The unfinished work in one keyspace of the keeper. */
export interface Work {
  readonly keyspace: string;
  readonly unsynced: number;
  readonly refused: number;
  readonly access: 'none' | 'read' | 'write' | 'carry';
}

/** The keeper's part of the status. It describes only what is on disk. */
export interface Report {
  readonly connection: ConnectionState;
  readonly problem: Problem | null;
  readonly work: readonly Work[];
}

function reuse(former: readonly string[] | undefined, names: string[]): readonly string[] {
  const isEqual = former?.length === names.length && names.every((name, at) => name === former[at]);
  return isEqual ? former : Object.freeze(names);
}

/** Collects the parts of the status, and tells watchers once for each batch of updates. */
export class StatusBoard {
  readonly #countUnsaved: () => number;
  readonly #watchers = new Set<{ notify: (status: Status) => void }>();
  #report: Report = { connection: 'offline', problem: null, work: [] };
  #storage: StorageState = 'ok';
  #storageProblem: Problem | null = null;
  #lost: Loss | null = null;
  #persistent = false;
  #status: Status | undefined;
  #announced: Status | undefined;
  #isStale = true;
  #isQueued = false;

  constructor(countUnsaved: () => number) {
    this.#countUnsaved = countUnsaved;
  }

  get status(): Status {
    if (this.#status && !this.#isStale) return this.#status;
    this.#isStale = false;
    const former = this.#status;
    const next = this.#compose(former);
    const keys = Object.keys(next) as (keyof Status)[];
    this.#status = former && keys.every((key) => former[key] === next[key]) ? former : Object.freeze(next);
    return this.#status;
  }

  watch(notify: (status: Status) => void): () => void {
    if (this.#watchers.size === 0) this.#announced = this.status;
    const watcher = { notify };
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  setReport(report: Report): void {
    this.#report = report;
    this.touch();
  }

  setConnection(connection: ConnectionState): void {
    this.setReport({ ...this.#report, connection, problem: null });
  }

  setStorage(storage: StorageState, problem: Problem | null = null): void {
    this.#storage = storage;
    this.#storageProblem = problem;
    this.touch();
  }

  setLost(lost: Loss): void {
    this.#lost = lost;
    this.touch();
  }

  setPersistent(persistent: boolean): void {
    this.#persistent = persistent;
    this.touch();
  }

  /** Notes that the status may have changed. */
  touch(): void {
    this.#isStale = true;
    if (this.#isQueued || this.#watchers.size === 0) return;
    this.#isQueued = true;
    queueMicrotask(() => {
      this.#announce();
    });
  }

  #announce(): void {
    this.#isQueued = false;
    const status = this.status;
    if (status === this.#announced) return;
    this.#announced = status;
    for (const watcher of [...this.#watchers]) {
      try {
        if (this.#watchers.has(watcher)) watcher.notify(status);
      } catch (thrown) {
        reportUncaught(thrown);
      }
    }
  }

  #compose(former: Status | undefined): Status {
    const { connection, work } = this.#report;
    const unsaved = this.#countUnsaved();
    const problem = this.#storageProblem ?? this.#report.problem;
    const formerError = former?.error ?? null;
    const isSameError = problem?.code === formerError?.code && problem?.message === formerError?.message;
    const names = (all: readonly Work[]): string[] => all.map((each) => each.keyspace);
    return {
      connection,
      storage: this.#storage,
      unsaved,
      unsynced: work.reduce((sum, each) => sum + each.unsynced, unsaved),
      refused: reuse(former?.refused, names(work.filter((each) => each.refused > 0))),
      keyspaces: reuse(former?.keyspaces, names(work)),
      lost: this.#lost,
      persistent: this.#persistent,
      error: isSameError ? formerError : problem && errorOf(problem),
    };
  }
}
