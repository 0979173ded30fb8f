// Asks the daemon and syncline/sql the same questions about the same data.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { dateFunctions, steadyFunctions, volatileFunctions } from '../../dist/sql/authorizer.js';
import { openTables } from '../../dist/sql/index.js';
import { startHub } from '../browser/harness/hub.mjs';
import { checkout, scratchFolder } from '../browser/harness/programs.mjs';
import { until } from '../browser/harness/until.mjs';
import { openShop } from '../support/database.mjs';
import { Random } from '../support/random.mjs';
import { applied, declaration as orders, queries, writeAtRandom } from './orders.mjs';

const notes = {
  prefix: 'note/',
  columns: [{ name: 'body', collate: 'unicode' }, 'unused'],
  indexes: ['body'],
  search: ['body'],
  elements: ['body'],
};
const declaration = { ...orders, tables: { ...orders.tables, notes } };

let hub;
before(async () => {
  const file = join(scratchFolder(), 'sales.json');
  writeFileSync(file, JSON.stringify(declaration));
  Object.assign(process.env, {
    SYNCLINE_TABLES: file,
    SYNCLINE_QUERY_TIMEOUT: '60s',
    SYNCLINE_SQL_FOR_USERS: '1',
  });
  hub = await startHub();
});
after(() => hub?.stop());

const connect = (t, user) =>
  openShop(t, { site: { url: `http://${hub.address}`, hub }, user, keyspace: 'shop/a' });

async function send(method, path, body) {
  const headers = { authorization: `Bearer ${hub.token('operator')}` };
  return (await fetch(`http://${hub.address}${path}`, { method, headers, body })).json();
}

function askDaemon(query, parameters = []) {
  const { keyspace, ...source } = typeof query === 'string' ? { sql: query } : query;
  const address = `/v1/query?${new URLSearchParams({ tables: 'sales', ...(keyspace && { keyspace }) })}`;
  return send('POST', address, JSON.stringify({ ...source, parameters }));
}

test("after concurrent writes, live results equal the daemon's answers", async (t) => {
  const random = new Random('native');
  const devices = [await connect(t, 'guest-1'), await connect(t, 'guest-2')];
  const tables = await openTables(devices[0].db, declaration, { timeMax: Infinity });
  const shops = await Promise.all(
    devices.flatMap(({ db }) => [db.keyspace('shop/a'), db.keyspace('shop/b')]),
  );
  const lists = queries.map(() => []);
  queries.forEach(([query, parameters], at) =>
    tables.watch(query, parameters, (changes) => (lists[at] = changes.error ?? applied(lists[at], changes))),
  );
  const hadRows = new Set();
  for (let round = 0; round < 8; ++round) {
    for (let writes = 0; writes < 20; ++writes) writeAtRandom(random, random.pick(shops));
    await Promise.all(devices.map(({ db }) => db.synced()));
    await until(() => shops[0].digest() === shops[2].digest() && shops[1].digest() === shops[3].digest());
    for (const [at, [query, parameters]] of queries.entries()) {
      const { columns, rows } = await askDaemon(query, parameters);
      assert.deepEqual(tables.query(query, parameters), { columns, rows }, `round ${round}, query ${at}`);
      await until(() => lists[at], rows);
      if (rows.length > 0) hadRows.add(at);
    }
  }
  assert.equal(hadRows.size, queries.length);
});

test('a double that is whole stays a double', async (t) => {
  const { db, shop } = await connect(t, 'guest-3');
  const tables = await openTables(db, declaration, { timeMax: Infinity });
  const sql = "SELECT due, typeof(due), due / 2 FROM orders WHERE key = 'order/whole'";
  for (const [due, row] of [
    ['3', [3, 'integer', 1]],
    ['3.0', [3, 'real', 1.5]],
  ]) {
    // A put keeps the spelling of a number whose value stays.
    await send('PUT', '/v1/documents?keyspace=shop/a&key=order/whole', '{}');
    await send('PUT', '/v1/documents?keyspace=shop/a&key=order/whole', `{"due":${due}}`);
    await until(() => shop.doc('order/whole').json(), `{"due":${due}}`);
    assert.deepEqual([tables.query(sql).rows, (await askDaemon(sql)).rows], [[row], [row]]);
  }
});

