// The state of delivery and the ways out of refused work, with the real daemon.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';

import { open } from '../../dist/node/index.js';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';

const POLICY = 'user:ada * write\nuser:bob * write\nuser:guest menu read';
let site;
before(async () => (site = await startSite({ policy: POLICY })));
after(() => site?.stop());

async function connect(t, user, name, options = {}) {
  const token = () => site.hub.token(user);
  const db = await open('shop', { user, token, hub: site.url, directory: scratchFolder(), ...options });
  t.after(() => db.close());
  return [db, await db.keyspace(name)];
}

const brief = ({ delivery }) => [delivery.state, delivery.waiting, delivery.cause];
const lastCopies = async (db) => (await db.lastCopies()).map(({ keyspace, cause }) => `${keyspace} ${cause}`);
const setAside = (db) => db.setAside.list().map(({ keyspace, cause, values }) => [keyspace, cause, values]);

test('synced() ends with its timeout or its signal, and the change is still sent', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'late', { online: false });
  const change = shop.counter('n').add(1);
  for (const waiter of [change, shop.update((tx) => tx.counter('n').add(1)), db]) {
    await assert.rejects(waiter.synced({ timeout: 1 }), { code: 'timeout' });
    await assert.rejects(waiter.synced({ signal: AbortSignal.abort() }), { name: 'AbortError' });
  }
  db.setOnline(true);
  await change.synced({ timeout: 60_000 });
});

test('loaded() waits for the first sync, which still counts after a restart offline', async (t) => {
  const [, written] = await connect(t, 'bob', 'first');
  await written.counter('n').add(1).synced();
  const options = { directory: scratchFolder(), online: false };
  const [db, shop] = await connect(t, 'ada', 'first', options);
  await assert.rejects(shop.loaded({ timeout: 0 }), { code: 'timeout' });
  await assert.rejects(shop.loaded({ signal: AbortSignal.timeout(1) }), { name: 'TimeoutError' });
  await assert.rejects(shop.catchUp({ timeout: 0 }), { code: 'timeout', message: /no hub is connected/ });
  db.setOnline(true);
  await shop.loaded();
  assert.deepEqual([shop.get('n'), shop.delivery.access, shop.delivery.state], [1, 'write', 'synced']);
  assert.equal(db.status.deliveries[0], shop.delivery);
  shop.counter('n').add(1);
  assert.deepEqual(brief(shop), ['sending', 1, null]);
  await (await db.keyspace('empty')).loaded();
  await db.close();
  const [, again] = await connect(t, 'ada', 'first', options);
  await again.loaded({ timeout: 0 });
});

test('no watcher finds a keyspace loaded and empty while it starts over', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'again');
  await shop.counter('n').add(1).synced();
  await shop.loaded();
  const seen = new Set();
  const note = () => seen.add(`${shop.delivery.loaded} ${shop.has('n')}`);
  shop.watch('', note);
  const stop = db.watchStatus(note);
  await db.startOver('again');
  await shop.loaded();
  await setImmediate();
  stop();
  assert.deepEqual(
    ['false false', 'true false', 'true true'].filter((each) => seen.has(each)),
    ['false false', 'true true'],
  );
});

test('a form writes again what startOver() has taken back, and no more', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'forms');
  shop.doc('k').put({ title: 'Old', tags: [] });
  const form = shop.doc('k').form();
  form.save({ title: 'Old', tags: ['a'] });
  await db.synced();
  db.setOnline(false);
  form.save({ title: 'New', tags: ['a', 'b'] });
  await db.startOver('forms');
  db.setOnline(true);
  await shop.loaded();
  assert.deepEqual(form.base, { title: 'Old', tags: ['a'] });
  assert.ok(form.save({ title: 'New', tags: ['a', 'b', 'c'] }));
  assert.deepEqual(shop.get('k'), { title: 'New', tags: ['a', 'b', 'c'] });
});

test('loaded() rejects if the first sync cannot come', async (t) => {
  for (const user of ['guest', 'stranger']) {
    const [, secret] = await connect(t, user, 'secret');
    await assert.rejects(secret.loaded(), { code: 'denied' });
    assert.deepEqual(brief(secret), ['unavailable', 0, 'no_access']);
    await assert.rejects(secret.counter('n').add(1).synced(), { code: 'denied' });
  }
  const [, local] = await connect(t, 'ada', 'local', { hub: undefined });
  await assert.rejects(local.loaded(), { code: 'no_peer' });
});

