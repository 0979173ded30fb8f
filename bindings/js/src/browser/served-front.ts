// The keeper's end of the line to one front.
import { discard } from '../core/buffers.js';
import type { GivenUp } from '../core/delivery.js';
import { SynclineError } from '../core/errors.js';
import { COPY_BYTES_MAX, type FrontLink, type Keeper } from '../core/replication.js';
import type { FileReader } from '../files/types.js';
import type { Outbox } from '../link/gate.js';
import { type Problem, problemOf } from '../link/problem.js';
import type { Report, Work } from '../link/status.js';
import type { WorkTable } from '../link/work-table.js';
import { lockNames } from './locks.js';
import {
  type Borrowing,
  Channel,
  type Hello,
  type Loan,
  type News,
  type OnLine,
  type ToFront,
  type ToKeeper,
  type Versions,
} from './messages.js';
import { isTooOld, RELEASE } from './release.js';

// A frozen tab reads nothing. It gets no more than this many messages, and catches up when it wakes.
const UNSEEN_NEWS_MAX = 64;
// The last frames of a closing page may arrive after its lock was released.
const FAREWELL_MS = 1_000;

const leavesOf = (loan: Loan) => ('copy' in loan ? loan.copy?.leaves : undefined) ?? [];
const judges = (prefixes: readonly string[], keyspace: string) =>
  !/^(agreed\/|votes\/|syncline\.)/.test(keyspace) && prefixes.some((prefix) => keyspace.startsWith(prefix));

export interface FrontHost {
  readonly key: string;
  readonly keeper: string;
  readonly replica: Keeper;
  /** The keeper's option `judged`. */
  readonly judged: readonly string[];
  readonly work: WorkTable;
  readonly fileNews: FileReader;
  givenUp(keyspace: string): GivenUp['kind'] | undefined;
  handleMessage(front: ServedFront, message: ToKeeper): void;
  /** Reports that the front's page or link has ended. */
  handleGone(front: ServedFront): void;
}

export class ServedFront {
  readonly tab: string;
  readonly slot: number;
  readonly #link: FrontLink;
  readonly #host: FrontHost;
  readonly #judged: readonly string[];
  readonly #line: Channel<OnLine<ToFront>, OnLine<ToKeeper>>;
  readonly #closed = new AbortController();
  readonly #loans: Loan[] = [];
  /** The lent keyspaces whose first sync the front has yet to hear of. */
  readonly #loading = new Set<string>();
  readonly #lent = new Set<string>();
  /** Whether the front has heard that the keeper is current, and that has been so since. */
  #knowsCurrent = false;
  readonly #answers: ToFront[] = [];
  /** What the front gets instead of each loan if its release is too old. */
  readonly #outdated: Problem | undefined;
  /** The changed work of which the front has yet to hear. It is absent if the front needs all work. */
  #untold: Map<string, Work> | undefined;
  #setAside: string | undefined;
  #grants: string | undefined;
  #newsSent = 0;
  #newsSeen = 0;

