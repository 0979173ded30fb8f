// The object that open() returns.
import type { Core } from '../core/core.js';
import { SynclineError } from '../core/errors.js';
import type { LinkedKeyspace } from '../linked/index.js';
import type { Status } from './status.js';
import type { Backend, Workspace } from './workspace.js';

export interface LogoutOptions {
  /** Is called if logging out would discard changes. Return true to go on. */
  confirm?: ((work: { unsynced: number }) => boolean | Promise<boolean>) | undefined;
}

/** One user's data on this device. It works without a network for any time. */
export class Database {
  readonly name: string;
  readonly user: string | undefined;
  readonly #workspace: Workspace;
  readonly #backend: Backend;
  #stopped: Promise<void> | undefined;

  /** @internal */
  constructor(name: string, user: string | undefined, workspace: Workspace, backend: Backend) {
    this.name = name;
    this.user = user;
    this.#workspace = workspace;
    this.#backend = backend;
  }

  /** @internal */
  get workspace(): Workspace {
    return this.#workspace;
  }

  /** @internal */
  get core(): Core {
    return this.#backend.replica.core;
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
   * same object for the same name.
   */
  async keyspace<Schema = Record<string, unknown>>(name: string): Promise<LinkedKeyspace<Schema>> {
    if (typeof name !== 'string')
      throw new SynclineError(
        'invalid_argument',
        `the name of a keyspace must be a string, not ${typeof name}`,
      );
    // The caller may be inside update(), where the replica takes no other calls.
    await Promise.resolve();
    this.#checkOpen();
    if (!this.#workspace.keyspaces.has(name)) await this.#backend.load(name);
    return this.#workspace.open(name, this.#backend) as unknown as LinkedKeyspace<Schema>;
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
   * Resolves when a hub has this tab's changes, and all that were saved on this device before. Waits for as
   * long as the device is offline, or the hub doesn't serve the user or the keyspace; `status` shows that.
   * Rejects like saved(), with `denied` if the user may only read, and with `no_peer` without a hub.
   */
  async synced(): Promise<void> {
    await this.saved();
    this.#checkOpen();
    await this.#backend.askHub();
  }

  /**
   * Saves all changes, and closes the database in this tab. If saving fails, rejects like saved() and stays open.
   * With `discard`, doesn't wait for unsaved changes.
   */
  async close({ discard = false }: { discard?: boolean } = {}): Promise<void> {
    await Promise.resolve();
    while (!discard && !this.#workspace.ending && this.status.unsaved > 0) await this.saved();
    this.#workspace.end('closed');
    await (this.#stopped ??= this.#backend.stop(false));
  }

  /**
   * Removes this user's data from the device, and ends the database in all tabs. If there are changes that no hub
   * has, asks `confirm` first; without that function, rejects with `unsynced`. Returns whether it logged out.
   */
  async logout({ confirm }: LogoutOptions = {}): Promise<boolean> {
    if (this.#isLoggedOut()) return true;
    this.#checkOpen();
    const unsynced = await this.#backend.countUnsynced();
    if (unsynced > 0) {
      if (!confirm)
        throw new SynclineError(
          'unsynced',
          `logging out would discard changes that no hub has (${String(unsynced)}): wait for synced(), or pass \`confirm\``,
        );
      if (!(await confirm({ unsynced }))) return false;
    }
    if (this.#isLoggedOut()) return true;
    this.#checkOpen();
    this.#workspace.end('logged_out');
    await (this.#stopped = this.#backend.stop(true));
    return true;
  }

  #isLoggedOut(): boolean {
    return this.status.storage === 'logged_out';
  }

  #checkOpen(): void {
    if (this.#workspace.ending) throw this.#workspace.ending;
  }
}
