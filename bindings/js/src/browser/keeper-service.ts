// The keeper at work: it serves the fronts of all tabs, saves their changes, and is a device of the hub.
import type { Command } from '../core/delivery.js';
import { SynclineError } from '../core/errors.js';
import type { Keeper } from '../core/replication.js';
import type { KeeperFiles } from '../files/keeper-files.js';
import { Gate, type Outbox } from '../link/gate.js';
import { type Problem, problemOf } from '../link/problem.js';
import { Uplink } from '../link/uplink.js';
import { Commands } from './commands.js';
import { dialFromBrowser } from './dial.js';
import {
  Channel,
  type Hello,
  type KeeperSettings,
  type LobbyMessage,
  type ToKeeper,
  type Wish,
} from './messages.js';
import type { QuotaGuard } from './quota-guard.js';
import { PROTOCOL, RELEASE } from './release.js';
import { withRenewal } from './renewal.js';
import { SavedWork } from './saved-work.js';
import { ServedFront } from './served-front.js';
import { TokenRelay } from './token-relay.js';

const BEAT_MS = 1_000;
// Tabs learn the outcome of a command within this time.
const COMMAND_MS = 5_000;

export interface ServiceParts {
  readonly id: string;
  readonly settings: KeeperSettings;
  readonly keeper: Keeper;
  readonly journal: QuotaGuard;
  readonly files: KeeperFiles;
  /** Asks the tab to go on with a keeper in a new worker. */
  readonly renew: () => void;
  /** Ends the keeper like a crash: the next one starts from the disk, and fronts send their changes again. */
  readonly fail: (problem: Problem) => void;
}

export class KeeperService {
  readonly #parts: ServiceParts;
  readonly #lobby: Channel<LobbyMessage>;
  readonly #gate: Gate;
  readonly #uplink: Uplink;
  readonly #tokens: TokenRelay;
  readonly #commands: Commands;
  readonly #fronts = new Map<number, ServedFront>();
  /** Exists while the storage is full. */
  #savedWork: SavedWork | undefined;
  /** Says that the keeper stays offline until the storage has room, because it has an unsaved change to send. */
  #awaitsRoom = false;
  #wish: Wish;
  #lastReport = '';
  #beatAt = 0;
  #commandEndsAt = 0;

