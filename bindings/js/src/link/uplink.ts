// The keeper's side towards the hub: the connection, the report of unsynced work, and waits for the hub.
import type { Delivery, Dot, SetAsideItem } from '../core/delivery.js';
import { SynclineError } from '../core/errors.js';
import type { Keeper } from '../core/replication.js';
import { type WaitCalls, type WaitOptions, Waits } from '../linked/waits.js';
import type { Outbox } from './gate.js';
import { type ConnectionHost, HubConnection } from './hub-connection.js';
import type { HubAccess } from './hub-socket.js';
import { NO_HUB, type Problem } from './problem.js';
import type { Report } from './status.js';
import { UNKNOWN, withoutTicks } from './summary.js';
import { WorkTable } from './work-table.js';

/** Receives nothing if the hub has the changes, and otherwise the reason why it won't get them. */
export type Answer = (problem: Problem | undefined) => void;

/** One change, or else all that the keeper has in a keyspace, or in all of them. */
interface Subject {
  readonly keyspace: string | undefined;
  readonly dot?: Dot | undefined;
}

interface Wait {
  readonly dot: Dot | undefined;
  /** Keeper.setAside() when the wait began, or when it was compared last. */
  setAside: string;
  readonly asker: object;
  /** What the hub isn't known to have yet, by keyspace. */
  readonly versions: Map<string, Uint8Array>;
  readonly answer: Answer;
  readonly since: number;
}

// An operator's remedy may be on its way. So a new wait outlasts a refusal for this long, unless rights lack.
const REMEDY_MS = 3_000;

function refusal({ keyspace, reason, remedy }: Delivery): Problem {
  const what = `the hub doesn't accept this user's changes to the keyspace "${keyspace}"`;
  return { code: 'denied', message: `${what}, because ${String(reason)}: ${String(remedy)}` };
}

function setAsideIn(keyspace: string): Problem {
  const what = `waiting changes of the keyspace "${keyspace}" were given up`;
  return {
    code: 'denied',
    message: `${what}: \`setAside\` has them, and says why and whether they may have arrived`,
  };
}

export class Uplink {
  /** It is up to date after takeReport(). */
  readonly work: WorkTable;
  readonly #keeper: Keeper;
  readonly #hasHub: boolean;
  readonly #connection: HubConnection;
  readonly #wake: () => void;
  readonly #waits = new Set<Wait>();
  readonly #catchUps: Waits;
  #summary = UNKNOWN;

  constructor(keeper: Keeper, access: HubAccess, host: ConnectionHost) {
    this.work = new WorkTable(keeper);
    this.#keeper = keeper;
    this.#hasHub = access.identity.hub !== undefined;
    this.#connection = new HubConnection(keeper, access, host);
    this.#wake = host.wake;
    this.#catchUps = new Waits(host.wake);
  }

  get hasWaits(): boolean {
    return this.#waits.size > 0 || !this.#catchUps.isEmpty;
  }

  /** Why the hub isn't reached, or else why it refuses some work. */
  get problem(): Problem | null {
    const refused = this.work.firstRefused;
    return this.#connection.problem ?? (refused ? refusal(refused.delivery) : null);
  }

  setOnline(online: boolean): void {
    this.#connection.setOnline(online);
  }

  probe(): void {
    this.#connection.probe();
  }

