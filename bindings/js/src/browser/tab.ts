// A database in one tab. It finds the keeper, replaces a silent or older one, and reports what goes wrong.
import type { Command, Dot } from '../core/delivery.js';
import type { ReplicaRef } from '../core/replica.js';
import type { Front } from '../core/replication.js';
import { IndexedFiles } from '../files/indexed-store.js';
import type { FileCommand } from '../files/types.js';
import { Deferred } from '../link/deferred.js';
import { type Identity, type OpenOptions, tokenFetcher } from '../link/options.js';
import { errorOf, type Problem, problemOf } from '../link/problem.js';
import { UnsavedWrites } from '../link/unsaved-writes.js';
import type { Backend, Workspace } from '../link/workspace.js';
import type { WaitOptions } from '../linked/index.js';
import { Borrower } from './borrower.js';
import { countUnsynced } from './census.js';
import { Election } from './election.js';
import { eraseStorage } from './erase.js';
import { storageError } from './indexed-journal.js';
import { Channel, type LobbyMessage, type ToFront, type Wish } from './messages.js';
import { isNewer, isTooOld, PROTOCOL, RELEASE } from './release.js';
import { Seat } from './seat.js';
import { Watchdog } from './watchdog.js';

// The tab's own worker isn't frozen, only slow. Restarting it helps only if it hangs for good.
const OWN_SILENCE_MS_MAX = 30_000;
const REDIAL_MS = 100;
// Another attempt doesn't cure these problems. Others are reported when they come twice in a row.
const LASTING = ['damaged', 'unsupported', 'too_large', 'disk_full'];

export interface TabParts {
  readonly key: string;
  readonly id: string;
  readonly front: Front;
  readonly module: WebAssembly.Module;
  readonly identity: Identity;
  readonly options: OpenOptions;
  readonly workspace: Workspace;
}

/** What a tab has only while it holds its seat. */
interface Visit {
  readonly slot: number;
  readonly election: Election;
  readonly watchdog: Watchdog;
}

export class Tab implements Backend {
  readonly fileStore: IndexedFiles;
  readonly hasHub: boolean;
  readonly #parts: TabParts;
  readonly #workspace: Workspace;
  readonly #borrower: Borrower;
  readonly #seat: Seat;
  readonly #lobby: Channel<LobbyMessage>;
  readonly #served = new Deferred();
  readonly #listening = new AbortController();
  #visit: Visit | undefined;
  #wish: Wish;
  #failures = 0;
  #isQueued = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #stopped: Promise<void> | undefined;

