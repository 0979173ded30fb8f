// The object that open() returns.
import type { CallArguments, LastCopy } from '../core/delivery.js';
import type { Core } from '../core/core.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import { checked } from '../core/options.js';
import { Attachment } from '../files/attachment.js';
import { whenUploaded } from '../files/uploads.js';
import { Grants } from '../grants/grants.js';
import type { LinkedKeyspace, WaitOptions } from '../linked/index.js';
import { type HubLogin, listAtHub } from './hub-api.js';
import { type Evidence, HUB_ANSWER_MS, lastCopiesOf, lossIn, remedyOf, UNANSWERED } from './last-copies.js';
import type { SetAside } from './set-aside.js';
import type { Status } from './status.js';
import { untilSynced } from './until.js';
import type { Backend, Workspace } from './workspace.js';

export interface LogoutOptions {
  /**
   * Is called if logging out would discard work. Return true to go on. If work was set aside, `setAside` counts
   * those items. If no hub has some files, `files` counts those. `unsynced` includes both, and one for each
   * keyspace in which no change waits, but the hub has lost changes or the user's role, or differs.
   */
  confirm?:
    | ((work: { unsynced: number; setAside?: number; files?: number }) => boolean | Promise<boolean>)
    | undefined;
}

function appKeyspaces(names: readonly string[], prefix: string): string[] {
  if (typeof prefix !== 'string') throw invalidArgument('a string', prefix);
  return [...new Set(names)]
    .filter((name) => name.startsWith(prefix) && !/^(votes\/|syncline\.)/.test(name))
    .sort();
}

/** One user's data on this device. It works without a network for any time. */
export class Database {
  static {
    keepRaw(this);
  }

  readonly name: string;
  readonly user: string | undefined;
  /** The work that was set aside. It stays on this device until it is restored or dismissed. */
  readonly setAside: SetAside;
  /** The roles of users in keyspaces, and invitations. */
  readonly grants: Grants;
  readonly #workspace: Workspace;
  readonly #backend: Backend;
  readonly #login: HubLogin;
  readonly #lastCalls = new Map<string, Promise<unknown>>();
  #stopped: Promise<void> | undefined;