test("the hub's doctor names a user without access whose work waits, and a new policy delivers it", async (t) => {
  const [db, shop] = await connect(t, 'newcomer', 'waiting');
  const change = shop.counter('n').add(1);
  await until(() => db.status.connection, 'forbidden');
  const seen = new Set(['forbidden']);
  db.watchStatus(({ connection }) => seen.add(connection));
  await until(() => /info: .*refuses changes of user:newcomer/.test(site.hub.command('doctor')));
  assert.deepEqual([...seen], ['forbidden']);
  site.hub.setPolicy(`${POLICY}\nuser:newcomer * write`);
  site.hub.command('reload');
  await until(() => (db.setOnline(true), db.status.connection), 'connected');
  await change.synced();
});

test('startOver() sets refused work aside, where it stays until it is dismissed', async (t) => {
  const [, written] = await connect(t, 'bob', 'menu');
  await written.register('tea').set(2).synced();
  const directory = scratchFolder();
  const [db, menu] = await connect(t, 'guest', 'menu', { directory, online: false });
  const change = menu.register('tea').set(0);
  db.setOnline(true);
  await until(() => brief(menu), ['refused', 1, 'read_only']);
  await db.startOver('menu');
  await menu.loaded();
  assert.equal(menu.get('tea'), 2);
  await assert.rejects(change.synced(), { code: 'denied' });
  await db.synced();
  await db.close();

  const [again] = await connect(t, 'guest', 'menu', { directory });
  assert.deepEqual(setAside(again), [['menu', 'read_only', { tea: 0 }]]);
  await assert.rejects(again.logout(), { code: 'unsynced' });
  for (const id of [7, -1, '1'])
    await assert.rejects(again.setAside.dismiss(id), { code: 'invalid_argument' });
  await again.setAside.dismiss(again.setAside.list()[0].id);
  assert.equal(await again.logout(), true);
});

test('drop() works offline, ends the waits, and leaves the data at the hub', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'left');
  await shop.counter('old').add(1).synced();
  db.setOnline(false);
  const waiting = assert.rejects(shop.counter('new').add(2).synced(), { code: 'denied' });
  await db.drop('left');
  await waiting;
  assert.deepEqual([db.status.keyspaces, setAside(db)], [[], [['left', null, { new: 2 }]]]);
  assert.throws(() => shop.get('old'), { code: 'closed' });
  await assert.rejects(db.startOver('left'), { code: 'invalid_argument' });
  db.setOnline(true);
  const again = await db.keyspace('left');
  await again.loaded();
  assert.deepEqual(again.keys(), ['old']);
});

test('a database without a hub stays small, and delivers when it gets one', async (t) => {
  const directory = scratchFolder();
  const [db, shop] = await connect(t, 'ada', 'late', { directory, hub: undefined });
  shop.seed((tx) => tx.counter('saves').add(1_000));
  for (let save = 0; save < 300; ++save) {
    shop.register('picture').set(randomBytes(50_000));
    const change = shop.counter('saves').add(1);
    if (save % 10 === 0) await change.saved();
  }
  await db.close();
  const sizes = readdirSync(directory, { recursive: true }).map(
    (name) => statSync(join(directory, name)).size,
  );
  assert.ok(Math.max(...sizes) < 8e6, String(sizes));
  const [again] = await connect(t, 'ada', 'late', { directory });
  await again.synced();
  assert.equal(await site.hub.value('late', 'saves'), 1_300);
});

test('work that a hub has lost and cannot take again is unsynced', async (t) => {
  const [other, written] = await connect(t, 'bob', 'lost');
  await written.counter('n').add(1).synced();
  await other.close();
  const [db, shop] = await connect(t, 'ada', 'lost');
  await shop.loaded();
  const change = shop.counter('n').add(10);
  await change.synced();
  await site.hub.wipe();
  await until(() => brief(shop), ['refused', 1, 'hub_lost_data']);
  assert.deepEqual([db.status.refused, db.status.unsynced], [['lost'], 1]);
  await Promise.all([db, change].map((each) => assert.rejects(each.synced(), /adopt/)));
  await assert.rejects(db.logout(), { code: 'unsynced' });
});

test('a reader keeps the last copy of what a hub has lost, unless its user confirms', async (t) => {
  const [other, written] = await connect(t, 'bob', 'last');
  await written.counter('n').add(1).synced();
  await other.close();
  const [db, shop] = await connect(t, 'ada', 'last');
  await shop.loaded();
  db.setOnline(false);
  await site.hub.wipe();
  db.setOnline(true);
  await db.catchUp({ timeout: 30_000 });
  assert.deepEqual([db.status.summary.safe, (await db.lastCopies()).length], [false, 1]);
  await assert.rejects(db.logout(), { code: 'unsynced' });
  await until(() => brief(shop), ['unavailable', 0, 'hub_lost_data']);
  assert.deepEqual(await lastCopies(db), ['last refused']);
  await assert.rejects(db.logout(), { code: 'unsynced', message: /adopt/ });
  assert.equal(await db.logout({ confirm: ({ unsynced }) => unsynced === 1 }), true);
});

