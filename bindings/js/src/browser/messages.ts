// What tabs and the keeper tell each other. bindings/js/src/README.md describes the conversation.
import type { Command, Dot } from '../core/delivery.js';
import type { KeyspaceCopy } from '../core/replication.js';
import type { FileCommand, FileUpdate } from '../files/types.js';
import type { Identity } from '../link/options.js';
import type { Problem } from '../link/problem.js';
import type { Report } from '../link/status.js';

/** The last choice of any tab to be online or offline. The one with the later time wins. */
export interface Wish {
  readonly online: boolean;
  readonly at: number;
}

/** A front asks for a line. Every release must keep `type`, `protocol`, `release`, `line` and `keyspaces`. */
export interface Hello {
  readonly type: 'hello';
  readonly protocol: number;
  readonly release: string;
  readonly tab: string;
  readonly slot: number;
  /** The name of the channel on which the front waits. */
  readonly line: string;
  readonly keyspaces: readonly string[];
  /** Those of them that this store had before, and that it must not add again. */
  readonly held: { readonly store: string | undefined; readonly keyspaces: readonly string[] };
  /** The actors under which the front can go on writing, by keyspace. */
  readonly actors: ReadonlyMap<string, string | undefined>;
  readonly wish: Wish;
  /** The tab's option `judged`. */
  readonly judged: readonly string[] | undefined;
}

/** Messages for all tabs of a database. Every release must keep `ready`, `release` and the census. */
export type LobbyMessage =
  | Hello
  | { type: 'starting' } // A keeper is reading the journal.
  | { type: 'ready' } // A new keeper waits for hellos.
  | { type: 'release'; protocol: number; release: string; wish: Wish } // Answers a hello of another release.
  | { type: 'ended'; keeper: string; problem: Problem | undefined }
  | { type: 'wish'; wish: Wish }
  | { type: 'want-token'; id: string; tab: string }
  | { type: 'token'; id: string; token?: string | undefined; problem?: Problem }
  | { type: 'vacate' } // Each tab closes the database, unless it has unsaved changes.
  | { type: 'census'; id: string }
  | { type: 'count'; id: string; unsaved: number; unsynced: number };

/** A keyspace that the keeper serves. */
export interface Lent {
  readonly keyspace: string;
  readonly bytes: Uint8Array;
  readonly actor: string;
  readonly wasGivenUp: boolean;
  /** Says that the keeper has last given up the keyspace to move its work past a forbidden change. */
  readonly wasMoved: boolean;
  readonly copy: KeyspaceCopy | undefined;
  /** Says that the copy includes the first sync. */
  readonly isLoaded: boolean;
}

export type Loan =
  | Lent
  | { keyspace: string; wasDropped: true; wasEvicted: boolean; isLocked?: boolean }
  | { keyspace: string; problem: Problem };

/** What the keeper has, by keyspace. */
export type Versions = readonly (readonly [string, Uint8Array])[];

/** One round of the keeper's gate. It comes at least once a second. */
export interface News {
  readonly type: 'news';
  readonly store: string;
  readonly wasSalvaged: boolean;
  /** Exists while the storage is full. The keeper then takes no changes, and its loans may not be on disk. */
  readonly full?: Problem | undefined;
  readonly loans: readonly Loan[];
  readonly frames: readonly Uint8Array[];
  readonly report: Report;
  /** Versions that include the first sync, by keyspace. Each comes once after a loan. */
  readonly firstSyncs: Versions;
  /** The lent keyspaces, if the keeper has become current since the last news. */
  readonly current?: Versions | undefined;
  /** The list as JSON, if it is new on this line. */
  readonly setAside: string | undefined;
  /** The user's roles as JSON, if they are new on this line. */
  readonly grants: string | undefined;
  readonly files: FileUpdate | undefined;
  readonly wish: Wish;
}

export type ToFront =
  | News
  | { type: 'answer'; id: number; problem: Problem | undefined; versions?: Versions } // The front must have these.
  | { type: 'bye' };

/** Asks for a loan. */
export interface Borrowing {
  readonly type: 'borrow';
  readonly keyspace: string;
  /** The front's release. Only a keeper of the same release gives it a copy. */
  readonly copyFor: string;
  /** Says that the keeper must not add the keyspace if it has dropped it. */
  readonly ifStored: boolean;
}

export type ToKeeper =
  | { type: 'frames'; frames: readonly Uint8Array[]; newsSeen: number; wish: Wish }
  | Borrowing
  | (Question & { id: number });

/** A message that gets an `answer`. */
export type Question =
  | { type: 'ask-hub'; keyspace: string | undefined; dot?: Dot | undefined }
  | { type: 'catch-up'; keyspace: string | undefined; timeout: number }
  | { type: 'command'; command: Command }
  | { type: 'file'; command: FileCommand };

/** A deposed keeper may still use a line, so each message on it names its keeper. */
export interface OnLine<Message> {
  readonly keeper: string;
  readonly message: Message;
}

export interface KeeperSettings {
  readonly key: string;
  readonly tab: string;
  readonly module: WebAssembly.Module;
  readonly identity: Identity;
  readonly recover: boolean;
  readonly wish: Wish;
}

export type ToWorker = { type: 'start'; keeper: string; settings: KeeperSettings } | { type: 'stop' };

export type FromWorker =
  | { type: 'loaded' | 'ready' | 'grown'; keeper: string }
  | { type: 'full'; keeper: string } // The keeper has ended. The worker's next one can work without room.
  | { type: 'failed'; keeper: string; problem: Problem };

/** A BroadcastChannel with typed messages. It doesn't receive its own, and ignores calls after close(). */
export class Channel<Out, In = Out> {
  #channel: BroadcastChannel | undefined;

  constructor(name: string, receive?: (message: In) => void) {
    this.#channel = new BroadcastChannel(name);
    if (!receive) return;
    this.#channel.onmessage = ({ data }: MessageEvent<In>) => {
      receive(data);
    };
  }

  post(message: Out): void {
    this.#channel?.postMessage(message);
  }

  close(): void {
    this.#channel?.close();
    this.#channel = undefined;
  }
}