  /** @internal */
  constructor(
    name: string,
    user: string | undefined,
    workspace: Workspace,
    backend: Backend,
    login: HubLogin,
  ) {
    this.name = name;
    this.user = user;
    this.#workspace = workspace;
    this.#backend = backend;
    this.#login = login;
    this.setAside = {
      list: () => workspace.setAside.list(),
      watch: (notify) => workspace.setAside.watch(notify),
      restore: async (id, options = {}) => {
        const { skipForbidden = false, evenIfUncertain = false } = checked(
          options,
          [],
          ['skipForbidden', 'evenIfUncertain'],
        );
        await this.#runOnItem('restore', id, {
          skip_forbidden: skipForbidden,
          even_if_uncertain: evenIfUncertain,
        });
      },
      dismiss: (id) => this.#runOnItem('dismiss', id),
      file: ({ keyspace }, reference) => new Attachment(workspace.filesOf(backend), keyspace, reference),
    };
    this.grants = new Grants(workspace, login);
  }

  /** @internal */
  get workspace(): Workspace {
    return this.#workspace;
  }

  /** @internal */
  get core(): Core {
    return this.#backend.replica.core;
  }

  /** @internal */
  get hasHub(): boolean {
    return this.#backend.hasHub;
  }

  /** The present status. It is frozen, and the same object until it changes. */
  get status(): Status {
    return this.#workspace.board.status;
  }

  /** Calls `notify` after the status has changed. Returns a function that stops the calls. */
  watchStatus(notify: (status: Status) => void): () => void {
    return this.#workspace.board.watch(notify);
  }

  /**
   * Loads a keyspace from disk, or creates it, and syncs it from now on. Doesn't wait for the hub. Returns the
   * same object for the same name. Rejects with `denied` if the user was removed from the keyspace.
   */
  async keyspace<Schema = Record<string, unknown>>(name: string): Promise<LinkedKeyspace<Schema>> {
    if (typeof name !== 'string')
      throw new SynclineError(
        'invalid_argument',
        `the name of a keyspace must be a string, not ${typeof name}`,
      );
    const opened = this.#inTurn(name, async () => {
      this.#checkOpen();
      if (!this.#workspace.keyspaces.has(name)) await this.#load(name);
      return this.#workspace.open(name, this.#backend) as unknown as LinkedKeyspace<Schema>;
    });
    return this.#workspace.board.whileOpening(name, opened);
  }

  /** @internal Like keyspace(), but does nothing if this device lacks the keyspace, or loses it meanwhile. */
  openStored(name: string): Promise<void> {
    const isStored = () => this.#workspace.board.workIn(name) !== undefined;
    return this.#inTurn(name, async () => {
      // Another tab may have opened it again since a drop.
      while (isStored() && !this.#workspace.keyspaces.has(name)) {
        this.#checkOpen();
        try {
          await this.#backend.load(name, { ifStored: true });
          if (isStored()) this.#workspace.open(name, this.#backend);
        } catch (thrown) {
          if (!(thrown instanceof SynclineError) || !['denied', 'closed'].includes(thrown.code)) throw thrown;
          if (thrown.code === 'denied') return;
        }
      }
    });
  }

  /** Returns the sorted names of the keyspaces on this device that begin with `prefix`. */
  keyspaces(prefix = ''): string[] {
    this.#checkOpen();
    return appKeyspaces([...this.status.keyspaces, ...this.#workspace.keyspaces.keys()], prefix);
  }

  /**
   * Like keyspaces(), but returns those at the hub that the user may read. Asks by HTTP, also after
   * setOnline(false). Rejects with `network`, `denied`, or `no_peer` without a hub.
   */
  async keyspacesAtHub(prefix = '', options: { signal?: AbortSignal } = {}): Promise<string[]> {
    const { signal } = checked(options, ['signal']);
    this.#checkOpen();
    return appKeyspaces(await listAtHub(this.#login, prefix, signal), prefix);
  }

  /**
   * Saves the changes of a keyspace, and frees this tab's copy. Its objects then throw `closed`. It stays on the
   * device and goes on syncing; see drop(). Rejects like saved(), and with `invalid_argument` while open tables cover
   * the keyspace. It then stays open. A later call of keyspace() waits for this one.
   */
  async closeKeyspace(name: string): Promise<void> {
    if (typeof name !== 'string') throw invalidArgument('the name of a keyspace', name);
    await this.#inTurn(name, async () => {
      const workspace = this.#workspace;
      while (!workspace.ending && workspace.keyspaces.get(name)?.progress.unsaved) await this.saved();
      if (workspace.ending || !workspace.keyspaces.has(name)) return;
      if (workspace.isPinned(name))
        throw new SynclineError('invalid_argument', `tables cover the keyspace "${name}": close them first`);
      workspace.remove(name, 'closed');
      this.#backend.unload?.(name);
    });
  }

  /**
   * Sets the waiting work of a keyspace aside, and empties the keyspace in all tabs. It then loads the hub's data
   * again, which loaded() waits for. Works offline. Rejects like saved(), with `limit` if the list is full, and with
   * `invalid_argument` if this device lacks the keyspace. If the hub has the same changes but other data, rejects
   * with `damaged`, because this may be the only good copy. With `force`, it then sets all values aside.
   */
  async startOver(keyspace: string, options: { force?: boolean } = {}): Promise<void> {
    const { force = false } = checked(options, [], ['force']);
    return this.#giveUp('start-over', keyspace, force);
  }

  /**
   * Like startOver(), but removes the keyspace from this device, if it is there. Its objects then throw `closed` in
   * all tabs. The hub keeps its data. A later call of keyspace() waits for this one, and brings the keyspace back.
   */
  drop(keyspace: string): Promise<void> {
    return this.#inTurn(keyspace, () => this.#giveUp('drop', keyspace));
  }

  /** Disconnects all tabs from the hub, or connects them at once. The choice ends with the last tab. */
  setOnline(online: boolean): void {
    this.#checkOpen();
    this.#backend.setOnline(online);
  }

  /**
   * Resolves when all changes that this tab has made are on disk. Rejects with `status.error` while the disk is
   * full or has failed. The changes then stay in memory, and are saved if the disk recovers.
   */
  saved(): Promise<void> {
    return this.#workspace.whenSaved();
  }

  /**
   * Resolves when a hub has this tab's changes, all that were saved on this device before, and the files that were
   * attached here. Waits while the device is offline, or a new or restored hub doesn't serve one of its keyspaces,
   * unless `timeout` is given. Rejects like saved() and uploaded(), with `denied` while the hub refuses some of these
   * changes or if they are set aside during the wait, and with `no_peer` without a hub.
   */
  synced(options: WaitOptions = {}): Promise<void> {
    return untilSynced(options, async () => {
      await this.saved();
      this.#checkOpen();
      await this.#backend.askHub();
      await this.uploaded(options);
    });
  }

  /**
   * Resolves when this device has what its hub had at the call: the user's roles, and the data of all keyspaces that
   * are on the device. Use it for "sync now". Asks no members. Rejects like catchUp() of a keyspace, but skips empty
   * keyspaces that the hub refuses.
   */
  async catchUp(options: WaitOptions = {}): Promise<void> {
    this.#checkOpen();
    await this.#backend.catchUp(undefined, options);
  }

  /** Like `uploaded()` of a keyspace, but for all keyspaces on this device. */
  uploaded(options: WaitOptions = {}): Promise<void> {
    return whenUploaded(this.#workspace.filesOf(this.#backend), undefined, options);
  }

  /**
   * Returns what would be lost with this device. Before it returns nothing, it asks the connected hub what it has.
   * Doesn't wait for uploads, so call synced() first. The entry about files has an empty `keyspace`.
   */
  async lastCopies(): Promise<LastCopy[]> {
    this.#checkOpen();
    const known = await this.#knownLastCopies();
    if (known.length > 0 || this.keyspaces().length === 0) return known;
    const hasAnswered = await this.#askHubAgain();
    const copies = await this.#knownLastCopies();
    return hasAnswered || copies.length > 0 ? copies : [UNANSWERED];
  }

  /**
   * Saves all changes, and closes the database in this tab. If saving fails, rejects like saved() and stays open.
   * With `discard`, doesn't wait for unsaved changes.
   */
  async close(options: { discard?: boolean } = {}): Promise<void> {
    const { discard = false } = checked(options, [], ['discard']);
    await Promise.resolve();
    while (!discard && !this.#workspace.ending && this.status.unsaved > 0) await this.saved();
    this.#workspace.end('closed');
    await (this.#stopped ??= this.#backend.stop(false));
  }

  /**
   * Removes this user's data from the device, and ends the database in all tabs. If there are changes that no hub
   * has, asks `confirm` first; without that function, rejects with `unsynced`. Returns whether it logged out.
   */
  async logout(options: LogoutOptions = {}): Promise<boolean> {
    const { confirm } = checked(options, ['confirm']);
    if (this.#isLoggedOut()) return true;
    this.#checkOpen();
    let count = await this.#countLosses();
    if (count.unsynced === 0 && (await this.#isConnectedSoon())) {
      await this.#askHubAgain(); // Without an answer, the device goes by what it knew last.
      if (this.#isLoggedOut()) return true;
      this.#checkOpen();
      count = await this.#countLosses();
    }
    const { unsynced, setAside, files, lost } = count;
    const evidence = this.#evidence();
    const remedy =
      this.status.refused.length > 0
        ? remedyOf(evidence, 'delivery', this.status.refused[0])
        : remedyOf(evidence, 'files');
    let advice = lost[0]?.remedy ?? remedy ?? `wait for synced()${files > 0 ? ' and uploaded()' : ''}`;
    if (setAside > 0) advice = 'dismiss what was set aside';
    if (unsynced > 0) {
      if (!confirm)
        throw new SynclineError(
          'unsynced',
          `logging out would discard changes that no hub has (${String(unsynced)}): ${advice}, or pass \`confirm\``,
        );
      if (!(await confirm({ unsynced, ...(setAside > 0 && { setAside }), ...(files > 0 && { files }) })))
        return false;
    }
    if (this.#isLoggedOut()) return true;
    this.#checkOpen();
    this.#workspace.end('logged_out');
    await (this.#stopped = this.#backend.stop(true));
    return true;
  }

  async #countLosses(): Promise<{ unsynced: number; setAside: number; files: number; lost: LastCopy[] }> {
    const waiting = await this.#backend.countUnsynced();
    const setAside = this.setAside.list().length;
    const files = this.status.unsentFiles;
    // This device may have the last copy of what others wrote.
    const evidence = this.#evidence();
    const lost = this.status.deliveries.flatMap((each) => lossIn(each, evidence) ?? []);
    return { unsynced: waiting + setAside + files + lost.length, setAside, files, lost };
  }

  async #knownLastCopies(): Promise<LastCopy[]> {
    await this.#backend.countUnsynced(); // Other tabs may have unsaved changes.
    // The status lacks a keyspace that was only just opened.
    const names = [...this.keyspaces(), ...this.status.deliveries.map((each) => each.keyspace)];
    const deliveries = appKeyspaces(names, '').map((name) => this.#workspace.board.delivery(name));
    return lastCopiesOf(deliveries, this.status.unsentFiles, this.#evidence(), this.setAside.list());
  }

  // Access to a locked keyspace may have returned while the app was closed, so the hub gets a chance to say so.
  async #load(name: string): Promise<void> {
    try {
      await this.#backend.load(name);
    } catch (thrown) {
      if (!this.#workspace.board.workIn(name)?.isLocked || !(await this.#isConnectedSoon())) throw thrown;
      await this.#backend.catchUp(undefined, { timeout: HUB_ANSWER_MS }).catch(() => undefined);
      this.#checkOpen();
      await this.#backend.load(name);
    }
  }

  // A page that only logs out calls this during the first attempt to connect, so it waits for that attempt.
  async #isConnectedSoon(): Promise<boolean> {
    const isUndecided = () => this.#workspace.board.isAtFirstAttempt;
    if (isUndecided())
      await new Promise<void>((resolve) => {
        const end = () => {
          clearTimeout(timer);
          stop();
          resolve();
        };
        const timer = setTimeout(end, HUB_ANSWER_MS);
        const stop = this.watchStatus(() => {
          if (!isUndecided()) end();
        });
      });
    return this.status.connection === 'connected';
  }

  // The hub may have been restored since its last word. Returns false if it is connected, but doesn't answer in time.
  async #askHubAgain(): Promise<boolean> {
    if (this.status.connection !== 'connected') return true;
    const ask = async () => {
      await this.#backend.catchUp(undefined, { timeout: HUB_ANSWER_MS });
      await this.#backend.runOnFile({ kind: 'ask-hub', keyspace: '', reference: '' });
      return true;
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<boolean>((resolve) => (timer = setTimeout(resolve, HUB_ANSWER_MS, false)));
    return Promise.race([ask().catch(() => false), late]).finally(() => clearTimeout(timer));
  }

  #evidence(): Evidence {
    const { board } = this.#workspace;
    return {
      grants: this.grants.mine(),
      workIn: (name) => board.workIn(name),
      problems: board.status.summary.problems,
    };
  }

  // Opens, closes and drops a keyspace in the order of the calls. Never runs `work` at once, because the caller may be
  // inside update(), where the replica takes no other calls.
  #inTurn<T>(name: string, work: () => Promise<T>): Promise<T> {
    const done = Promise.resolve(this.#lastCalls.get(name)).then(work, work);
    this.#lastCalls.set(name, done);
    return done.finally(() => this.#lastCalls.get(name) === done && this.#lastCalls.delete(name));
  }

  async #giveUp(kind: 'start-over' | 'drop', keyspace: string, force = false): Promise<void> {
    if (typeof keyspace !== 'string') throw invalidArgument('the name of a keyspace', keyspace);
    await this.saved();
    this.#checkOpen();
    await this.#backend.run({ kind, keyspace, ...(force && { force }) });
  }

  async #runOnItem(name: string, id: number, more?: CallArguments): Promise<void> {
    if (!Number.isSafeInteger(id) || id < 1) throw invalidArgument('the id of an item', id);
    await Promise.resolve();
    this.#checkOpen();
    await this.#backend.run({ kind: 'call', name, given: { id, ...more } });
  }

  #isLoggedOut(): boolean {
    return this.status.storage === 'logged_out';
  }

  #checkOpen(): void {
    if (this.#workspace.ending) throw this.#workspace.ending;
  }
}
