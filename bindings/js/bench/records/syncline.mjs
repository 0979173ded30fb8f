// The page of Syncline: a table of all fields with an index and a search, and a list of 50 rows in React.
import { createElement } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';

import { open } from '../../dist/index.js';
import { useEntries, useKeys, useQuery, useValue } from '../../dist/react/index.js';
import { openTables } from '../../dist/sql/index.js';

let data, tables, plan, root;
let written = 0;

const item = (key, record) => createElement('li', { key }, record[plan.search]);
const Row = ({ id }) => item(id, useValue(data, id));
const lists = {
  useQuery: () =>
    useQuery(tables, 'SELECT * FROM records ORDER BY key LIMIT 50').rows.map((row) => item(row.key, row)),
  useKeys: () =>
    useKeys(data, 'record/')
      .slice(0, 50)
      .map((key) => createElement(Row, { key, id: key })),
  useEntries: () =>
    useEntries(data, 'record/')
      .slice(0, 50)
      .map((entry) => item(...entry)),
};

window.bench = {
  async start(given) {
    const { name, columns, filter, value, order, search, opensTablesFirst } = (plan = given);
    const token = async () => (await fetch('/token?user=ada')).text();
    const db = await open(name, { user: 'ada', hub: '/', token });
    data = await db.keyspace(name);
    const loaded = data.loaded({ timeout: 600_000 });
    if (!opensTablesFirst) await loaded;
    const records = { prefix: 'record/', columns, indexes: [[filter, order]], search: [search] };
    tables = await openTables(db, { keyspaces: name, tables: { records } });
    await loaded;
    const sql = `SELECT "${order}" FROM records WHERE "${filter}" = ? ORDER BY 1 LIMIT 50`;
    return tables.query(sql, [value]).rows.flat();
  },
  show(hook) {
    root ??= createRoot(document.body.appendChild(document.createElement('ul')));
    flushSync(() => root.render(createElement(lists[hook])));
  },
  /** Inserts a new first row, or edits the one that was inserted last. */
  async write(kind, count) {
    for (let step = 0; step < count; ++step) {
      if (kind === 'insert') ++written;
      const text = `${kind} ${written} ${step}`;
      const record = data.doc(`record/-${999_999 - written}`);
      await record[record.exists() ? 'merge' : 'put']({ [plan.search]: text }).saved();
      while (document.querySelector('li').textContent !== text) await new Promise(requestAnimationFrame);
    }
  },
};