  constructor(hello: Hello, link: FrontLink, host: FrontHost) {
    this.tab = hello.tab;
    this.slot = hello.slot;
    this.#link = link;
    this.#host = host;
    this.#judged = hello.judged ?? [];
    if (isTooOld(hello.release)) {
      const message = `another tab runs ${RELEASE}, which can't serve ${hello.release}: reload this page`;
      this.#outdated = { code: 'unsupported', message };
    }
    this.#line = new Channel(hello.line, ({ keeper, message }) => {
      if (keeper === host.keeper) host.handleMessage(this, message);
    });
    const problem = this.#outdated;
    if (problem) this.#loans.push(...hello.keyspaces.map((keyspace) => ({ keyspace, problem })));
    else this.#renewLoans(hello);
    const leave = (): void => void setTimeout(host.handleGone.bind(host, this), FAREWELL_MS);
    navigator.locks
      .request(lockNames.tab(host.key, hello.tab), { signal: this.#closed.signal }, leave)
      .catch(() => undefined); // close() has withdrawn the request.
  }

  handleBorrowing({ keyspace, copyFor, ifStored }: Borrowing): void {
    if (this.#outdated) this.#loans.push({ keyspace, problem: this.#outdated });
    else if (!this.#refuseIfLost(keyspace, ifStored)) this.#lend(keyspace, copyFor === RELEASE);
  }

  #renewLoans({ release, keyspaces, held, actors }: Hello): void {
    const stored = new Set(held.store === this.#host.replica.storeId ? held.keyspaces : []);
    for (const keyspace of keyspaces) {
      if (this.#refuseIfLost(keyspace, stored.has(keyspace))) continue;
      const takesCopy = release === RELEASE && actors.has(keyspace);
      this.#lend(keyspace, false, (actor) => takesCopy && actors.get(keyspace) !== actor);
    }
  }

  // A loan adds its keyspace. So a front that knows of the keyspace from before a drop must get none.
  #refuseIfLost(keyspace: string, wasStored: boolean): boolean {
    const { replica } = this.#host;
    const isLocked = replica.isLocked(keyspace);
    const wasEvicted = isLocked || replica.isEvicted(keyspace); // A tab of 0.8 knows no locks.
    const isLost = wasEvicted || (wasStored && !replica.has(keyspace));
    if (isLost) this.#loans.push({ keyspace, wasDropped: true, wasEvicted, isLocked });
    return isLost;
  }

  // If the front `mayStartOver` under the lent actor, it gets a copy, so that its tab never shows a part.
  #lend(keyspace: string, wantsCopy: boolean, mayStartOver?: (actor: string) => boolean): void {
    const { replica } = this.#host;
    try {
      // The judge would undo the writes of this tab without a word.
      if (judges(this.#host.judged, keyspace) && !judges(this.#judged, keyspace))
        throw new SynclineError(
          'invalid_argument',
          `another tab has the keyspace "${keyspace}" in the option \`judged\`: give all tabs the same, or reload this one`,
        );
      const { bytes, actor } = this.#link.lendActor(keyspace);
      const [givenUp, isNeeded] = [this.#host.givenUp(keyspace), mayStartOver?.(actor) ?? false];
      const copy =
        wantsCopy || isNeeded ? replica.copy(keyspace, { isNeeded, bytesMax: this.#room() }) : undefined;
      const isLoaded = copy !== undefined && replica.delivery(keyspace).loaded;
      const [wasGivenUp, wasMoved] = [givenUp !== undefined, givenUp === 'move'];
      this.#loans.push({ keyspace, bytes, actor, wasGivenUp, wasMoved, copy, isLoaded });
      this.#loading.add(keyspace);
      if (!keyspace.startsWith('votes/')) this.#lent.add(keyspace);
    } catch (thrown) {
      this.#loans.push({ keyspace, problem: problemOf(thrown, 'invalid_argument') });
    }
  }

  /** Answers a command after the next news. */
  answer(id: number, problem: Problem | undefined): void {
    this.#answers.push({ type: 'answer', id, problem });
  }

  /** Like answer(). The front waits until it has what the keeper has now in the keyspace, or in all lent ones. */
  answerWithData(id: number, keyspace: string | undefined): void {
    const versions = this.#versionsOf(keyspace === undefined ? this.#lent : [keyspace]);
    this.#answers.push({ type: 'answer', id, problem: undefined, versions });
  }

  receive(frames: readonly Uint8Array[], newsSeen: number): void {
    this.#newsSeen = newsSeen;
    for (const frame of frames) this.#link.receive(frame);
  }

  /**
   * Adds the news for the front, if there is any or `isDue` is set. Returns the milliseconds until the next call is
   * due.
   */
  collect(
    outbox: Outbox,
    common: Omit<News, 'loans' | 'frames' | 'firstSyncs' | 'setAside' | 'grants' | 'files'>,
    isDue: boolean,
  ): number {
    const hasNewWork = this.#noteWork(common.report);
    const isCurrent = common.report.summary?.current ?? false;
    this.#knowsCurrent &&= isCurrent;
    if (this.#newsSent - this.#newsSeen >= UNSEEN_NEWS_MAX) return Infinity;
    const frames = this.#link.takeFrames();
    const loans = this.#loans.splice(0);
    const { replica, work } = this.#host;
    const firstSyncs = this.#versionsOf(
      [...this.#loading].filter((name) => work.get(name)?.delivery.loaded && this.#loading.delete(name)),
    );
    const setAside = replica.setAside() === this.#setAside ? undefined : replica.setAside();
    this.#setAside = replica.setAside();
    const grants = replica.grants() === this.#grants ? undefined : replica.grants();
    this.#grants = grants ?? this.#grants;
    const files = this.#host.fileNews.take();
    if (
      isDue ||
      hasNewWork ||
      (setAside ?? grants ?? files) !== undefined ||
      frames.length + loans.length + firstSyncs.length > 0
    ) {
      ++this.#newsSent;
      const report = this.#takeReport(common.report);
      const current = isCurrent && !this.#knowsCurrent ? this.#versionsOf(this.#lent) : undefined;
      this.#knowsCurrent = isCurrent;
      const news = { ...common, report, loans, frames, firstSyncs, current, setAside, grants, files };
      outbox.push(this.post.bind(this, news));
      outbox.push(() => discard([...frames, ...loans.flatMap(leavesOf)]));
    }
    for (const answer of this.#answers.splice(0)) outbox.push(this.post.bind(this, answer));
    if (this.#link.error) outbox.push(this.#host.handleGone.bind(this.#host, this));
    return frames.length > 0 ? 0 : this.#link.dueIn();
  }

  post(message: ToFront): void {
    this.#line.post({ keeper: this.#host.keeper, message });
  }

  /** Ends the line. Nothing that the front sends afterwards counts. */
  close(): void {
    this.post({ type: 'bye' });
    this.#line.close();
    this.#closed.abort();
    this.#link.close();
    this.#host.fileNews.close();
  }

  #versionsOf(keyspaces: Iterable<string>): Versions {
    return [...keyspaces].map((name) => [name, this.#host.replica.version(name)] as const);
  }

  // Returns how many bytes a further copy in the next message may have.
  #room(): number {
    return this.#loans.flatMap(leavesOf).reduce((room, piece) => room - piece.length, COPY_BYTES_MAX);
  }

  // Returns whether there is work of which the front has yet to hear.
  #noteWork({ work, isPartial }: Report): boolean {
    if (!isPartial) this.#untold = undefined;
    for (const each of work) this.#untold?.set(each.keyspace, each);
    return this.#untold?.size !== 0;
  }

  #takeReport({ connection, problem, summary }: Report): Report {
    const untold = this.#untold;
    this.#untold = new Map();
    if (untold) return { connection, problem, summary, work: [...untold.values()], isPartial: true };
    return { connection, problem, summary, work: this.#host.work.all() };
  }
}