  constructor(parts: TabParts) {
    const { key, id, front, options, workspace } = parts;
    this.fileStore = new IndexedFiles(key);
    this.hasHub = parts.identity.hub !== undefined;
    this.#parts = parts;
    this.#workspace = workspace;
    this.#wish = { online: options.online ?? true, at: options.online === undefined ? 0 : Date.now() };
    this.#borrower = new Borrower(key, front, workspace);
    this.#lobby = new Channel(key, (message) => {
      if (this.#visit) this.#guard(this.#handleLobby.bind(this, message));
    });
    const { signal } = this.#listening;
    addEventListener('online', this.#announceWish.bind(this), { signal });
    addEventListener('beforeunload', this.#handleLeaving.bind(this), { signal });
    this.#seat = new Seat(key, id, {
      handleSeated: this.#beginVisit.bind(this),
      handleAway: () => {
        this.#endVisit();
        this.#borrower.noteAway();
      },
      handleLogout: () => this.#end('logged_out'),
      handleFailure: (thrown) => this.#end('failed', problemOf(storageError(thrown), 'storage')),
    });
  }

  get replica(): ReplicaRef {
    return this.#parts.front.replica;
  }

  /** Resolves when the first keeper has answered, and rejects if none can. */
  get served(): Promise<void> {
    return this.#served.promise;
  }

  async load(keyspace: string, { ifStored = false } = {}): Promise<void> {
    // agree() writes its requests to a second keyspace. That comes first, or the other could be lost while it loads.
    if (keyspace.startsWith('agreed/'))
      await this.#borrower.load(keyspace.replace('agreed/', 'votes/'), false);
    await this.#borrower.load(keyspace, ifStored);
  }

  newUnsavedWrites(): UnsavedWrites {
    return new UnsavedWrites();
  }

  unload(keyspace: string): void {
    this.#borrower.unload(keyspace);
    this.#sayHello();
  }

  wake(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    queueMicrotask(() => {
      this.#isQueued = false;
      this.#guard(this.#flush.bind(this));
    });
  }

  askHub(keyspace?: string, dot?: Dot): Promise<void> {
    return this.#borrower.ask({ type: 'ask-hub', keyspace, dot });
  }

  catchUp(keyspace: string | undefined, options: WaitOptions): Promise<void> {
    return this.#borrower.catchUp(keyspace, options);
  }

  async run(command: Command): Promise<void> {
    // A tab that answers the census has sent its changes, so the keeper sets them aside, too.
    if ('keyspace' in command) await this.countUnsynced();
    if (this.#workspace.ending) throw this.#workspace.ending;
    await this.#borrower.ask({ type: 'command', command });
  }

  runOnFile(command: FileCommand): Promise<void> {
    return this.#borrower.ask({ type: 'file', command });
  }

  setOnline(online: boolean): void {
    this.#wish = { online, at: Math.max(Date.now(), this.#wish.at + 1) };
    this.#announceWish();
  }

  async countUnsynced(): Promise<number> {
    await this.#seat.settled;
    return countUnsynced(this.#parts.key);
  }

  async stop(erase: boolean): Promise<void> {
    await (this.#stopped ??= this.#release());
    if (erase) await eraseStorage(this.#parts.key);
  }

  async #release(): Promise<void> {
    const ending = this.#workspace.end('closed');
    this.#listening.abort();
    this.#lobby.close();
    this.#endVisit();
    this.#served.reject(ending);
    this.#borrower.stop(ending);
    await this.#seat.giveUp();
  }

  #end(storage: 'closed' | 'logged_out' | 'failed', problem?: Problem): void {
    this.#workspace.end(storage, problem);
    void this.stop(false);
  }

  #beginVisit(slot: number): void {
    this.#endVisit();
    const { key, id: tab, module, identity, options } = this.#parts;
    const recover = options.recover ?? false;
    const settings = () => ({ key, tab, module, identity, recover, wish: this.#wish });
    const election = new Election(key, settings, options.workerUrl);
    const watchdog = new Watchdog((silentMs) => {
      this.#guard(this.#handleSilence.bind(this, silentMs));
    });
    this.#visit = { slot, election, watchdog };
    this.#sayHello();
  }

  #endVisit(): void {
    clearTimeout(this.#timer);
    this.#visit?.watchdog.stop();
    this.#visit?.election.stop();
    this.#visit = undefined;
  }

  #handleLeaving(event: Event): void {
    if (this.#workspace.board.status.unsaved === 0) return;
    // The keeper can save while the browser asks.
    if (!this.replica.core.isUpdating) this.#guard(this.#flush.bind(this));
    if (this.#parts.options.askBeforeLeaving !== false) event.preventDefault();
  }

  // An exception here means that the front can't be trusted any more. What is saved stays.
  #guard(work: () => void): void {
    if (this.#workspace.ending) return;
    try {
      work();
    } catch (thrown) {
      this.#end('failed', problemOf(thrown, 'crashed'));
    }
  }

  #sayHello(): void {
    clearTimeout(this.#timer);
    if (!this.#visit) return;
    const line = this.#borrower.openLine((message) => {
      this.#guard(this.#handleLine.bind(this, message));
    });
    this.#lobby.post({
      type: 'hello',
      protocol: PROTOCOL,
      release: RELEASE,
      tab: this.#parts.id,
      slot: this.#visit.slot,
      wish: this.#wish,
      judged: this.#parts.identity.judged,
      ...line,
    });
  }

  #later(work: () => void, milliseconds: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#guard.bind(this, work), Math.max(1, milliseconds));
  }

  #redial(): void {
    this.#borrower.closeLine();
    this.#later(this.#sayHello.bind(this), REDIAL_MS);
    this.wake();
  }

  #flush(): void {
    const dueIn = this.#borrower.flush(this.#wish);
    if (dueIn === undefined) this.#redial();
    else if (dueIn !== Infinity) this.#later(this.#flush.bind(this), dueIn);
  }

  #handleLine(message: ToFront): void {
    if (message.type === 'bye') this.#redial();
    if (message.type === 'answer') this.#borrower.handleAnswer(message);
    if (message.type !== 'news') return;
    this.#visit?.watchdog.noteHeard();
    this.#adoptWish(message.wish);
    this.#borrower.handleNews(message);
    const { unsaved, storage } = this.#workspace.board.status;
    // A keeper may start well and still fail at each attempt to save our changes.
    if (unsaved === 0) this.#failures = 0;
    const state = message.full ? 'full' : 'ok';
    if (storage !== state && this.#failures < 2) this.#workspace.setStorage(state, message.full);
    this.#served.resolve();
    this.wake();
  }

  #handleLobby(message: LobbyMessage): void {
    switch (message.type) {
      case 'starting':
        this.#visit?.watchdog.noteHeard();
        break;
      case 'ready':
        this.#visit?.watchdog.noteHeard();
        this.#sayHello();
        break;
      case 'release':
        this.#adoptWish(message.wish);
        this.#handleRelease(message.release, message.protocol);
        break;
      case 'ended':
        if (message.keeper === this.#borrower.keeper) this.#sayHello();
        if (message.problem) this.#handleFailure(message.problem);
        break;
      case 'wish':
        this.#adoptWish(message.wish);
        break;
      case 'want-token':
        if (message.tab === this.#parts.id) void this.#sendToken(message.id);
        break;
      case 'vacate':
        if (this.#workspace.board.status.unsaved === 0) this.#end('closed');
        break;
      case 'census': {
        const { unsaved, unsynced } = this.#workspace.board.status;
        this.#lobby.post({ type: 'count', id: message.id, unsaved, unsynced });
        break;
      }
      default: // The message is for the keeper, or from a newer release.
    }
  }

  #handleRelease(release: string, protocol: number): void {
    if (protocol > PROTOCOL) {
      const message = `another tab runs ${release}, which can't serve ${RELEASE}: reload this page`;
      this.#showProblem('outdated', { code: 'unsupported', message });
    } else if (protocol < PROTOCOL || isNewer(RELEASE, release)) {
      if (isTooOld(release)) this.#borrower.closeLine(); // This tab couldn't read that keeper's news.
      this.#visit?.election.takeOver();
    }
  }

  #handleFailure(problem: Problem): void {
    this.#visit?.watchdog.noteHeard();
    // A keeper that met a fence has a successor. Damage that this tab may repair waits for this tab's turn.
    if (problem.code === 'locked' || (problem.code === 'damaged' && this.#parts.options.recover)) return;
    if (++this.#failures > 1 || LASTING.includes(problem.code))
      this.#showProblem(problem.code === 'disk_full' ? 'full' : 'failed', problem);
  }

  #handleSilence(silentMs: number): void {
    const { storage, unsaved } = this.#workspace.board.status;
    if (storage === 'ok') this.#workspace.setStorage('stalled');
    // A hidden tab may soon be frozen itself, so it takes over only if it needs a keeper.
    const isHidden = typeof document !== 'undefined' && document.hidden;
    const isNeeded = !isHidden || unsaved > 0 || this.#borrower.isWaiting;
    if (this.#visit?.election.isWon) {
      if (silentMs >= OWN_SILENCE_MS_MAX) this.#visit.election.dismissWorker();
    } else if (isNeeded && storage !== 'outdated') {
      this.#visit?.election.takeOver();
    }
    this.#sayHello();
  }

  #showProblem(storage: 'full' | 'failed' | 'outdated', problem: Problem): void {
    this.#workspace.setStorage(storage, problem);
    this.#borrower.failLoads(errorOf(problem));
    this.#served.reject(errorOf(problem));
  }

  #adoptWish(wish: Wish): void {
    if (wish.at > this.#wish.at) this.#wish = wish;
  }

  #announceWish(): void {
    this.#lobby.post({ type: 'wish', wish: this.#wish });
  }

  async #sendToken(id: string): Promise<void> {
    try {
      this.#lobby.post({ type: 'token', id, token: await tokenFetcher(this.#parts.options)() });
    } catch (thrown) {
      this.#lobby.post({ type: 'token', id, problem: problemOf(thrown, 'network') });
    }
  }
}
