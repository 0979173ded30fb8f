import { discard } from '../core/buffers.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import type { Keyspace } from '../data/index.js';
import type { Database } from '../link/database.js';
import { storageKey } from '../link/options.js';
import { type Context, Copy } from './copy.js';
import { Declared } from './declared.js';
import { LiveQueries } from './live-queries.js';
import { LiveQuery } from './live-query.js';
import { limitsOf, Request, wrongQuery } from './request.js';
import { Saver } from './saver.js';
import { type Image, Shelf } from './shelf.js';
import { inSlices, sliceMs } from './slices.js';
import { loadSqlite } from './sqlite.js';
import type {
  Declaration,
  Query,
  QueryParameters,
  QueryShape,
  RowChanges,
  Rows,
  TablesOptions,
} from './types.js';

/** How many keyspaces keep their own tables for the `keyspace` of a query, while no live query uses them. */
const idleKeyspacesMax = 64;

/** @internal A live query that its owner may bring up to date. */
export interface Following {
  readonly stop: () => void;
  /** Runs the query now if its tables have changed. Returns false inside an update, where it can't. */
  readonly refresh: () => boolean;
}

function shelfOf(db: Database, declared: Declared): Shelf | undefined {
  if (db.status.storage === 'memory' || typeof indexedDB === 'undefined') return undefined;
  return new Shelf(storageKey(db.name, db.user), declared.identity, () => db.status.storage === 'logged_out');
}

/**
 * The tables of one declaration. They are a copy in memory of this tab, which a browser also stores for the next start.
 *
 * A query sees every write that a read of the keyspace would see, and each change whole. It can't run inside an
 * update. No failure changes anything:
 *
 * - `invalid_argument`: the SQL or its parameters are wrong. The message may begin with a line and a column.
 * - `timeout`: the query ran for longer than `timeMax`.
 * - `too_large`: it exceeded another limit, which the message names.
 * - `closed`: the tables or their database are closed.
 * - `crashed`: SQLite has stopped, which ends all tables of this tab. Open them again.
 */
export class Tables {
  static {
    keepRaw(this);
  }

  readonly #db: Database;
  readonly #context: Context;
  readonly #queries: ReadonlyMap<string, string>;
  readonly #live = new LiveQueries(sliceMs, () => this.#prepare());
  readonly #all: Copy;
  #saver: Saver | undefined;
  /** The copies with the rows of one keyspace. The one that was used last comes last. */
  readonly #narrow = new Map<string, Copy>();
  /** The keyspaces that this tab has open. Those that the declaration doesn't cover have no value. */
  readonly #keyspaces = new Map<string, Keyspace | undefined>();
  /** The functions that end the watches on the database and on SQLite. */
  readonly #stops: (() => void)[];
  #revision = 0;
  #ending: SynclineError | undefined;