test('wrong queries get the same errors', async (t) => {
  const { db } = await connect(t, 'guest-4');
  const tables = await openTables(db, declaration, { timeMax: Infinity });
  const cases = [
    ['DELETE FROM orders'],
    ['SELECT 1; SELECT 2'],
    ['SELECT\n titel FROM orders'],
    ['SELECT 1 FROM nothing_here'],
    ['SELECT sql FROM sqlite_master'],
    ['SELECT sqlite_version()'],
    ['SELECT (1'],
    ['PRAGMA table_list'],
    ['SELECT ?, ?', [1]],
    ['SELECT :a', { b: 1 }],
    ['SELECT zeroblob(2000000)'],
  ];
  for (const [sql, parameters] of cases) {
    const { error, detail } = await askDaemon(sql, parameters);
    const message = detail.replace(/; the tables here are.*/, ''); // The HTTP API adds this.
    assert.throws(() => tables.query(sql, parameters), { code: error, message }, sql);
  }
});

test('search, sort, elements and warnings are alike in every script', async (t) => {
  const random = new Random('scripts');
  const { db, shop } = await connect(t, 'guest-5');
  const tables = await openTables(db, declaration, { timeMax: Infinity });
  const words =
    `Αθήνα ΑΘΗΝΑ Łódź lodz Straße 明天在北京开会 北京 ｶﾞｽ ガス น้ำเย็น 서울에서 दिल दाल أَحْمَد мой party🥳 it's "a NOT 8½`.split(
      ' ',
    );
  const sentence = () => random.pick(words) + random.pick([' ', '\n', '，', '']) + random.pick(words);
  const bodies = [
    ...words,
    ...words.map(sentence),
    ...words.map(() => [sentence(), { lodz: sentence() }, 2]),
  ];
  bodies.forEach((body, at) => shop.doc(`note/${at}`).put({ body }));
  tables.query('SELECT 1'); // The next writes change rows that exist.
  shop.doc('note/45').put({ body: ['北京'] });
  shop.erase('note/46');
  await db.synced();
  // Newer versions of SQLite join highlights that touch.
  const search =
    "SELECT key, all_words(?1), replace(highlight(notes_search, 0, '<', '>'), '><', '') FROM notes_search(all_words(?1))";
  for (const [sql, ...parameters] of [
    ...words.map((word) => [`${search} ORDER BY key`, word]),
    ...['', null, 'stra', 'lodz '.repeat(300)].map((typed) => [
      "SELECT count(*) FROM notes_search(all_words(?) || '*')",
      typed,
    ]),
    ['SELECT body, fold(body), fold(unused) FROM notes ORDER BY body'],
    ['SELECT * FROM notes_body ORDER BY value, key, position'],
  ]) {
    const { rows } = await askDaemon(sql, parameters);
    assert.ok(rows.length > 0, sql);
    assert.deepEqual(tables.query(sql, parameters).rows, rows);
  }
  const ofNotes = (warnings) => warnings.filter((text) => text.includes('"notes"'));
  const { declarations } = await send('GET', '/v1/tables');
  assert.match(ofNotes(tables.warnings()).join(), /^the column "unused"/);
  assert.deepEqual(ofNotes(tables.warnings()), ofNotes(declarations.sales.warnings));
});

test('a large row stops no query, and errors name the same cause', async (t) => {
  const { db, shop } = await connect(t, 'guest-6');
  const tables = await openTables(db, declaration, { timeMax: Infinity });
  shop.doc('customer/large').put({ name: ['x'.repeat(1_100_000), 7], level: -1 });
  shop.doc('customer/plain').put({ name: 'x', level: -2 });
  await db.synced();
  const large = 'SELECT name ->> 1 FROM customers WHERE level = -1';
  assert.deepEqual([tables.query(large).rows, (await askDaemon(large)).rows], [[[7]], [[7]]]);
  for (const [sql, cause] of [
    [
      'SELECT count(*) FROM customers, json_each(name) WHERE level < 0;',
      /the key "customer\/plain" of "shop\/a"/,
    ],
    ["SELECT key FROM notes_search('a & b')", /all_words/],
  ]) {
    const { error, detail } = await askDaemon(sql);
    assert.match(detail, cause);
    assert.throws(() => tables.query(sql), { code: error, message: detail });
  }
});

test('the lists of functions are those of the native library', () => {
  const source = readFileSync(join(checkout, 'query/guard.cc'), 'utf8');
  for (const [kind, names] of Object.entries({
    steady: steadyFunctions,
    date: dateFunctions,
    volatile: volatileFunctions,
  })) {
    const [, list] = new RegExp(`${kind}_functions =([^;]+);`).exec(source);
    assert.deepEqual([...names].sort(), list.match(/[^\s"]+/g).sort());
  }
});
