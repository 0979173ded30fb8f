// The declared tables in one database of SQLite, with the rows of some keyspaces.
import type { Keyspace } from '../data/index.js';
import { Connection } from './connection.js';
import type { Declared, Schema } from './declared.js';
import { Feed } from './feed.js';
import { Guard } from './guard.js';
import type { Limits } from './request.js';
import type { Sqlite } from './sqlite.js';
import { mayRead, TableWriter } from './table-writer.js';
import { addUnicodeTo } from './unicode-sql.js';

export interface Context {
  readonly sqlite: Sqlite;
  readonly declared: Declared;
  readonly limits: Limits;
  /** Runs when a copy has become stale. */
  readonly wake: () => void;
}

export class Copy {
  readonly guard: Guard;
  readonly #context: Context;
  readonly #connection: Connection;
  readonly #writers: readonly TableWriter[];
  readonly #feeds = new Map<string, Feed>();

  constructor(context: Context, schema: Schema) {
    const { tables } = context.declared.layout;
    this.#context = context;
    this.#connection = new Connection(context.sqlite);
    try {
      addUnicodeTo(this.#connection);
      this.#connection.execute(schema.tables + schema.indexes.join(''));
      this.#writers = tables.map((table) => new TableWriter(this.#connection, table));
      this.guard = new Guard(this.#connection, tables, context.limits);
    } catch (thrown) {
      this.#connection.close();
      throw thrown;
    }
  }

  /** Adds the rows of a keyspace, unless the copy has them. */
  follow(keyspace: Keyspace): void {
    const { declared, wake } = this.#context;
    if (!this.#feeds.has(keyspace.name)) this.#feeds.set(keyspace.name, new Feed(keyspace, declared, wake));
  }

  /** Removes the rows of a keyspace that was dropped. */
  forget(name: string): void {
    this.#feeds.get(name)?.stop();
    this.#feeds.delete(name);
    const keyspace = { utf8: new TextEncoder().encode(name) };
    this.#connection.transact(() => {
      for (const writer of this.#writers) writer.eraseKeyspace(keyspace);
    });
  }

  /** Writes stale rows until `deadline` on the clock of `performance.now()`. Returns whether none is left. */
  catchUp(deadline = Infinity): boolean {
    for (const [name, feed] of this.#feeds) {
      while (this.#writeSlice(name, feed)) if (performance.now() > deadline) return false;
    }
    return true;
  }

  /** Returns a function whose result grows whenever a table that the SQL may read has changed. */
  writesSeenBy(sql: string): () => number {
    const writers = this.#writers.filter((writer) => mayRead(sql, writer.name));
    return () => writers.reduce((sum, writer) => sum + writer.writes, 0);
  }

  close(): void {
    for (const feed of this.#feeds.values()) feed.stop();
    if (this.#context.sqlite.failure) return;
    this.guard.close();
    this.#connection.close();
  }

  #writeSlice(name: string, feed: Feed): boolean {
    try {
      const slice = feed.take();
      if (!slice) return false;
      this.guard.makeRoomForRow(this.#context.declared.largestRowBytes);
      const keyspace = { utf8: new TextEncoder().encode(name) };
      this.#connection.transact(() => {
        if (slice.isVoid) for (const writer of this.#writers) writer.eraseKeyspace(keyspace);
        for (const { table, key, cells } of slice.rows) this.#writers[table]?.write(keyspace, key, cells);
      });
      return true;
    } catch (thrown) {
      feed.restart(); // The feed has forgotten the keys of the slice.
      throw thrown;
    }
  }
}
