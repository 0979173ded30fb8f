// What an app needs around its data: options, lists of keyspaces, the first login, and foreign objects.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';

import { keepAnonymousWork } from '../../dist/login/node.js';
import { counter, erase, open, text } from '../../dist/node/index.js';
import { openTables } from '../../dist/sql/index.js';
import { startHub } from '../browser/harness/hub.mjs';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { openShop } from '../support/database.mjs';

async function hubWith(t, policy) {
  const hub = await startHub({ policy });
  t.after(hub.stop);
  return { hub, url: `http://${hub.address}` };
}

const declaration = { keyspaces: 'shop', tables: { orders: { columns: ['status'] } } };

test('open() and erase() refuse an unknown option, and a switch that is no boolean', async () => {
  const advice = { tokn: 'write `token`', users: 'write `user`', wasmURL: 'write `wasmUrl`', userId: 'only' };
  for (const [given, words] of Object.entries(advice))
    await assert.rejects(open('shop', { storage: 'memory', [given]: 'x' }), new RegExp(`${given}.*${words}`));
  await assert.rejects(open('shop', { storage: 'memory', recover: 'false' }), /true or false/);
  await assert.rejects(erase('shop', { usre: 'ada' }), /write `user`/);
});

test('each call refuses an option that it would ignore', async (t) => {
  const { db, shop } = await openShop(t);
  const calls = [
    (options) => shop.counter('n', options),
    (options) => shop.register('r', options),
    (options) => shop.watch('', () => undefined, options),
    (options) => shop.doc('d').put(1).synced(options),
    (options) => shop.loaded(options),
    (options) => shop.catchUp(options),
    (options) => shop.confirm(options),
    (options) => db.synced(options),
    (options) => db.uploaded(options),
    (options) => db.startOver('shop', options),
    (options) => db.setAside.restore(1, options),
    (options) => db.grants.invite('shop', 'viewer', options),
    (options) => db.logout(options),
    (options) => db.close(options),
  ];
  for (const call of calls) await assert.rejects(async () => call({ timeoutMs: 1 }), /no option `timeoutMs`/);
});

test("no object with private fields looks plain, so Vue's reactive() wraps none", async (t) => {
  const { db, shop } = await openShop(t);
  const kinds =
    'doc text list counter boundedCounter map objectMap set register multiRegister flag uniques histogram';
  const objects = [
    db,
    shop,
    shop.presence,
    shop.text('t').history(),
    text(),
    counter(),
    await openTables(db, declaration),
  ];
  objects.push(
    shop.update((tx) => objects.push(tx, tx.erase('k'))),
    ...kinds.split(' ').map((kind) => shop[kind]('k')),
  );
  const plain = objects.filter((each) => Object.prototype.toString.call(each) === '[object Object]');
  assert.deepEqual(plain, []);
});

test('bytes and promises of another realm count as such', async (t) => {
  const { db, shop } = await openShop(t);
  const [foreign, own] = [runInNewContext('new Uint8Array([1, 2])'), new Uint8Array([1, 2])];
  shop.register('icon').set(foreign);
  shop.list('icons').push(foreign);
  assert.deepEqual([shop.get('icon'), shop.get('icons')], [own, [own]]);
  assert.deepEqual((await openTables(db, declaration)).query('SELECT ?', [foreign]).rows, [[own]]);
  assert.throws(() => shop.update(runInNewContext('async () => {}')), /can't be async/);
});

test('a database with a long path is locked without a temporary folder', async (t) => {
  const directory = join(scratchFolder(), 'long'.repeat(30));
  const { TMPDIR = '' } = process.env;
  t.after(() => (process.env.TMPDIR = TMPDIR));
  process.env.TMPDIR = join(directory, 'absent');
  const db = await open('shop', { directory });
  await assert.rejects(open('shop', { directory }), { code: 'locked' });
  await db.close();
  await (await open('shop', { directory })).close();
});

test('a keyspace closes only when no tables cover it', async (t) => {
  const { db, shop } = await openShop(t);
  const tables = await openTables(db, declaration);
  await assert.rejects(db.closeKeyspace('shop'), /close them first/);
  tables.close();
  shop.counter('n').add(1);
  await db.closeKeyspace('shop');
  assert.throws(() => shop.get('n'), { code: 'closed' });
  assert.equal((await db.keyspace('shop')).get('n'), 1);
  await assert.rejects(db.keyspacesAtHub(), { code: 'no_peer' });
});

test('the hub lists what a user may read, and names its quota of keyspaces', async (t) => {
  const site = await hubWith(t, 'user:ada * write\nuser:guest list/1000 read');
  const names = Array.from({ length: 1_100 }, (_, at) => `list/${1_000 + at}`);
  const { db } = await openShop(t, { site, user: 'ada', keyspace: names[0] });
  const all = await Promise.all(names.map((name) => db.keyspace(name)));
  const outcomes = await Promise.allSettled(all.map((keyspace) => keyspace.loaded()));
  const beyond = all[outcomes.findIndex(({ reason }) => reason?.code === 'limit')];
  await assert.rejects(beyond.counter('n').add(1).synced(), /limit for new keyspaces/);

  assert.deepEqual(db.keyspaces('list/20'), names.slice(1_000));
  assert.deepEqual(
    await db.keyspacesAtHub('list/'),
    names.filter((_, at) => !outcomes[at].reason),
  );
  const { db: guest } = await openShop(t, { site });
  assert.deepEqual([guest.keyspaces(), await guest.keyspacesAtHub()], [['shop'], ['list/1000']]);
  site.hub.token = () => 'wrong';
  await assert.rejects(guest.keyspacesAtHub(), { code: 'denied' });
});

test("anonymous work merges with the user's data at the hub, and its seed exists once", async (t) => {
  const site = await hubWith(t);
  const work = (shop, word) => {
    shop.seed((tx) => tx.doc('card').put({ note: text('tea'), likes: counter(1) }));
    shop
      .doc('card')
      .at('/note')
      .text()
      .insert(word === 'hot ' ? 0 : 3, word);
    return shop.doc('card').at('/likes').counter().add(1);
  };
  await work((await openShop(t, { site, user: 'ada' })).shop, 'hot ').synced();
  const directory = scratchFolder();
  const options = { directory, user: 'ada', hub: site.url, token: site.hub.token('ada') };
  const anonymous = await open('shop', { directory });
  work(await anonymous.keyspace('shop'), '!');
  await assert.rejects(keepAnonymousWork('shop', options), { code: 'locked' });
  await anonymous.close();

  assert.equal(await keepAnonymousWork('shop', options), 'moved');
  assert.equal(await keepAnonymousWork('shop', options), 'nothing');
  const db = await open('shop', options);
  await db.synced().finally(() => db.close());
  assert.deepEqual(await site.hub.value('shop', 'card'), { note: 'hot tea!', likes: 3 });

  const later = await open('shop', { directory });
  assert.deepEqual(later.keyspaces(), []);
  await later.close();
  assert.equal(await keepAnonymousWork('shop', options), 'user_has_data');
});
