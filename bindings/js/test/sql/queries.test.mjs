import assert from 'node:assert/strict';
import { test } from 'node:test';

import { openInMemory } from '../../dist/core/replica.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { openTables, toObjects } from '../../dist/sql/index.js';
import { loadSqlite } from '../../dist/sql/sqlite.js';
import { openShop } from '../support/database.mjs';
import { newCore } from '../support/module.mjs';

const ORDERS = { keyspaces: 'shop', tables: { orders: { prefix: 'order/', columns: ['n', 'title'] } } };
const ENDLESS = 'WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c)';

async function openOrders(t, options) {
  const { db, shop } = await openShop(t);
  shop.doc('order/1').put({ n: 1, title: 'tea' });
  return { db, shop, tables: await openTables(db, ORDERS, options) };
}

test('values keep their types, as columns and as parameters', async (t) => {
  const { shop, tables } = await openOrders(t);
  const cases = [
    [2n ** 63n - 1n, 'integer'],
    [-5, 'integer'],
    [1.5, 'real'],
    [1e300, 'real'],
    ['\ufeffa\0🍎', 'text'],
    ['', 'text'],
    [Uint8Array.of(0, 255), 'blob'],
    [new Uint8Array(), 'blob'],
    [null, 'null'],
  ];
  for (const [value, type] of cases) {
    shop.map('order/2').set('n', value);
    const { rows } = tables.query("SELECT n, typeof(n), n IS ? FROM orders WHERE key = 'order/2'", [value]);
    assert.deepEqual(rows, [[value, type, 1]]);
  }
  assert.deepEqual(toObjects(tables.query('SELECT :yes AS __proto__', { yes: true })), [
    { ['__proto__']: 1 },
  ]);
});

test('a query sees every earlier write, also inside a watcher', async (t) => {
  const { db, shop } = await openShop(t);
  const sums = [];
  shop.watch('order/1', () => {
    shop.doc('order/2').put({ n: 10 });
    sums.push(tables.query('SELECT sum(n) FROM orders').rows);
  });
  const tables = await openTables(db, ORDERS);
  shop.doc('order/1').put({ n: 1 });
  assert.deepEqual(sums, [[[11]]]);
  assert.throws(() => shop.update(() => tables.query('SELECT 1')), {
    code: 'invalid_argument',
    message: /inside an update/,
  });
});

test('a build has all slices, and the writes between them', async (t) => {
  const { db, shop } = await openShop(t);
  shop.update((tx) => {
    for (let n = 0; n < 5000; ++n) tx.doc(`order/${n}`).put({ n: 1 });
  });
  let erased = 0;
  const timer = setInterval(() => shop.erase(`order/${erased++}`));
  const tables = await openTables(db, ORDERS).finally(() => clearInterval(timer));
  assert.deepEqual(tables.query('SELECT sum(n) FROM orders').rows, [[5000 - erased]]);
});

test('the tables follow a keyspace whose data is replaced', async (t) => {
  const { db, shop, tables } = await openOrders(t);
  const replica = openInMemory(await newCore());
  new Keyspace(replica, 'shop').doc('order/2').put({ n: 2 });
  Keyspace.prototype.rebind.call(shop, replica);
  assert.deepEqual(tables.query('SELECT key FROM orders').rows, [['order/2']]);
  await db.close();
  assert.throws(() => tables.query('SELECT 1'), { code: 'closed' });
});

test('a prefix covers later keyspaces, and `keyspace` hides all others', async (t) => {
  const { db, shop } = await openShop(t, { keyspace: 'other' });
  const tables = await openTables(db, {
    ...ORDERS,
    keyspaces: 'shop/*',
    queries: { all: 'SELECT keyspace FROM orders ORDER BY 1' },
  });
  shop.doc('order/1').put({});
  assert.deepEqual(tables.query({ name: 'all', keyspace: 'shop/a' }).rows, []);
  for (const name of ['shop/a', 'shop/b']) (await db.keyspace(name)).doc('order/1').put({});
  assert.deepEqual(tables.query({ name: 'all' }).rows, [['shop/a'], ['shop/b']]);
  // More keyspaces than may keep their own tables.
  for (let n = 0; n < 70; ++n)
    assert.deepEqual(tables.query({ name: 'all', keyspace: `shop/${n}` }).rows, []);
  assert.deepEqual(tables.query({ name: 'all', keyspace: 'shop/a' }).rows, [['shop/a']]);
  assert.throws(() => tables.query({ name: 'all', keyspace: 'other' }), {
    message: /don't cover the keyspace "other"/,
  });
});

