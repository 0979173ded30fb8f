// What a database reports about its connection, its disk and its unfinished work.
import type { Delivery } from '../core/delivery.js';
import type { SynclineError } from '../core/errors.js';
import type { SyncSummary } from '../core/records.js';
import { errorOf, type Problem, reportUncaught } from './problem.js';
import { type Summary, summaryOf, UNKNOWN } from './summary.js';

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
  /** The number of items in `db.setAside`, except those with `lost_by_hub`. `unsynced` doesn't count them. */
  readonly setAside: number;
  /** The keyspaces on this device, except the locked ones. */
  readonly keyspaces: readonly string[];
  /** What happened to earlier data on this device, if something did. */
  readonly lost: Loss | null;
  /** Whether the browser has promised not to evict the data. A private window still drops it when it closes. */
  readonly persistent: boolean;
  /** The reason for the state of `storage`, or else of `connection`, or else for `refused`. */
  readonly error: SynclineError | null;
  /** The state of each keyspace on this device, sorted by name. */
  readonly deliveries: readonly Delivery[];
  /** The attached files that no hub has yet. `unsynced` doesn't count them. */
  readonly unsentFiles: number;
  /** Sums up the other members for the screen. It is the same object until it changes. */
  readonly summary: Summary;
}

/** The unfinished work in one keyspace of the keeper. */
export interface Work {
  readonly keyspace: string;
  readonly unsynced: number;
  readonly refused: number;
  /** Only `read` stops writes. A user without any access writes on, and that work waits. */
  readonly access: 'read' | 'carry';
  readonly delivery: Delivery;
  /** The hub lacks changes of other writers that it once had. `delivery` may not say so yet. */
  readonly hubLacks?: boolean;
  /** See Keeper.isUnserved(). */
  readonly isUnserved?: boolean;
  /** See Keeper.isLocked(). */
  readonly isLocked?: boolean;
  /** The keyspace has no change. It is only given with `delivery.cause`. */
  readonly isEmpty?: boolean;
  /** Why the first sync can't come at present. */
  readonly loadingProblem: Problem | null;
  /** The error of writes if the access is `read` because the keeper lacks the option `judged`. */
  readonly missingOption?: Problem | undefined;
}

/** The keeper's part of the status. It describes only what is on disk. */
export interface Report {
  readonly connection: ConnectionState;
  readonly problem: Problem | null;
  /** `problem` is about refused changes, and not about the connection. */
  readonly isRefusal?: boolean;
  readonly work: readonly Work[];
  /** Says that the keyspaces are those of the last report, and that `work` has only the changed ones. */
  readonly isPartial?: boolean;
  readonly summary?: SyncSummary | undefined;
}

function reuse<T>(former: readonly T[] | undefined, items: T[]): readonly T[] {
  const isEqual = former?.length === items.length && items.every((item, at) => item === former[at]);
  return isEqual ? former : Object.freeze(items);
}

export function isAlike<T extends object>(a: T, b: T): boolean {
  return (Object.keys(a) as (keyof T)[]).every((key) => a[key] === b[key]);
}

// The state of a keyspace that the keeper hasn't reported yet.
const UNREPORTED = {
  state: 'offline',
  loaded: false,
  connected: false,
  access: null,
  progress: null,
  waiting: 0,
  cause: null,
  reason: null,
  remedy: null,
} as const;

// With these causes, no hub has refused a change that waits.
const LETS_CHANGES_LEAVE = new Set<Delivery['cause']>(['store_stopped', 'damaged', 'stalled', 'needs_login']);

/** The keyspaces that a tab has open, with their unsaved changes. */
type OpenWork = ReadonlyMap<string, { readonly progress: { readonly unsaved: number } }>;

/**
 * Collects the parts of the status, and tells watchers once for each batch of updates. After a partial report, it
 * looks only at the keyspaces in that report and at the open ones.
 */
export class StatusBoard {
  readonly #open: OpenWork;
  readonly #deliveries = new Map<string, Delivery>();
  readonly #work = new Map<string, Work>();
  /** The part of #work with changes that wait for the hub. */
  readonly #unsynced = new Map<string, Work>();
  /** The keyspaces that this tab is opening, once for each call. */
  readonly #opening: string[] = [];
  #incomplete: ReadonlySet<string> = new Set();
  /** The lists of the status, and the place of each delivery. They are absent after a change of all keyspaces. */
  #lists: (Pick<Status, 'keyspaces' | 'deliveries'> & { places: Map<string, number> }) | undefined;
  /** The keyspaces whose deliveries in #lists may be outdated. */
  readonly #outdated = new Set<string>();
  readonly #watchers = new Set<{ notify: (status: Status) => void }>();
  #report: Pick<Report, 'connection' | 'problem' | 'isRefusal'> = { connection: 'offline', problem: null };
  #storage: StorageState = 'ok';
  #summary = UNKNOWN;
  #isLagging = false;
  #storageProblem: Problem | null = null;
  #lost: Loss | null = null;
  /** Like #lost, but only if that may have cost changes. */
  #costlyLoss: Loss | null = null;
  #persistent = false;
  #unsentFiles = 0;
  #setAside = 0;
  #status: Status | undefined;
  #announced: Status | undefined;
  #isStale = true;
  #isQueued = false;
  #isDeferred = false;

