// A database in one tab. It finds the keeper, replaces a silent or older one, and reports what goes wrong.
import type { Command } from '../core/delivery.js';
import type { ReplicaRef } from '../core/replica.js';
import type { Front } from '../core/replication.js';
import { Deferred } from '../link/deferred.js';
import { type Identity, type OpenOptions, tokenFetcher } from '../link/options.js';
import { errorOf, type Problem, problemOf } from '../link/problem.js';
import type { Backend, Workspace } from '../link/workspace.js';
import { Borrower } from './borrower.js';
import { countUnsynced } from './census.js';
import { Election } from './election.js';
import { eraseStorage } from './erase.js';
import type { Release } from './locks.js';
import { Channel, type LobbyMessage, type ToFront, type Wish } from './messages.js';
import { isNewer, PROTOCOL, RELEASE } from './release.js';
import { Watchdog } from './watchdog.js';

// The tab's own worker isn't frozen, only slow. Restarting it helps only if it hangs for good.
const OWN_SILENCE_MS_MAX = 30_000;
const REDIAL_MS = 100;
// Another attempt doesn't cure these problems. Others are reported when they come twice in a row.
const LASTING = ['damaged', 'unsupported', 'too_large', 'disk_full'];

export interface TabParts {
  readonly key: string;
  readonly id: string;
  readonly slot: number;
  readonly front: Front;
  readonly module: WebAssembly.Module;
  readonly identity: Identity;
  readonly options: OpenOptions;
  readonly workspace: Workspace;
  readonly releaseLocks: Release;
}

export class Tab implements Backend {
  readonly #parts: TabParts;
  readonly #workspace: Workspace;
  readonly #borrower: Borrower;
  readonly #election: Election;
  readonly #lobby: Channel<LobbyMessage>;
  readonly #watchdog: Watchdog;
  readonly #served = new Deferred();
  readonly #listening = new AbortController();
  #wish: Wish;
  #failures = 0;
  #isQueued = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #stopped: Promise<void> | undefined;

  constructor(parts: TabParts) {
    const { key, id: tab, front, module, identity, options, workspace } = parts;
    this.#parts = parts;
    this.#workspace = workspace;
    this.#wish = { online: options.online ?? true, at: options.online === undefined ? 0 : Date.now() };
    const recover = options.recover ?? false;
    const settings = () => ({ key, tab, module, identity, recover, wish: this.#wish });
    this.#election = new Election(key, settings, options.workerUrl);
    this.#borrower = new Borrower(key, front, workspace);
    this.#lobby = new Channel(key, (message) => {
      this.#guard(this.#handleLobby.bind(this, message));
    });
    this.#watchdog = new Watchdog((silentMs) => {
      this.#guard(this.#handleSilence.bind(this, silentMs));
    });
    addEventListener('online', this.#announceWish.bind(this), { signal: this.#listening.signal });
    this.#sayHello();
  }

  get replica(): ReplicaRef {
    return this.#parts.front.replica;
  }

  /** Resolves when the first keeper has answered, and rejects if none can. */
  get served(): Promise<void> {
    return this.#served.promise;
  }

  async load(keyspace: string): Promise<void> {
    // agree() writes its requests to a second keyspace.
    const names = new Set([keyspace, keyspace.replace(/^agreed\//, 'votes/')]);
    await Promise.all([...names].map((name) => this.#borrower.load(name)));
  }

  wake(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    queueMicrotask(() => {
      this.#isQueued = false;
      this.#guard(this.#flush.bind(this));
    });
  }

  askHub(keyspace?: string): Promise<void> {
    return this.#borrower.ask({ type: 'ask-hub', keyspace });
  }

  async run(command: Command): Promise<void> {
    // A tab that answers the census has sent its changes, so the keeper sets them aside, too.
    if (command.kind !== 'dismiss') await this.countUnsynced();
    if (this.#workspace.ending) throw this.#workspace.ending;
    await this.#borrower.ask({ type: 'command', command });
  }

  setOnline(online: boolean): void {
    this.#wish = { online, at: Math.max(Date.now(), this.#wish.at + 1) };
    this.#announceWish();
  }

  countUnsynced(): Promise<number> {
    return countUnsynced(this.#parts.key);
  }

  async stop(erase: boolean): Promise<void> {
    await (this.#stopped ??= this.#release());
    if (erase) await eraseStorage(this.#parts.key);
  }

  async #release(): Promise<void> {
    const ending = this.#workspace.end('closed');
    clearTimeout(this.#timer);
    this.#listening.abort();
    this.#watchdog.stop();
    this.#lobby.close();
    this.#election.stop();
    this.#served.reject(ending);
    this.#borrower.stop(ending);
    await this.#parts.releaseLocks();
  }

  // An exception here means that the front can't be trusted any more. What is saved stays.
  #guard(work: () => void): void {
    if (this.#workspace.ending) return;
    try {
      work();
    } catch (thrown) {
      this.#workspace.end('failed', problemOf(thrown, 'crashed'));
      void this.stop(false);
    }
  }

  #sayHello(): void {
    clearTimeout(this.#timer);
    const { id: tab, slot } = this.#parts;
    const line = this.#borrower.openLine((message) => {
      this.#guard(this.#handleLine.bind(this, message));
    });
    this.#lobby.post({
      type: 'hello',
      protocol: PROTOCOL,
      release: RELEASE,
      tab,
      slot,
      wish: this.#wish,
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
    this.#watchdog.noteHeard();
    this.#adoptWish(message.wish);
    // The keeper of an older build knows no deliveries. It may have the same release number.
    if (!Object.hasOwn(message, 'firstSyncs')) {
      this.#election.takeOver();
      return;
    }
    this.#borrower.handleNews(message);
    const { unsaved, storage } = this.#workspace.board.status;
    // A keeper may start well and still fail at each attempt to save our changes.
    if (unsaved === 0) this.#failures = 0;
    if (storage !== 'ok' && this.#failures < 2) this.#workspace.setStorage('ok');
    this.#served.resolve();
    this.wake();
  }

  #handleLobby(message: LobbyMessage): void {
    switch (message.type) {
      case 'starting':
        this.#watchdog.noteHeard();
        break;
      case 'ready':
        this.#watchdog.noteHeard();
        this.#sayHello();
        break;
      case 'release':
        this.#adoptWish(message.wish);
        this.#handleRelease(message.release, message.protocol);
        break;
      case 'full':
        this.#watchdog.noteHeard();
        this.#showProblem('full', message.problem);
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
      this.#election.takeOver();
    }
  }

  #handleFailure(problem: Problem): void {
    this.#watchdog.noteHeard();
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
    if (this.#election.isWon) {
      if (silentMs >= OWN_SILENCE_MS_MAX) this.#election.dismissWorker();
    } else if (isNeeded && storage !== 'outdated') {
      this.#election.takeOver();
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