  constructor(parts: ServiceParts) {
    const { settings, keeper, journal, files, renew, fail } = parts;
    this.#parts = parts;
    this.#wish = settings.wish;
    this.#savedWork = journal.problem && new SavedWork(keeper);
    this.#lobby = new Channel(settings.key, (message) => {
      this.#guard(this.#handleLobby.bind(this, message));
    });
    this.#tokens = new TokenRelay(this.#lobby);
    this.#commands = new Commands(keeper, () => {
      // Stored tables may have rows of the keyspace. If they stay, the next start removes those rows.
      journal.removeTables().catch(() => undefined);
      files.handleDrop();
      this.#endLines();
    });
    this.#gate = new Gate(keeper, withRenewal(journal, keeper, this.#isBusy.bind(this), renew), {
      collect: this.#collect.bind(this),
      handleFailure: fail,
    });
    const access = {
      identity: settings.identity,
      dial: dialFromBrowser,
      fetchToken: this.#fetchToken.bind(this),
    };
    this.#uplink = new Uplink(keeper, access, {
      wake: this.#gate.wake.bind(this.#gate),
      followRoles: () => this.#commands.followRoles(),
    });
    files.wake = this.#gate.wake.bind(this.#gate);
    journal.onRoom = () => {
      [this.#savedWork, this.#awaitsRoom] = [undefined, false];
      this.#endLines(); // Fronts send their changes on their next lines.
      this.#followWish(this.#wish);
    };
    this.#lobby.post({ type: 'ready' });
  }

  /** Stops all work. The module's memory goes with the last reference to it. */
  stop(): void {
    this.#gate.stop();
    this.#lobby.close();
    for (const front of this.#fronts.values()) front.close();
    this.#fronts.clear();
    this.#uplink.stop(new SynclineError('closed', 'the keeper has stopped'));
  }

  // A new keeper would run a command twice, and would fetch arriving or unsaved data again.
  #isBusy(): boolean {
    const isFull = this.#parts.journal.problem !== undefined;
    return performance.now() < this.#commandEndsAt || this.#uplink.work.isReceiving || isFull;
  }

  #guard(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.#parts.fail(problemOf(thrown, 'crashed'));
    }
  }

  #handleLobby(message: LobbyMessage): void {
    if (message.type === 'hello') this.#handleHello(message);
    else if (message.type === 'wish') this.#followWish(message.wish);
    else if (message.type === 'token') this.#tokens.handleToken(message);
    if (message.type === 'wish') this.#uplink.probe();
  }

  #handleHello(hello: Hello): void {
    if (hello.release !== RELEASE || hello.protocol !== PROTOCOL)
      this.#lobby.post({ type: 'release', protocol: PROTOCOL, release: RELEASE, wish: this.#wish });
    if (hello.protocol !== PROTOCOL) return;
    const former = this.#fronts.get(hello.slot);
    if (former) this.#drop(former);
    const onlyReads = this.#parts.journal.problem !== undefined;
    const front = new ServedFront(hello, this.#parts.keeper.connectFront(hello.slot, { onlyReads }), {
      key: this.#parts.settings.key,
      keeper: this.#parts.id,
      replica: this.#parts.keeper,
      judged: this.#parts.settings.identity.judged ?? [],
      fileNews: this.#parts.files.reader(),
      work: this.#uplink.work,
      givenUp: (keyspace) => this.#commands.givenUp(keyspace),
      handleMessage: (from, message) => {
        this.#guard(this.#handleFront.bind(this, from, message));
      },
      handleGone: (gone) => {
        this.#guard(this.#drop.bind(this, gone));
      },
    });
    this.#fronts.set(hello.slot, front);
    this.#followWish(hello.wish);
  }

  #handleFront(front: ServedFront, message: ToKeeper): void {
    switch (message.type) {
      case 'frames':
        // The lobby may deliver setOnline(false) later than the changes that followed it.
        if (message.wish.at > this.#wish.at) this.#followWish(message.wish);
        front.receive(message.frames, message.newsSeen);
        break;
      case 'borrow':
        front.handleBorrowing(message);
        break;
      case 'command':
        this.#commandEndsAt = performance.now() + COMMAND_MS;
        front.answer(message.id, this.#run(`${front.tab}/${String(message.id)}`, message.command));
        break;
      case 'file':
        void this.#parts.files
          .run(message.command)
          .then(
            () => undefined,
            (thrown: unknown) => problemOf(thrown, 'storage'),
          )
          .then((problem) => {
            front.answer(message.id, problem);
            this.#gate.wake();
          });
        break;
      case 'catch-up':
        void this.#uplink
          .catchUp(message.keyspace, { timeout: message.timeout })
          .then(() => front.answerWithData(message.id, message.keyspace))
          .catch((thrown: unknown) => front.answer(message.id, problemOf(thrown, 'crashed')))
          .then(() => this.#gate.wake());
        break;
      case 'ask-hub':
        this.#uplink.askHub(front, message, (problem) => {
          front.post({ type: 'answer', id: message.id, problem });
        });
    }
    this.#gate.wake();
  }

  // A tab has no other place for its unsaved values, so these wait here even if the storage is full.
  #run(token: string, command: Command): Problem | undefined {
    const refusal = command.kind === 'keep-unsaved' ? undefined : this.#parts.journal.problem;
    return refusal ?? this.#commands.run(token, command);
  }

  #followWish(wish: Wish): void {
    if (wish.at > this.#wish.at) this.#wish = wish;
    this.#uplink.setOnline(this.#wish.online && !this.#awaitsRoom);
    this.#gate.wake();
  }

  #endLines(): void {
    for (const front of this.#fronts.values()) this.#drop(front);
  }

  #drop(front: ServedFront): void {
    if (this.#fronts.get(front.slot) !== front) return;
    this.#fronts.delete(front.slot);
    this.#uplink.forget(front);
    front.close();
    this.#gate.wake();
  }

  #fetchToken(): Promise<string | undefined> {
    const tabs = new Set([this.#parts.settings.tab, ...[...this.#fronts.values()].map((front) => front.tab)]);
    return this.#tokens.fetch([...tabs], this.#uplink.problem !== null);
  }

  // The outbox has only frames for the hub so far.
  #holdUnsavedChanges(outbox: Outbox): void {
    const saved = this.#savedWork;
    if (!saved || this.#awaitsRoom) return;
    if (this.#uplink.work.unsynced.every(({ keyspace }) => saved.covers(keyspace))) return;
    outbox.length = 0;
    this.#awaitsRoom = true;
    this.#followWish(this.#wish);
  }

  #collect(outbox: Outbox): number {
    const { storeId: store, wasSalvaged } = this.#parts.keeper;
    let dueIn = Math.min(this.#uplink.collect(outbox), this.#parts.files.collect());
    this.#commands.followRoles();
    const report = this.#uplink.takeReport();
    this.#holdUnsavedChanges(outbox);
    const [now, text] = [
      performance.now(),
      JSON.stringify([report.connection, report.problem, report.summary]),
    ];
    const isDue = now >= this.#beatAt || text !== this.#lastReport;
    if (isDue) [this.#beatAt, this.#lastReport] = [now + BEAT_MS, text];
    const full = this.#parts.journal.problem;
    const common = { type: 'news', store, wasSalvaged, full, report, wish: this.#wish } as const;
    for (const front of this.#fronts.values()) dueIn = Math.min(dueIn, front.collect(outbox, common, isDue));
    this.#uplink.collectAnswers(outbox);
    return Math.min(dueIn, this.#beatAt - now);
  }
}