  private constructor(db: Database, context: Omit<Context, 'wake' | 'handleWrite'>, image?: Image) {
    this.#db = db;
    this.#context = {
      ...context,
      wake: this.#wake.bind(this),
      handleWrite: this.#live.handleWrite.bind(this.#live),
    };
    this.#queries = new Map(context.declared.layout.queries);
    if (image) context.declared.restore(db.core, image.survey);
    this.#all = new Copy(this.#context, context.declared.layout.schema, image);
    if (image) discard([image.pages]);
    const follow = this.#followKeyspaces.bind(this);
    let { keyspaces } = db.status;
    this.#stops = [
      context.sqlite.onFailure((error) => this.#end(error)),
      db.workspace.pin((name) => context.declared.covers(db.core, name)),
      // If a keyspace returns before this tab hears of its loss, the status never changes.
      db.workspace.losses.add(follow),
      db.grants.watch(follow),
      db.watchStatus((status) => {
        if (db.workspace.ending || status.keyspaces !== keyspaces) follow();
        ({ keyspaces } = status);
      }),
    ];
  }

  /** @internal */
  static async open(
    db: Database,
    declaration: Declaration | string,
    options: TablesOptions,
  ): Promise<Tables> {
    const limits = limitsOf(options);
    const sqlite = await loadSqlite();
    if (db.workspace.ending) throw db.workspace.ending;
    const declared = new Declared(db.core, declaration);
    const shelf = shelfOf(db, declared);
    const tables = new Tables(db, { sqlite, limits, declared }, await shelf?.read());
    try {
      for (const [name, sql] of tables.#queries) tables.#checkNamed(name, sql);
      await tables.#load(tables.#context.declared.layout.keyspaces);
      tables.#current().forgetUnclaimed();
      await inSlices((deadline) => tables.#current().catchUp(deadline));
      if (shelf) await tables.#keepOn(shelf);
      return tables;
    } catch (thrown) {
      tables.close();
      throw thrown;
    }
  }

  /** Runs one SELECT. */
  query(query: Query, parameters: QueryParameters = []): Rows {
    const request = new Request(query, parameters, this.#queries);
    const copy = this.#current(request.keyspace);
    copy.catchUp();
    return copy.guard.run(request, false);
  }

  /**
   * Runs a query, and calls `notify` with its result before it returns. Calls it again soon after the result has
   * changed. Results may skip states in between. If a later run fails, the last call has `error`. Returns a
   * function that ends the live query.
   *
   * Fails like query(). Also fails with `invalid_argument` for SQL that uses chance or the current time, and with
   * `limit` beyond `liveMax`.
   */
  watch(query: Query, parameters: QueryParameters, notify: (changes: RowChanges) => void): () => void {
    if (typeof notify !== 'function') throw invalidArgument('a function', notify);
    return this.follow(query, parameters, notify).stop;
  }

  /** @internal Like watch(). Calls `handleWrite` during each small write of this tab that may change the result. */
  follow(
    query: Query,
    parameters: QueryParameters,
    notify: (changes: RowChanges) => void,
    handleWrite?: () => void,
  ): Following {
    const request = new Request(query, parameters, this.#queries);
    const copy = this.#current(request.keyspace);
    const { liveMax } = this.#context.limits;
    if (this.#live.size >= liveMax)
      throw new SynclineError('limit', `a caller may have at most ${liveMax} live queries: end one first`);
    copy.catchUp();
    const live = new LiveQuery(copy, request, notify, handleWrite);
    const refresh = () => {
      if (this.#db.core.isUpdating) return false;
      this.#live.runNow(live);
      return true;
    };
    return { stop: this.#live.start(live), refresh };
  }

  /** Returns SQLite's plan for a query, with a line for each step. Parameters may be missing. */
  explain(query: Query, parameters: QueryParameters = []): string {
    const request = new Request(query, parameters, this.#queries);
    return this.#current(request.keyspace).guard.explain(request);
  }

  /** Returns the parameters and the columns of a query. Runs nothing. */
  describe(query: Query): QueryShape {
    const request = new Request(query, [], this.#queries);
    return this.#current(request.keyspace).guard.describe(request.sql);
  }

  /** Returns a sentence for each table that has had no row, and each column that has had no value. */
  warnings(): string[] {
    this.#current().catchUp();
    return this.#context.declared.warnings(this.#db.core);
  }

  /** Frees the tables, and ends their live queries without a call. Closing the database does that with a call. */
  close(): void {
    this.#live.clear();
    this.#end(new SynclineError('closed', 'the tables are closed'));
  }

  /** Stores the tables from now on. If they were just built, resolves when they are stored. */
  async #keepOn(shelf: Shelf): Promise<void> {
    const { declared } = this.#context;
    const write = (image: Omit<Image, 'survey'>) =>
      shelf.write({ ...image, survey: declared.survey(this.#db.core) });
    const { workspace } = this.#db;
    this.#stops.push(workspace.losses.add(() => shelf.forget((name) => !workspace.keyspaces.has(name))));
    this.#saver = new Saver(write, this.#all, declared.prefixes, () => this.#prepare());
    if (this.#all.drift.keys === Infinity) await this.#saver.save();
    else this.#saver.wake();
  }

  #wake(): void {
    this.#live.wake();
    this.#saver?.wake();
  }

  #checkNamed(name: string, sql: string): void {
    try {
      this.#all.guard.describe(sql);
    } catch (thrown) {
      if (!(thrown instanceof SynclineError)) throw thrown;
      throw new SynclineError(thrown.code, `the query "${name}": ${thrown.message}`);
    }
  }

  /** Takes the rows of lost keyspaces out of live queries at once, and adds those of new ones when they have loaded. */
  #followKeyspaces(): void {
    const { ending } = this.#db.workspace;
    if (ending) {
      this.#end(ending);
      return;
    }
    this.#live.wake();
    this.#load().catch((error: unknown) => this.#live.fail(error));
  }

  /** Opens these keyspaces, and those that the declaration covers for as long as they are on this device. */
  async #load(named: readonly string[] = []): Promise<void> {
    const [db, { declared }] = [this.#db, this.#context];
    const stored = db.status.keyspaces.filter((name) => declared.covers(db.core, name));
    await Promise.all([
      ...named.map((name) => db.keyspace(name)),
      ...stored.map((name) => db.openStored(name)),
    ]);
    this.#prepare();
    this.#wake();
  }

  /** Throws unless a query may run now. Lets the copies follow the keyspaces that were opened meanwhile. */
  #prepare(): void {
    const { core, workspace } = this.#db;
    const ending = this.#ending ?? workspace.ending ?? this.#context.sqlite.failure;
    if (ending) throw ending;
    if (core.isUpdating) throw wrongQuery("a query can't run inside an update: run it before or after");
    if (workspace.revision === this.#revision) return;
    for (const [name, keyspace] of this.#keyspaces) {
      if (!keyspace || workspace.keyspaces.get(name)?.keyspace === keyspace) continue;
      for (const copy of [this.#all, this.#narrow.get(name)]) copy?.forget(name);
      this.#keyspaces.delete(name);
    }
    this.#revision = workspace.revision;
    for (const [name, { keyspace }] of workspace.keyspaces) {
      if (this.#keyspaces.has(name)) continue;
      const isCovered = this.#context.declared.covers(core, name);
      this.#keyspaces.set(name, isCovered ? keyspace : undefined);
      if (isCovered) for (const copy of [this.#all, this.#narrow.get(name)]) copy?.follow(keyspace);
    }
  }

  /** Returns the copy with the rows of this keyspace, or of all. Its rows may be stale. */
  #current(name?: string): Copy {
    this.#prepare();
    const { declared } = this.#context;
    if (name === undefined) return this.#all;
    if (!declared.covers(this.#db.core, name))
      throw wrongQuery(`the tables don't cover the keyspace "${name}"`);
    if (declared.layout.isOfOneKeyspace) return this.#all;
    const copy = this.#narrow.get(name) ?? this.#newNarrowCopy();
    this.#narrow.delete(name);
    this.#narrow.set(name, copy);
    const keyspace = this.#keyspaces.get(name);
    if (keyspace) copy.follow(keyspace);
    return copy;
  }

  #newNarrowCopy(): Copy {
    const idle = [...this.#narrow].filter(([, copy]) => !this.#live.use(copy));
    for (const [name, copy] of idle.slice(0, 1 - idleKeyspacesMax)) {
      this.#narrow.delete(name);
      copy.close();
    }
    return new Copy(this.#context, this.#context.declared.layout.schemaOfOneKeyspace);
  }

  #end(ending: SynclineError): void {
    if (this.#ending) return;
    this.#ending = ending;
    for (const stop of this.#stops) stop();
    for (const copy of [this.#all, ...this.#narrow.values()]) copy.close();
    this.#saver?.stop();
    this.#context.declared.close();
    this.#live.fail(ending);
  }
}

/**
 * Opens the tables of a declaration, which may also be its JSON text. Opens the keyspaces that it names, so they
 * sync from now on. A prefix covers the keyspaces on this device, also later ones. If the device loses a keyspace,
 * the tables go on without its rows.
 *
 * Rejects with `invalid_argument` for a wrong declaration or named query, and with `network` if SQLite's module
 * can't be loaded. Also rejects like Database.keyspace() for a keyspace that the declaration names in full.
 */
export function openTables(
  db: Database,
  declaration: Declaration | string,
  options: TablesOptions = {},
): Promise<Tables> {
  return Tables.open(db, declaration, options);
}