test('names need no care, and a table may be as wide as allowed', async (t) => {
  const { db, shop } = await openShop(t);
  const columns = ['select', 'a "b"', ...Array.from({ length: 254 }, (_, at) => `c${at}`)];
  const odd = { columns, search: ['a "b"'] };
  const tables = await openTables(db, {
    keyspaces: 'shop',
    tables: { 'it"s': odd, excluded: { columns: ['select'] }, bare: { columns: [] } },
  });
  for (const word of ['tea', 'jam']) {
    shop.doc('k').put({ select: word, 'a "b"': word });
    const sql = 'SELECT s.key, e."select" FROM [it"s_search](?) s, excluded e, bare';
    assert.deepEqual(tables.query(sql, [word]).rows, [['k', word]]);
  }
});

test('a wrong declaration is refused', async (t) => {
  const { db } = await openShop(t);
  const refuses = (declaration, message, options) =>
    assert.rejects(openTables(db, declaration, options), { code: 'invalid_argument', message });
  await refuses('{"keyspaces": "shop",\n "tabels": {}}', /^line 2, column \d+: .*tabels/);
  await refuses({ ...ORDERS, tables: { orders: { columns: ['key'] } } }, /^(?!line).*key/);
  await refuses(
    { ...ORDERS, queries: { late: 'SELECT due FROM orders' } },
    /^the query "late": .*no such column: due/,
  );
  await refuses(undefined, /expected/);
  await refuses(ORDERS, /rowMax/, { rowMax: 1 });
  await refuses(ORDERS, /timeMax/, { timeMax: NaN });
});

test('a query can only read the declared tables', async (t) => {
  const { tables } = await openOrders(t);
  const refused = [
    'DELETE FROM orders',
    'DROP TABLE orders',
    "INSERT INTO orders(key) VALUES('x') RETURNING key",
    'BEGIN',
    'VACUUM',
    'PRAGMA table_list',
    "ATTACH ':memory:' AS other",
    'EXPLAIN SELECT 1',
    'SELECT 1; DELETE FROM orders',
    '',
    '-- none',
    'SELECT * FROM sqlite_schema',
    'SELECT count(*) FROM sqlite_master',
    'SELECT * FROM pragma_table_list',
    'SELECT count(*) FROM dbstat',
    'SELECT * FROM sqlite_dbpage',
    "SELECT * FROM bytecode('SELECT 1')",
    'SELECT sqlite_version()',
    'SELECT "titel" FROM orders',
    'SELECT 1\0',
  ];
  for (const sql of refused) assert.throws(() => tables.query(sql), { code: 'invalid_argument' }, sql);
  assert.deepEqual(tables.query('SELECT key FROM orders; -- still there').rows, [['order/1']]);
});

test('an error says what is wrong, and where', async (t) => {
  const { tables } = await openOrders(t);
  const cases = [
    ["SELECT '🍎',\n '🍐', titel FROM orders", [], 'line 2, column 7: no such column: titel'],
    ['SELECT 1 FROM order_s', [], 'line 1, column 15: no such table: order_s'],
    ["SELECT 'ä'; SELECT 2", [], 'line 1, column 13: a query must be one SELECT statement'],
    ['SELECT ?, ?', [1], 'the parameter ?2 has no value'],
    ['SELECT ?', [1, 2], 'the query takes 1 values by their position, but got 2'],
    ['SELECT :a', { b: 1 }, 'the query has no parameter :b'],
    ['SELECT ?', [undefined], /but got undefined/],
    ['SELECT ?', [2n ** 63n], /64 bits/],
    ['SELECT ?', ['\ud83c'], /surrogate/],
    ['SELECT ?', 'tea', /an array or an object/],
    [{ name: 'toString' }, [], 'the declaration has no query "toString"'],
    [null, [], /SQL, or an object/],
  ];
  for (const [query, parameters, message] of cases)
    assert.throws(() => tables.query(query, parameters), { code: 'invalid_argument', message });
});

