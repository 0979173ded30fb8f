// A page with the package and its tables. It counts the rows that are written to SQLite.
import * as syncline from '../../../dist/index.js';
import { openTables } from '../../../dist/sql/index.js';
import { TableWriter } from '../../../dist/sql/table-writer.js';

const { write } = TableWriter.prototype;
let written = 0;
TableWriter.prototype.write = function (...row) {
  ++written;
  write.apply(this, row);
};

Object.assign(window, { syncline, openTables });

/** Starts like an app: keeps the keyspaces of all cards in `shown`, by a live query. */
window.showCards = async () => {
  const cards = { prefix: 'card/', columns: ['title'] };
  const tables = await openTables(window.db, { keyspaces: 'team/*', tables: { cards } });
  tables.watch('SELECT DISTINCT keyspace FROM cards ORDER BY 1', [], ({ result, error }) => {
    window.shown = error?.message ?? result.rows.flat();
  });
};

/** Opens the tables anew. Returns how many rows that wrote, what SQL shows, and what the keyspaces have. */
window.reopen = async (columns = ['title', 'tags']) => {
  const { db } = window;
  window.tables?.close();
  written = 0;
  const notes = { prefix: 'note/', columns, indexes: ['title'], search: ['title'], elements: ['tags'] };
  const tables = (window.tables = await openTables(db, { keyspaces: `${db.user}*`, tables: { notes } }));
  const expected = [];
  for (const name of [...db.status.keyspaces].sort()) {
    const keyspace = await db.keyspace(name);
    for (const key of keyspace.keys('note/')) expected.push({ key, ...keyspace.get(key) });
  }
  const ask = (sql) => tables.query(`${sql} ORDER BY keyspace, key`).rows.flat();
  return {
    written,
    shown: JSON.stringify([
      ask('SELECT key, title FROM notes'),
      ask("SELECT key FROM notes_search WHERE notes_search MATCH 'edited'"),
      ask('SELECT value FROM notes_tags'),
    ]),
    expected: JSON.stringify([
      expected.flatMap(({ key, title }) => [key, title]),
      expected.filter(({ title }) => title === 'edited').map(({ key }) => key),
      expected.flatMap(({ tags }) => tags ?? []),
    ]),
  };
};
