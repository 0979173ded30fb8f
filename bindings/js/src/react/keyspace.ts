import { useMemo, useSyncExternalStore } from 'react';
import { SynclineError } from '../core/errors.js';
import type { AnySchema } from '../data/index.js';
import type { Database } from '../link/database.js';
import { errorOf, problemOf } from '../link/problem.js';
import type { LinkedKeyspace } from '../linked/index.js';

/**
 * - `opening`: the keyspace is being read from the disk.
 * - `loading`: the first sync is on its way.
 * - `offline`: the first sync hasn't come, and no hub can be reached.
 * - `ready`: the first sync has come, or there is no hub. A keyspace without keys is really empty.
 * - `forbidden`: the hub gives this user no access.
 * - `unavailable`: the hub doesn't serve the keyspace for another reason, such as a quota.
 * - `failed`: the keyspace couldn't be opened, or was closed or dropped. If the user has lost it, the error is
 *   `denied`, and new access opens it again.
 */
export type KeyspaceState<Schema = AnySchema> = Readonly<
  | { state: 'opening'; keyspace: undefined; error: null }
  | { state: 'loading' | 'ready'; keyspace: LinkedKeyspace<Schema>; error: null }
  | { state: 'offline'; keyspace: LinkedKeyspace<Schema>; error: SynclineError | null }
  | { state: 'forbidden' | 'unavailable'; keyspace: LinkedKeyspace<Schema>; error: SynclineError }
  | { state: 'failed'; keyspace: undefined; error: SynclineError }
>;

const OPENING: KeyspaceState = Object.freeze({ state: 'opening', keyspace: undefined, error: null });

function stateOf(db: Database, keyspace: LinkedKeyspace): KeyspaceState {
  const { loaded, cause, reason, remedy } = keyspace.delivery;
  const { connection, error } = db.status;
  if (db.hasHub && cause === 'no_access')
    return { state: 'forbidden', keyspace, error: new SynclineError('denied', [reason, remedy].join(': ')) };
  if (loaded || !db.hasHub) return { state: 'ready', keyspace, error: null };
  if (error && (connection === 'unauthorized' || connection === 'forbidden'))
    return { state: 'forbidden', keyspace, error };
  const problem = db.workspace.board.workIn(keyspace.name)?.loadingProblem;
  if (problem) return { state: 'unavailable', keyspace, error: errorOf(problem) };
  if (connection === 'offline' || (connection === 'connecting' && error))
    return { state: 'offline', keyspace, error };
  return { state: 'loading', keyspace, error: null };
}

/** Opens the keyspace only when React subscribes, so a render that React throws away creates none. */
class KeyspaceStore {
  readonly #db: Database;
  readonly #name: string;
  /** The outcome of the last attempt to open it. */
  #opened: LinkedKeyspace | SynclineError | undefined;
  #last = OPENING;

  constructor(db: Database, name: string) {
    this.#db = db;
    this.#name = name;
  }

  readonly watch = (notify: () => void): (() => void) => {
    const reopen = () => {
      if (this.#absence()?.code === 'denied') void this.#open().then(notify);
    };
    let { keyspaces } = this.#db.status;
    const stops = [
      this.#db.grants.watch(reopen),
      this.#db.watchStatus((status) => {
        if (status.keyspaces !== keyspaces && status.keyspaces.includes(this.#name)) reopen(); // It may be unlocked.
        ({ keyspaces } = status);
        notify();
      }),
      this.#db.workspace.watchKeyspaces(notify),
    ];
    void this.#open().then(notify);
    return () => stops.forEach((stop) => stop());
  };

  readonly read = (): KeyspaceState => {
    const [last, next] = [this.#last, this.#compose()];
    const isSame =
      next.state === last.state &&
      next.keyspace === last.keyspace &&
      next.error?.message === last.error?.message;
    return isSame ? last : (this.#last = Object.freeze(next));
  };

  async #open(): Promise<void> {
    try {
      this.#opened = await this.#db.keyspace(this.#name);
    } catch (thrown) {
      this.#opened = errorOf(problemOf(thrown, 'storage'));
    }
  }

  #absence(): SynclineError | undefined {
    return this.#opened instanceof SynclineError ? this.#opened : this.#opened?.binding.ending;
  }

  #compose(): KeyspaceState {
    const { ending, keyspaces } = this.#db.workspace;
    const open = keyspaces.get(this.#name);
    if (open && !ending) return stateOf(this.#db, open.keyspace);
    const error = ending ?? this.#absence();
    return error ? { state: 'failed', keyspace: undefined, error } : OPENING;
  }
}

/** Opens a keyspace, and returns it with the state of its data. It stays open when the component goes. */
export function useKeyspace<Schema = AnySchema>(db: Database, name: string): KeyspaceState<Schema> {
  const { watch, read } = useMemo(() => new KeyspaceStore(db, name), [db, name]);
  return useSyncExternalStore(watch, read, read) as unknown as KeyspaceState<Schema>;
}
