// The keeper's side towards the hub: the connection, the report of unsynced work, and waits for the hub.
import type { Keeper } from '../core/replication.js';
import type { Outbox } from './gate.js';
import { HubConnection } from './hub-connection.js';
import type { HubAccess } from './hub-socket.js';
import type { Problem } from './problem.js';
import type { Report, Work } from './status.js';

/** Receives nothing if the hub has the changes, and otherwise the reason why it won't get them. */
export type Answer = (problem: Problem | undefined) => void;

interface Wait {
  readonly asker: object;
  /** What the hub isn't known to have yet, by keyspace. */
  readonly versions: Map<string, Uint8Array>;
  readonly answer: Answer;
}

// A hub says nothing about a keyspace that it doesn't serve. After so long, its silence counts as a refusal.
const IGNORED_AFTER_MS = 3_000;
const EMPTY_VERSION = Uint8Array.of(0);

function refusal({ keyspace }: Work): Problem {
  const message = `the hub doesn't accept this user's changes to the keyspace "${keyspace}": check its policy`;
  return { code: 'denied', message };
}

export class Uplink {
  readonly #keeper: Keeper;
  readonly #hasHub: boolean;
  readonly #connection: HubConnection;
  readonly #wake: () => void;
  readonly #waits = new Set<Wait>();
  readonly #ignoredSince = new Map<string, number>();

  constructor(keeper: Keeper, access: HubAccess, wake: () => void) {
    this.#keeper = keeper;
    this.#hasHub = access.identity.hub !== undefined;
    this.#connection = new HubConnection(keeper, access, wake);
    this.#wake = wake;
  }

  setOnline(online: boolean): void {
    this.#connection.setOnline(online);
  }

  /** Calls `answer` once the hub has all that the keeper has now, in one keyspace or in all. */
  askHub(asker: object, keyspace: string | undefined, answer: Answer): void {
    if (!this.#hasHub) {
      answer({ code: 'no_peer', message: 'the database has no hub: open it with the option `hub`' });
      return;
    }
    const names = keyspace === undefined ? this.#keeper.keyspaces() : [keyspace];
    this.#waits.add({
      asker,
      versions: new Map(names.map((name) => [name, this.#keeper.version(name)])),
      answer,
    });
    this.#wake();
  }

  /** Drops the waits of an asker that has left. */
  forget(asker: object): void {
    for (const wait of this.#waits) if (wait.asker === asker) this.#waits.delete(wait);
  }

  /** Adds the frames for the hub. Returns the milliseconds until the next call is due. */
  collect(outbox: Outbox): number {
    return this.#connection.collect(outbox);
  }

  /** Describes the present state. Like a frame, the report must pass the gate. */
  report(): Report {
    const work = this.#keeper.keyspaces().map((keyspace) => this.#workIn(keyspace));
    const refused = work.find((each) => each.refused > 0);
    const problem = this.#connection.problem ?? (refused ? refusal(refused) : null);
    return { connection: this.#connection.state, problem, work };
  }

  /** Adds the answers to the waits that have ended. */
  collectAnswers(outbox: Outbox, report: Report): void {
    for (const wait of this.#waits) {
      let problem: Problem | undefined;
      for (const [keyspace, version] of wait.versions) {
        const work = report.work.find((each) => each.keyspace === keyspace);
        // A hub that only ignores the keyspace may just be slow, so that wait goes on.
        if (work && work.refused > 0 && !this.#ignoredSince.has(keyspace)) problem = refusal(work);
        else if (!work?.unsynced || this.#connection.link?.peerHas(keyspace, version))
          wait.versions.delete(keyspace);
      }
      if (!problem && wait.versions.size > 0) continue;
      this.#waits.delete(wait);
      outbox.push(wait.answer.bind(undefined, problem));
    }
  }

  #workIn(keyspace: string): Work {
    const work = { keyspace, ...this.#keeper.work(keyspace) };
    const link = this.#connection.link;
    if (work.unsynced === work.refused || !link?.isRefused || link.peerHas(keyspace, EMPTY_VERSION)) {
      this.#ignoredSince.delete(keyspace);
      return work;
    }
    const since = this.#ignoredSince.get(keyspace) ?? performance.now();
    this.#ignoredSince.set(keyspace, since);
    return performance.now() - since < IGNORED_AFTER_MS ? work : { ...work, refused: work.unsynced };
  }
}