  constructor(open: OpenWork) {
    this.#open = open;
  }

  get status(): Status {
    if (this.#status && !this.#isStale) return this.#status;
    this.#isStale = false;
    const former = this.#status;
    const next = this.#compose(former);
    this.#status = former && isAlike(former, next) ? former : Object.freeze(next);
    return this.#status;
  }

  workIn(keyspace: string): Work | undefined {
    return this.#work.get(keyspace);
  }

  /** Returns `delivery(keyspace).loaded`. */
  isLoaded(keyspace: string): boolean {
    return this.#work.get(keyspace)?.delivery.loaded === true && !this.#incomplete.has(keyspace);
  }

  /** Adds this tab's unsaved changes to the keeper's state. Returns the same object until it changes. */
  delivery(keyspace: string): Delivery {
    const next = { keyspace, ...(this.#work.get(keyspace)?.delivery ?? UNREPORTED) };
    const waiting = next.waiting + (this.#open.get(keyspace)?.progress.unsaved ?? 0);
    const loaded = this.isLoaded(keyspace);
    const connected = next.connected && this.#report.connection !== 'offline';
    let { state, progress }: Delivery = next;
    if (loaded !== next.loaded && (state === 'sending' || state === 'synced')) state = 'loading';
    if (waiting > 0 && state === 'synced') state = 'sending';
    if (waiting > 0 && state === 'unavailable')
      state = LETS_CHANGES_LEAVE.has(next.cause) ? 'sending' : 'refused';
    if (!connected && !next.cause) state = 'offline';
    const former = this.#deliveries.get(keyspace);
    if (progress)
      progress =
        former?.progress && isAlike(former.progress, progress) ? former.progress : Object.freeze(progress);
    const delivery = Object.freeze({ ...next, state, loaded, connected, progress, waiting });
    if (former && isAlike(former, delivery)) return former;
    this.#deliveries.set(keyspace, delivery);
    return delivery;
  }

  watch(notify: (status: Status) => void): () => void {
    if (this.#watchers.size === 0) this.#announced = this.status;
    const watcher = { notify };
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  setReport({ connection, problem, isRefusal = false, work, isPartial, summary }: Report): void {
    this.#summary = summary ?? this.#summary;
    if (!isPartial || connection !== this.#report.connection) this.#lists = undefined;
    if (!isPartial) for (const all of [this.#work, this.#unsynced, this.#outdated]) all.clear();
    this.#report = { connection, problem, isRefusal };
    for (const each of work) {
      if (each.isLocked !== this.#work.get(each.keyspace)?.isLocked) this.#lists = undefined;
      this.#work.set(each.keyspace, each);
      if (each.unsynced > 0) this.#unsynced.set(each.keyspace, each);
      else this.#unsynced.delete(each.keyspace);
      if (this.#lists) this.#outdated.add(each.keyspace);
    }
    this.touch();
  }

  /** Removes a keyspace ahead of the keeper's report. Only a whole report may bring it back. */
  remove(keyspace: string): void {
    for (const all of [this.#work, this.#unsynced, this.#deliveries]) all.delete(keyspace);
    this.#lists = undefined;
    this.touch();
  }

  /** Whether an attempt to connect is under way, and none has failed. */
  get isAtFirstAttempt(): boolean {
    const { connection, problem, isRefusal } = this.#report;
    return connection === 'connecting' && (!problem || isRefusal === true);
  }

  /** Takes a keyspace off the list at once, before the keeper's next report. */
  noteLocked(keyspace: string): void {
    const work = this.#work.get(keyspace);
    if (work) this.setReport({ ...this.#report, work: [{ ...work, isLocked: true }], isPartial: true });
  }

  setConnection(connection: ConnectionState): void {
    this.setReport({ connection, problem: null, work: [], isPartial: true });
  }

  /** Names the keyspaces whose data this tab lacks. They aren't loaded, whatever the keeper reports. */
  setIncomplete(keyspaces: Iterable<string>): void {
    const former = this.#incomplete;
    this.#incomplete = new Set(keyspaces);
    for (const name of [...former, ...this.#incomplete]) this.#outdated.add(name);
    this.touch();
  }

  /** Counts a keyspace as open while `opened` is pending. */
  async whileOpening<T>(keyspace: string, opened: Promise<T>): Promise<T> {
    this.#opening.push(keyspace);
    this.touch();
    try {
      return await opened;
    } finally {
      this.#opening.splice(this.#opening.indexOf(keyspace), 1);
      this.touch();
    }
  }

  /** Makes watchers wait for the microtasks that are queued now. */
  defer(): void {
    this.#isDeferred = this.#isQueued;
  }

  /** Notes whether this tab lacks data that the keeper had when it became current. */
  setLagging(isLagging: boolean): void {
    this.#isLagging = isLagging;
    this.touch();
  }

  setStorage(storage: StorageState, problem: Problem | null = null): void {
    this.#storage = storage;
    this.#storageProblem = problem;
    this.touch();
  }

  /** `wasSafe` says that a hub had all that is gone. */
  setLost(lost: Loss, wasSafe = false): void {
    this.#lost = lost;
    if (!wasSafe) this.#costlyLoss = lost;
    this.touch();
  }

  setPersistent(persistent: boolean): void {
    this.#persistent = persistent;
    this.touch();
  }

  setUnsentFiles(count: number): void {
    this.#unsentFiles = count;
    this.touch();
  }

  setAsideCount(count: number): void {
    this.#setAside = count;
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
    if (this.#isDeferred) {
      this.#isDeferred = false;
      this.touch();
      return;
    }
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
    let unsaved = 0;
    for (const { progress } of this.#open.values()) unsaved += progress.unsaved;
    const problem = this.#storageProblem ?? this.#report.problem;
    const formerError = former?.error ?? null;
    const isSameError = problem?.code === formerError?.code && problem?.message === formerError?.message;
    const unsynced = [...this.#unsynced.values()];
    const refused = unsynced.filter((each) => each.refused > 0).map((each) => each.keyspace);
    const { keyspaces, deliveries } = this.#currentLists(former);
    const status = {
      connection: this.#report.connection,
      storage: this.#storage,
      unsaved,
      unsynced: unsynced.reduce((sum, each) => sum + each.unsynced, unsaved),
      refused: reuse(former?.refused, refused.sort()),
      setAside: this.#setAside,
      keyspaces,
      lost: this.#lost,
      persistent: this.#persistent,
      error: isSameError ? formerError : problem && errorOf(problem),
      deliveries,
      unsentFiles: this.#unsentFiles,
    };
    const names = [...this.#open.keys(), ...this.#opening];
    const isDated = !names.some((name) => this.#awaitsFirstSync(name));
    const summary = isDated ? this.#summary : { ...this.#summary, current: false, current_at: null };
    const isUnused = (name: string) => !names.includes(name) && this.#work.get(name)?.isEmpty === true;
    const tab = { hasAll: this.#hasAll(), loss: this.#costlyLoss, isUnused };
    return { ...status, summary: summaryOf(summary, status, tab, former?.summary) };
  }

  #awaitsFirstSync(name: string): boolean {
    if (name.startsWith('votes/')) return false;
    const delivery = this.#work.get(name)?.delivery;
    if (!delivery) return true;
    // The app may have created the keyspace. If a hub is known to have it, the keeper's summary has no time.
    if (delivery.waiting > 0) return false;
    const isRefused = delivery.cause !== null && !LETS_CHANGES_LEAVE.has(delivery.cause);
    return !delivery.loaded && !isRefused && !this.#summary.current;
  }

  // The keeper's summary doesn't cover a keyspace that was opened, or has started over, since its report.
  #hasAll(): boolean {
    const isCovered = (name: string) => {
      const work = this.#work.get(name);
      return work !== undefined && !(work.delivery.loaded && this.#incomplete.has(name));
    };
    return !this.#isLagging && [...this.#open.keys()].every(isCovered);
  }

  #currentLists(former: Status | undefined): Pick<Status, 'keyspaces' | 'deliveries'> {
    if (!this.#lists) {
      const names = [...this.#work.keys()];
      const shown = names.filter((name) => !name.startsWith('votes/'));
      const deliveries = shown.map((name) => this.delivery(name));
      this.#lists = {
        keyspaces: reuse(
          former?.keyspaces,
          names.filter((name) => !this.#work.get(name)?.isLocked),
        ),
        deliveries: reuse(former?.deliveries, deliveries),
        places: new Map(shown.map((name, at) => [name, at])),
      };
    }
    const { places, deliveries } = this.#lists;
    let changed: Delivery[] | undefined;
    for (const name of [...this.#outdated, ...this.#open.keys()]) {
      const at = places.get(name);
      if (at !== undefined && this.delivery(name) !== deliveries[at])
        (changed ??= [...deliveries])[at] = this.delivery(name);
    }
    // An open keyspace may be closed before the next call, and its unsaved changes then no longer count.
    this.#outdated.clear();
    for (const name of this.#open.keys()) this.#outdated.add(name);
    if (changed) this.#lists = { ...this.#lists, deliveries: Object.freeze(changed) };
    return this.#lists;
  }
}
