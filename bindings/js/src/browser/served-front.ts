// The keeper's end of the line to one front.
import { discard } from '../core/buffers.js';
import { SynclineError } from '../core/errors.js';
import type { FrontLink, Keeper } from '../core/replication.js';
import type { FileUpdate } from '../files/types.js';
import type { Outbox } from '../link/gate.js';
import { type Problem, problemOf } from '../link/problem.js';
import { lockNames } from './locks.js';
import {
  Channel,
  type Hello,
  type Loan,
  type News,
  type OnLine,
  type ToFront,
  type ToKeeper,
} from './messages.js';

// A frozen tab reads nothing. It gets no more than this many messages, and catches up when it wakes.
const UNSEEN_NEWS_MAX = 64;
// The last frames of a closing page may arrive after its lock was released.
const FAREWELL_MS = 1_000;

const copyOf = (loan: Loan) => ('copy' in loan ? loan.copy : undefined);
const judges = (prefixes: readonly string[], keyspace: string) =>
  !/^(agreed\/|votes\/|syncline\.)/.test(keyspace) && prefixes.some((prefix) => keyspace.startsWith(prefix));

export interface FrontHost {
  readonly key: string;
  readonly keeper: string;
  readonly replica: Keeper;
  /** The keeper's option `judged`. */
  readonly judged: readonly string[];
  takeFileUpdate(): FileUpdate | undefined;
  hasGivenUp(keyspace: string): boolean;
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
  readonly #answers: ToFront[] = [];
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
    this.#line = new Channel(hello.line, ({ keeper, message }) => {
      if (keeper === host.keeper) host.handleMessage(this, message);
    });
    const dropped = new Set(hello.held?.store === host.replica.storeId ? hello.held.keyspaces : []);
    for (const keyspace of host.replica.keyspaces()) dropped.delete(keyspace);
    for (const keyspace of hello.keyspaces) {
      const wasEvicted = host.replica.isEvicted(keyspace);
      if (wasEvicted || dropped.has(keyspace)) this.#loans.push({ keyspace, wasDropped: true, wasEvicted });
      else this.lend(keyspace);
    }
    const leave = (): void => void setTimeout(host.handleGone.bind(host, this), FAREWELL_MS);
    navigator.locks
      .request(lockNames.tab(host.key, hello.tab), { signal: this.#closed.signal }, leave)
      .catch(() => undefined); // close() has withdrawn the request.
  }

  lend(keyspace: string, wantsCopy = false): void {
    // One message has at most one copy, which bounds its size.
    const hasRoom = !this.#loans.some(copyOf);
    try {
      // The judge would undo the writes of this tab without a word.
      if (judges(this.#host.judged, keyspace) && !judges(this.#judged, keyspace))
        throw new SynclineError(
          'invalid_argument',
          `another tab has the keyspace "${keyspace}" in the option \`judged\`: give all tabs the same, or reload this one`,
        );
      this.#loans.push({
        keyspace,
        bytes: this.#link.lend(keyspace),
        wasGivenUp: this.#host.hasGivenUp(keyspace),
        copy: wantsCopy && hasRoom ? this.#host.replica.copy(keyspace) : undefined,
      });
      this.#loading.add(keyspace);
    } catch (thrown) {
      this.#loans.push({ keyspace, problem: problemOf(thrown, 'invalid_argument') });
    }
  }

  /** Answers a command after the next news. */
  answer(id: number, problem: Problem | undefined): void {
    this.#answers.push({ type: 'answer', id, problem });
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
    if (this.#newsSent - this.#newsSeen >= UNSEEN_NEWS_MAX) return Infinity;
    const frames = this.#link.takeFrames();
    const loans = this.#loans.splice(0);
    const { replica } = this.#host;
    const firstSyncs = common.report.work
      .filter(({ keyspace, delivery }) => delivery.loaded && this.#loading.delete(keyspace))
      .map(({ keyspace }) => [keyspace, replica.version(keyspace)] as const);
    const setAside = replica.setAside() === this.#setAside ? undefined : replica.setAside();
    this.#setAside = replica.setAside();
    const grants = replica.grants() === this.#grants ? undefined : replica.grants();
    this.#grants = grants ?? this.#grants;
    const files = this.#host.takeFileUpdate();
    if (
      isDue ||
      (setAside ?? grants ?? files) !== undefined ||
      frames.length + loans.length + firstSyncs.length > 0
    ) {
      ++this.#newsSent;
      outbox.push(this.post.bind(this, { ...common, loans, frames, firstSyncs, setAside, grants, files }));
      outbox.push(() => discard([...frames, ...loans.flatMap((loan) => copyOf(loan)?.leaves ?? [])]));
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
  }
}