test('each limit ends a query, and the next one works', async (t) => {
  const limits = {
    timeMax: Infinity,
    rowsMax: 10,
    resultBytesMax: 5000,
    valueBytesMax: 4000,
    temporaryBytesMax: 1 << 20,
  };
  const { db, shop, tables } = await openOrders(t, limits);
  shop.doc('order/2').put({ title: 'x'.repeat(9000) });
  const cases = [
    [`${ENDLESS} SELECT i FROM c`, /10 rows/],
    ['SELECT zeroblob(3000), zeroblob(3000)', /5000 bytes/],
    ['SELECT title FROM orders', /a value exceeds/],
    [`${ENDLESS} SELECT i FROM c ORDER BY -i`, /sorting/],
    [`SELECT '${'ä'.repeat(40_000)}'`, /the SQL exceeds/],
  ];
  for (const [sql, message] of cases) {
    assert.throws(() => tables.query(sql), { code: 'too_large', message });
    assert.deepEqual(tables.query('SELECT count(*) FROM orders').rows, [[2]]);
  }
  const hasty = await openTables(db, ORDERS, { timeMax: 20 });
  assert.throws(() => hasty.query(`${ENDLESS} SELECT count(*) FROM c`), { code: 'timeout' });
});

const nested = (before, inner, after, depth) => before.repeat(depth) + inner + after.repeat(depth);

/** Returns SQL in which each of `count` subqueries reads the one before it. */
function chain(count, from = (name) => name) {
  const links = Array.from(
    { length: count },
    (_, at) => `,c${at + 1} AS(SELECT 1 FROM ${from(`c${at}`)} LIMIT 1)`,
  );
  return `WITH c0 AS(SELECT 1)${links.join('')} SELECT * FROM c${count}`;
}

test("SQL that is too deep for SQLite's stack is refused", async (t) => {
  const { tables } = await openOrders(t, { timeMax: Infinity, sqlBytesMax: Infinity });
  for (const sql of [
    nested("SELECT ')' FROM (", 'SELECT 1', ')', 2000),
    `SELECT ${nested('abs(', '1', ')', 101)}`,
    chain(2000),
    chain(400, (name) => nested('c0,(', name, ')', 90)),
  ])
    assert.throws(() => tables.query(sql), { code: 'too_large' });
  assert.deepEqual(tables.query(chain(498)).rows, [[1]]);
  assert.deepEqual(tables.query(`SELECT ${'1+'.repeat(990)}1 -- ${'('.repeat(200)}`).rows, [[991]]);
});

test('if SQLite stops, its tables end, and new ones work', async (t) => {
  const { db, tables } = await openOrders(t);
  const ended = new Promise((resolve) =>
    tables.watch('SELECT 1', [], ({ error }) => error && resolve(error.code)),
  );
  (await loadSqlite()).fail(new WebAssembly.RuntimeError('unreachable'));
  assert.throws(() => tables.query('SELECT 1'), { code: 'crashed' });
  assert.equal(await ended, 'crashed');
  assert.deepEqual((await openTables(db, ORDERS)).query('SELECT title FROM orders').rows, [['tea']]);
});

test('explain() and describe() need no values', async (t) => {
  const { tables } = await openOrders(t);
  const sql = 'SELECT title AS name FROM orders WHERE key = :key AND n > ?';
  assert.match(tables.explain(sql), /^SEARCH orders USING INDEX orders_by_key/);
  assert.deepEqual(tables.describe(sql), { parameters: ['key', ''], columns: ['name'] });
});
