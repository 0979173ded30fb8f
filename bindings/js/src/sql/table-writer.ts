// Writes the rows of one table, and keeps its full-text table current.
import { folded } from './authorizer.js';
import type { Cell, Connection, Statement } from './connection.js';
import type { TableLayout } from './declared.js';
import type { KeyRange } from './ranges.js';

export const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;

/**
 * Returns false if the SQL can't read this table, its search or its elements. There are no views, so SQL names each
 * table that it reads. SQLite's authorizer wouldn't do: it misses some tables of a join.
 */
export function mayRead(sql: string, table: string): boolean {
  // SQL spells a quote in a name in several ways.
  return folded(sql).includes(folded(table).split(/["'`]/)[0] ?? '');
}

/** Returns a condition that holds if a value or its type differs. For SQL alone, 1 and 1.0 are equal. */
function differs(columns: readonly string[], before: string, after: string): string {
  const of = (row: string) => columns.map((name) => `${row}.${name}, typeof(${row}.${name})`).join(', ');
  return `(${of(before)}) IS NOT (${of(after)})`;
}

function putSql({ name, columns }: TableLayout): string {
  const names = columns.map(quoted);
  const insert = `INSERT INTO ${quoted(name)} AS stored VALUES(?, ?${', ?'.repeat(names.length)}) ON CONFLICT DO`;
  if (names.length === 0) return `${insert} NOTHING`;
  const assignments = names.map((column) => `${column} = excluded.${column}`).join(', ');
  return `${insert} UPDATE SET ${assignments} WHERE ${differs(names, 'stored', 'excluded')}`;
}

/** The search keeps no text, so it needs the former one to forget its words. */
function searchTriggers({ name, names, search }: TableLayout): string {
  const [table, index, columns] = [quoted(name), quoted(names[1] ?? ''), search.map(quoted)];
  const of = (row: string) => ['rowid', ...columns].map((column) => `${row}.${column}`).join(', ');
  const add = `INSERT INTO ${index}(rowid, ${columns.join(', ')}) VALUES(${of('new')});`;
  const remove = `INSERT INTO ${index}(${index}, rowid, ${columns.join(', ')}) VALUES('delete', ${of('old')});`;
  const trigger = (event: string) =>
    `CREATE TEMP TRIGGER ${quoted(`search ${event} ${name}`)} AFTER ${event} ON main.${table}`;
  return `
    ${trigger('INSERT')} BEGIN ${add} END;
    ${trigger('DELETE')} BEGIN ${remove} END;
    ${trigger('UPDATE')} WHEN ${differs(columns, 'old', 'new')} BEGIN ${remove} ${add} END;
    SELECT 1 FROM ${index} LIMIT 0;`;
}

export class TableWriter {
  readonly name: string;
  readonly #put: Statement;
  readonly #erase: Statement;
  readonly #eraseKeyspace: Statement;
  readonly #purgeWords: () => void;
  readonly #keys: Statement;
  readonly #prefix: string;
  #writes = 0;

  constructor(connection: Connection, table: TableLayout) {
    this.name = table.name;
    if (table.search.length > 0) connection.execute(searchTriggers(table));
    this.#put = connection.prepare(putSql(table));
    this.#erase = connection.prepare(`DELETE FROM ${quoted(table.name)} WHERE keyspace = ? AND key = ?`);
    this.#eraseKeyspace = connection.prepare(`DELETE FROM ${quoted(table.name)} WHERE keyspace = ?`);
    const index = quoted(table.names[1] ?? '');
    this.#purgeWords = () => {
      if (table.search.length > 0) connection.execute(`INSERT INTO ${index}(${index}) VALUES('optimize')`);
    };
    this.#keys = connection.prepare(
      `SELECT key FROM ${quoted(table.name)} WHERE keyspace = ? AND key >= ? AND key < ?`,
    );
    this.#prefix = table.prefix;
  }

  /** Grows whenever a row has changed. */
  get writes(): number {
    return this.#writes;
  }

  keysIn(keyspace: Cell, { prefix, from, to }: KeyRange): string[] {
    const keys: string[] = [];
    if (!this.#prefix.startsWith(prefix)) return keys;
    const end = to ? { utf8: to } : new Uint8Array(); // A blob sorts behind all texts.
    try {
      [keyspace, { utf8: from }, end].forEach((cell, at) => this.#keys.bind(at, cell));
      while (this.#keys.step()) keys.push(this.#keys.column(0) as string);
      return keys;
    } finally {
      this.#keys.reset();
    }
  }

  /** Erases the row if there are no `cells`. */
  write(keyspace: Cell, key: Cell, cells: readonly Cell[] | undefined): void {
    if (cells ? this.#put.write([keyspace, key, ...cells]) : this.#erase.write([keyspace, key]))
      this.#writes++;
  }

  eraseKeyspace(keyspace: Cell): void {
    if (!this.#eraseKeyspace.write([keyspace])) return;
    this.#writes++;
    this.#purgeWords(); // The search would only mark them as deleted, and a stored image would still have them.
  }
}
