// Finds the row that makes a query fail, by the same steps as query/failing_row.cc.
import { folded } from './authorizer.js';
import { type Connection, SqliteError } from './connection.js';
import { mayRead, quoted } from './table-writer.js';
import type { SqlValue } from './types.js';

/** Returns no values if the query's time or another limit ends the statement. */
function firstRow(connection: Connection, sql: string): SqlValue[] {
  let statement;
  try {
    const row = (statement = connection.prepare(sql));
    return row.step() ? row.shape().columns.map((_, at) => row.column(at)) : [];
  } catch (thrown) {
    if (thrown instanceof SqliteError) return [];
    throw thrown;
  } finally {
    connection.release(statement);
  }
}

/**
 * Returns words that name the row, to follow the error, or ''. `fails` runs SQL with the parameters of the failed
 * query, and returns whether it fails with the same error.
 */
export function nameFailingRows(
  connection: Connection,
  tables: readonly string[],
  sql: string,
  fails: (sql: string) => boolean,
): string {
  const rowid = folded(sql).includes('rowid') ? ', rowid AS rowid' : '';
  const rows = new Set<string>();
  // The clauses of the tables whose row is known.
  let narrowed = '';
  for (const name of tables.filter((table) => mayRead(sql, table)).map(quoted)) {
    const range = (first: number, last: number) =>
      `${name} AS NOT MATERIALIZED (SELECT *${rowid} FROM main.${name} WHERE rowid BETWEEN ${first} AND ${last})`;
    const failsWith = (first: number, last: number) =>
      fails(`WITH ${narrowed}${range(first, last)} SELECT * FROM (${sql.replace(/;$/, '')}\n)`);
    if (failsWith(1, 0)) continue;
    let first = 1;
    for (let last = Number(firstRow(connection, `SELECT max(rowid) FROM ${name}`)[0] ?? 0); first < last;) {
      const middle = Math.floor((first + last) / 2);
      if (failsWith(first, middle)) last = middle;
      else first = middle + 1;
    }
    if (!failsWith(first, first)) continue;
    const [key, keyspace] = firstRow(connection, `SELECT key, keyspace FROM ${name} WHERE rowid = ${first}`);
    if (key === undefined) continue;
    narrowed += `${range(first, first)}, `;
    rows.add(`the key ${JSON.stringify(key)} of ${JSON.stringify(keyspace)}`);
  }
  return rows.size === 0 ? '' : `, at ${[...rows].join(' with ')}`;
}