test('a file that the hub has lost with its record is there again before logout() agrees', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'photos');
  const photo = await shop.attach(new Uint8Array(randomBytes(50_000)), 'image/jpeg');
  await shop.register('photo').set(photo).synced();
  await db.uploaded();
  db.setOnline(false);
  await site.hub.wipe();
  db.setOnline(true);
  await db.catchUp({ timeout: 30_000 });
  await db.synced();
  await db.uploaded();
  assert.equal(await db.logout(), true);
  const [, read] = await connect(t, 'bob', 'photos');
  await read.file(photo).fetch({ timeout: 30_000 });
  assert.equal(read.file(photo).status().state, 'here');
});

test('a file whose loss the hub has not noticed is there again before logout() agrees', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'scans');
  const scan = await shop.attach(new Uint8Array(randomBytes(5_000)), 'image/jpeg');
  await shop.register('scan').set(scan).synced();
  await db.uploaded();
  site.hub.loseFiles();
  assert.equal(await db.logout(), true);
  const [, read] = await connect(t, 'bob', 'scans');
  await read.file(scan).fetch({ timeout: 30_000 });
  assert.equal(read.file(scan).status().state, 'here');
});

test('logout() asks a hub that has only just connected what it has', async (t) => {
  const [other, written] = await connect(t, 'bob', 'early');
  await written.register('r').set(1).synced();
  await other.close();
  const [db, shop] = await connect(t, 'ada', 'early');
  await shop.loaded();
  db.setOnline(false);
  await site.hub.wipe();
  db.setOnline(true);
  await new Promise((resolve) => db.watchStatus(({ connection }) => connection === 'connected' && resolve()));
  await assert.rejects(db.logout(), { code: 'unsynced' });
});

test('logout() waits for the first attempt to connect', async (t) => {
  const [other, written] = await connect(t, 'bob', 'exit');
  await written.register('r').set(1).synced();
  await other.close();
  const options = { directory: scratchFolder() };
  const [before, shop] = await connect(t, 'ada', 'exit', options);
  await shop.loaded();
  await before.close();
  await site.hub.wipe();
  const [db] = await connect(t, 'ada', 'exit', options);
  await assert.rejects(db.logout(), { code: 'unsynced' });
});

test('a reader keeps the last copy of a file after a restore without files, unless it was erased', async (t) => {
  const [writer, written] = await connect(t, 'ada', 'menu');
  const photo = await written.attach(new Uint8Array(randomBytes(5_000)), 'image/jpeg');
  await written.register('photo').set(photo).synced();
  await writer.uploaded();
  assert.equal(await writer.logout(), true);
  const [[first, shown], [second, cached]] = await Promise.all([1, 2].map(() => connect(t, 'guest', 'menu')));
  for (const menu of [shown, cached]) await menu.loaded().then(() => menu.file(photo).fetch());
  assert.deepEqual(await lastCopies(first), []);
  const backup = join(scratchFolder(), 'backup.db');
  site.hub.command('backup', backup, '--without-files');
  await site.hub.wipe({ backup });
  for (const db of [first, second]) await db.catchUp({ timeout: 30_000 });
  await assert.rejects(first.logout(), { code: 'unsynced' });
  assert.deepEqual(await lastCopies(first), [' files']);

  const [, edited] = await connect(t, 'ada', 'menu');
  await edited.loaded();
  await edited.erase('photo').synced();
  assert.equal(await second.logout(), true);
  await site.hub.wipe();
});

test('lastCopies() names what would be lost with the device', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'copies', { online: false });
  shop.counter('n').add(1);
  assert.deepEqual(await lastCopies(db), ['copies unsent']);
  db.setOnline(true);
  await until(() => brief(shop), ['synced', 0, null]);
  assert.deepEqual(await lastCopies(db), []);
  db.setOnline(false);
  await until(() => lastCopies(db), ['copies unconfirmed']);
  shop.counter('n').add(1);
  await db.startOver('copies', { force: true });
  await until(() => lastCopies(db), ['copies set_aside']);
});

for (const end of ['startOver', 'drop'])
  test(`db.synced() rejects if ${end}() sets its changes aside`, async (t) => {
    const [db, shop] = await connect(t, 'ada', `waited-${end}`, { online: false });
    await shop.counter('n').add(1).saved();
    const waited = assert.rejects(db.synced(), { code: 'denied', message: /setAside/ });
    await setImmediate();
    await db[end](shop.name);
    db.setOnline(true);
    await waited;
    await db.synced();
  });