  /** Calls `answer` once the hub has the subject. */
  askHub(asker: object, { keyspace, dot }: Subject, answer: Answer): void {
    if (!this.#hasHub) {
      answer(NO_HUB);
      return;
    }
    this.#refresh();
    const names = keyspace === undefined ? this.work.awaited : [keyspace];
    this.#waits.add({
      asker,
      dot,
      setAside: this.#keeper.setAside(),
      versions: new Map(names.map((name) => [name, this.#keeper.version(name)])),
      answer,
      since: performance.now(),
    });
    this.#wake();
  }

  /** Resolves when the keeper has caught up in a keyspace, or in all. The next report shows that. */
  async catchUp(keyspace: string | undefined, options: WaitOptions): Promise<void> {
    if (!this.#hasHub)
      throw new SynclineError('invalid_argument', `there are no members or hubs to ask: ${NO_HUB.message}`);
    const { replica } = this.#keeper;
    const begin = (calls: WaitCalls, timeout: number) => {
      if (keyspace !== undefined && !this.#keeper.keyspaces().includes(keyspace))
        throw new SynclineError('closed', `the keyspace "${keyspace}" was dropped`);
      // The user waits, so the pause between two attempts ends, and so does a link that has died in silence.
      if (this.#connection.state === 'connecting') this.#connection.setOnline(true);
      else this.#connection.probe();
      replica.core.input().text(keyspace ?? '');
      return calls.keeper_catch_up(replica.handle, timeout);
    };
    await this.#catchUps.add(replica, { begin }, options);
    this.#summary = UNKNOWN;
  }

  /** Disconnects for good. Call it before the keeper is closed. */
  stop(reason: SynclineError): void {
    this.#catchUps.end(reason);
    this.#connection.setOnline(false);
  }

  /** Drops the waits of an asker that has left. */
  forget(asker: object): void {
    for (const wait of this.#waits) if (wait.asker === asker) this.#waits.delete(wait);
  }

  /** Adds the frames for the hub. Returns the milliseconds until the next call is due. */
  collect(outbox: Outbox): number {
    // Sending may end a wait, and a wait may have new questions to send.
    const dueIn = this.#catchUps.isEmpty ? Infinity : this.#connection.collect(outbox);
    this.#catchUps.tend();
    // A quiet link has no ticks that would end the patience of a wait.
    return Math.min(
      dueIn,
      this.#connection.collect(outbox),
      this.#waits.size > 0 && this.#connection.link ? REMEDY_MS / 3 : Infinity,
    );
  }

  /** Describes the present state, and may leave out unchanged work. Like a frame, the report must pass the gate. */
  takeReport(): Report {
    this.#refresh();
    const summary = withoutTicks(this.#summary, this.#keeper.summary());
    this.#summary = summary;
    const { problem } = this;
    const isRefusal = problem !== null && !this.#connection.problem;
    return { connection: this.#connection.state, problem, isRefusal, summary, ...this.work.takeChanges() };
  }

  /** Adds the answers to the waits that have ended. Call it after takeReport(). */
  collectAnswers(outbox: Outbox): void {
    for (const wait of this.#waits) {
      let problem = wait.dot ? undefined : this.#newlySetAside(wait);
      for (const [keyspace, version] of wait.versions) {
        const work = this.work.get(keyspace);
        const fate = wait.dot && this.#keeper.fateOf(keyspace, wait.dot);
        if (fate === 'set-aside') problem = setAsideIn(keyspace);
        else if (work?.isUnserved && !work.unsynced) continue;
        else if (fate === 'delivered' || !work?.unsynced || this.#connection.link?.peerHas(keyspace, version))
          wait.versions.delete(keyspace);
        else if (this.#isRefused(work.delivery, wait)) problem = refusal(work.delivery);
      }
      if (!problem && wait.versions.size > 0) continue;
      this.#waits.delete(wait);
      outbox.push(wait.answer.bind(undefined, problem));
    }
  }

  // Work that was set aside no longer waits, although the hub lacks it.
  #newlySetAside(wait: Wait): Problem | undefined {
    const [before, now] = [wait.setAside, this.#keeper.setAside()];
    if (before === now) return undefined;
    wait.setAside = now;
    const known = (JSON.parse(before) as SetAsideItem[]).at(-1)?.id ?? 0;
    const item = (JSON.parse(now) as SetAsideItem[]).find(
      ({ id, arrived, keyspace }) => id > known && !arrived && wait.versions.has(keyspace),
    );
    return item && setAsideIn(item.keyspace);
  }

  #isRefused({ state, cause, connected }: Delivery, { since }: Wait): boolean {
    if (state !== 'refused') return false;
    // The verdict is that of an earlier link. If the hub is about to give a new one, that counts.
    const { state: connection, problem } = this.#connection;
    if (!connected) return connection === 'offline' || problem !== null;
    return (
      cause === 'read_only' ||
      cause === 'needs_judged' ||
      cause === 'no_access' ||
      cause === 'forbidden' ||
      performance.now() - since >= REMEDY_MS
    );
  }

  #refresh(): void {
    const { state, problem } = this.#connection;
    this.work.refresh(this.#hasHub ? (state === 'forbidden' ? problem : null) : NO_HUB);
  }
}
