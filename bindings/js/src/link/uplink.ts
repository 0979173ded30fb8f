// The keeper's side towards the hub: the connection, the report of unsynced work, and waits for the hub.
import type { Delivery, Dot, SetAsideItem } from '../core/delivery.js';
import type { Keeper } from '../core/replication.js';
import type { Outbox } from './gate.js';
import { HubConnection } from './hub-connection.js';
import type { HubAccess } from './hub-socket.js';
import { NO_HUB, type Problem, problemOf } from './problem.js';
import type { Report, Work } from './status.js';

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
  readonly #keeper: Keeper;
  readonly #hasHub: boolean;
  readonly #connection: HubConnection;
  readonly #wake: () => void;
  readonly #waits = new Set<Wait>();

  /** `followRoles` runs after the hub's bytes, and before watchers could read a keyspace that these have evicted. */
  constructor(keeper: Keeper, access: HubAccess, wake: () => void, followRoles: () => void) {
    this.#keeper = keeper;
    this.#hasHub = access.identity.hub !== undefined;
    this.#connection = new HubConnection(keeper, access, wake, followRoles);
    this.#wake = wake;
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
    const names = keyspace === undefined ? this.#keeper.keyspaces() : [keyspace];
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

  /** Drops the waits of an asker that has left. */
  forget(asker: object): void {
    for (const wait of this.#waits) if (wait.asker === asker) this.#waits.delete(wait);
  }

  /** Adds the frames for the hub. Returns the milliseconds until the next call is due. */
  collect(outbox: Outbox): number {
    // A quiet link has no ticks that would end the patience of a wait.
    return Math.min(
      this.#connection.collect(outbox),
      this.#waits.size > 0 && this.#connection.link ? REMEDY_MS / 3 : Infinity,
    );
  }

  /** Describes the present state. Like a frame, the report must pass the gate. */
  report(): Report {
    const work = this.#keeper.keyspaces().map((keyspace) => this.#workIn(keyspace));
    const refused = work.find((each) => each.refused > 0);
    const problem = this.#connection.problem ?? (refused ? refusal(refused.delivery) : null);
    return { connection: this.#connection.state, problem, work };
  }

  /** Adds the answers to the waits that have ended. */
  collectAnswers(outbox: Outbox, report: Report): void {
    for (const wait of this.#waits) {
      let problem = wait.dot ? undefined : this.#newlySetAside(wait);
      for (const [keyspace, version] of wait.versions) {
        const work = report.work.find((each) => each.keyspace === keyspace);
        const fate = wait.dot && this.#keeper.fateOf(keyspace, wait.dot);
        if (fate === 'set-aside') problem = setAsideIn(keyspace);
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

  #workIn(keyspace: string): Work {
    const delivery = this.#keeper.delivery(keyspace);
    const { state, waiting, access } = delivery;
    return {
      keyspace,
      unsynced: waiting,
      refused: state === 'refused' ? waiting : 0,
      access: access === 'read' ? access : 'carry',
      delivery,
      loadingProblem: this.#loadingProblem(delivery),
      missingOption: access === 'read' ? this.#missingOption(keyspace) : undefined,
    };
  }

  #missingOption(keyspace: string): Problem | undefined {
    try {
      this.#keeper.checkJudged(keyspace);
      return undefined;
    } catch (thrown) {
      return problemOf(thrown, 'crashed');
    }
  }

  #loadingProblem({ keyspace, loaded, cause, progress }: Delivery): Problem | null {
    if (loaded) return null;
    if (!this.#hasHub) return NO_HUB;
    try {
      if (cause ?? progress) this.#keeper.checkLoading(keyspace);
    } catch (thrown) {
      return problemOf(thrown, 'crashed');
    }
    return this.#connection.state === 'forbidden' ? this.#connection.problem : null;
  }
}
