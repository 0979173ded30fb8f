// Roles, invitations and write rules in Node, with the real daemon.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { openTables } from '../../dist/sql/index.js';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { loaded, openDevice, policy, rules } from '../support/sharing.mjs';

let site;
before(async () => (site = await startSite({ policy, rules })));
after(() => site?.stop());

const roleIn = (db, name) => db.grants.mine().find(({ keyspace }) => keyspace === name)?.role;
const isOnDisk = (directory, text) =>
  readdirSync(directory, { recursive: true })
    .map((name) => join(directory, name))
    .some((path) => statSync(path).isFile() && readFileSync(path).includes(text));

/** Returns a keyspace of Ada, in which Bob is an editor. */
async function share(t, id) {
  const [name, directory] = [`team/ada/${id}`, scratchFolder()];
  const [ada, bob] = [await openDevice(t, site, 'ada'), await openDevice(t, site, 'bob', { directory })];
  const adas = await ada.keyspace(name);
  await adas.doc('card/1').put({ title: 'Secret plan' }).synced();
  await bob.grants.accept(await ada.grants.invite(name, 'editor'));
  await until(() => roleIn(bob, name), 'editor');
  return { name, directory, ada, bob, adas, bobs: await loaded(bob, name) };
}

test('a higher role lets an open keyspace write as soon as accept() has resolved', async (t) => {
  const { name, ada, bob, bobs } = await share(t, 'promoted');
  await ada.grants.set(name, 'bob', 'viewer');
  await until(() => bobs.mayWrite('card/2'), false);
  await bob.grants.accept(await ada.grants.invite(name, 'editor'));
  assert.equal(bobs.mayWrite('card/2'), true);
  await bobs.doc('card/2').put({ title: 'Mine' }).synced();
});

test('an invitation works once, downloads nothing, and its role is known offline', async (t) => {
  const [name, directory] = ['team/ada/a b+c&d', scratchFolder()];
  const [ada, carl] = [await openDevice(t, site, 'ada'), await openDevice(t, site, 'carl', { directory })];
  await loaded(ada, name);
  await until(() => carl.status.connection, 'connected');
  const code = await ada.grants.invite(name, 'viewer', { days: 0.5 });
  assert.deepEqual(await carl.grants.accept(code), { keyspace: name, role: 'viewer' });
  assert.equal(roleIn(carl, name), 'viewer');
  await assert.rejects((await openDevice(t, site, 'dora')).grants.accept(code), { code: 'denied' });
  assert.deepEqual(
    (await carl.grants.of(name)).map(({ user, role }) => `${user} ${role}`),
    ['ada owner', 'carl viewer'],
  );

  await carl.close();
  const offline = await openDevice(t, site, 'carl', { directory, online: false });
  assert.deepEqual(offline.grants.mine(), [
    { keyspace: name, role: 'viewer', access: 'read', manages: false },
  ]);
  assert.deepEqual(offline.status.keyspaces, []);
});

test('an invitation is listed until it is revoked', async (t) => {
  const { name, ada, bob } = await share(t, 'revoked');
  const code = await ada.grants.invite(name, 'owner');
  const [{ id, role, maker, expires }] = await ada.grants.invitations(name);
  assert.deepEqual([role, maker, expires > new Date()], ['owner', 'ada', true]);
  await ada.grants.revoke(name, id);
  await assert.rejects(bob.grants.accept(code), { code: 'denied' });
});

test('a database never acts with the token of another user', async (t) => {
  const { name, ada } = await share(t, 'computer');
  const carl = await openDevice(t, site, 'carl', { token: () => site.hub.token('dan'), online: false });
  const code = await ada.grants.invite(name, 'viewer');
  await assert.rejects(carl.grants.accept(code), { code: 'denied', message: /user:dan/ });
});

test('each failure of a call has its code', async (t) => {
  const { name, ada, bob } = await share(t, 'failures');
  await assert.rejects(bob.grants.set(name, 'bob', 'owner'), { code: 'denied' });
  await assert.rejects(ada.grants.set(name, 'ada', null), { code: 'aborted' });
  for (const role of ['king', '', undefined])
    await assert.rejects(ada.grants.set(name, 'bob', role), { code: 'invalid_argument' });
  await assert.rejects(ada.grants.invite(name, 'viewer', { days: NaN }), { code: 'invalid_argument' });
  await assert.rejects(ada.grants.of(name, { signal: AbortSignal.abort() }), { name: 'AbortError' });
  const alone = await openDevice(t, site, 'ada', { hub: undefined });
  await assert.rejects(alone.grants.of(name), { code: 'no_peer' });
  await ada.close();
  await assert.rejects(ada.grants.of(name), { code: 'closed' });
});

test('a call without a network has a message for users, and its cause has the address', async (t) => {
  const db = await openDevice(t, site, 'ada', { online: false });
  t.mock.method(globalThis, 'fetch', () => Promise.reject(new TypeError('Failed to fetch')));
  const { code, message, cause } = await db.grants.of('team/ada/away').catch((error) => error);
  assert.deepEqual(
    [code, message],
    ['network', "the server can't be reached: check the connection, and try again"],
  );
  assert.match(cause.message, /\/v1\/grants can't be loaded: Failed to fetch/);
});

test('a signal ends a call while the token function hangs', async (t) => {
  const db = await openDevice(t, site, 'ada', { token: () => new Promise(() => undefined), online: false });
  const controller = new AbortController();
  const { signal } = controller;
  const calls = [
    db.grants.of('team/ada/hangs', { signal }),
    db.grants.accept('code', { signal }),
    db.keyspacesAtHub('', { signal }),
  ];
  controller.abort();
  await Promise.all(calls.map((call) => assert.rejects(call, { name: 'AbortError' })));
});

test('the writer of a change has a name, also after leaving', async (t) => {
  const { name, ada, bob, adas, bobs } = await share(t, 'writers');
  const seen = new Promise((resolve) => adas.watch('card/2', resolve));
  bobs.doc('card/2').put({ title: 'From Bob' });
  const { origin } = await seen;
  assert.ok(origin.startsWith((await ada.grants.of(name))[1].writesAs));
  await bob.grants.set(name, 'bob', null);
  assert.equal(await ada.grants.userOf(name, origin), 'bob');
  assert.equal(await ada.grants.userOf(name, '0'.repeat(32)), undefined);
});

test('a removal clears the journal, tables and files, and sets waiting work aside', async (t) => {
  const { name, directory, ada, bob, adas, bobs } = await share(t, 'removal');
  await bobs.file(await adas.attach(new Blob(['Secret photo']))).fetch();
  const tables = await openTables(bob, {
    keyspaces: 'team/*',
    tables: { cards: { prefix: 'card/', columns: ['title'] } },
  });
  bobs.watch('', () => bobs.get('card/1')); // It would throw if it ran after the eviction.
  bob.setOnline(false);
  const photo = await bobs.attach(new Blob(['Own photo']));
  const change = bobs.doc('card/2').put({ title: 'Mine', photo });
  await change.saved();
  assert.ok(isOnDisk(directory, 'Secret plan') && isOnDisk(directory, 'Secret photo'));

  await ada.grants.set(name, 'bob', null);
  bob.setOnline(true);
  await Promise.all(
    [change.synced(), bob.uploaded()].map((wait) => assert.rejects(wait, { code: 'denied' })),
  );
  await until(
    () => roleIn(bob, name),
    (role) => role === undefined,
  );
  assert.throws(() => bobs.get('card/1'), { code: 'denied' });
  assert.deepEqual(tables.query('SELECT title FROM cards').rows, []);
  await bob.close();
  assert.equal(isOnDisk(directory, 'Secret'), false);

  const again = await openDevice(t, site, 'bob', { directory });
  await assert.rejects(again.keyspace(name), { code: 'denied' });
  const [item] = again.setAside.list();
  assert.deepEqual([item.values, item.files], [{ 'card/2': { title: 'Mine', photo } }, [photo]]);
  assert.equal(await (await again.setAside.file(item, photo).blob()).text(), 'Own photo');
  assert.equal(again.status.unsentFiles, 0);
  await again.setAside.dismiss(item.id);
  await until(() => again.setAside.file(item, photo).state(), 'elsewhere');

  await again.grants.accept(await ada.grants.invite(name, 'viewer'));
  assert.deepEqual((await loaded(again, name)).keys(), ['card/1']);
});

test('a first item in the list of set-aside work hides no removal from the status or a live query', async (t) => {
  const { name, ada, bob, bobs } = await share(t, 'screen');
  await (await bob.keyspace('team/bob/own')).doc('card/9').put({ title: 'Own' }).synced();
  const declaration = { keyspaces: 'team/*', tables: { cards: { prefix: 'card/', columns: ['title'] } } };
  let shown;
  (await openTables(bob, declaration)).watch(
    'SELECT key FROM cards',
    [],
    ({ result }) => (shown = result.rows),
  );
  bob.setOnline(false);
  await bobs.doc('card/1').merge({ title: 'Mine' }).saved();
  await ada.grants.set(name, 'bob', null);
  const lists = () => [bob.keyspaces(), bob.status.deliveries.map(({ keyspace }) => keyspace)];
  const listed = new Promise((resolve) => bob.setAside.watch(() => resolve(lists())));
  bob.setOnline(true);
  assert.deepEqual(await listed, [['team/bob/own'], ['team/bob/own']]);
  await until(() => shown, [['card/9']]);
  assert.deepEqual((await openTables(bob, declaration)).query('SELECT key FROM cards').rows, [['card/9']]);
  await assert.rejects(openTables(bob, { ...declaration, keyspaces: name }), { code: 'denied' });
});

test('deleting a keyspace evicts it from the devices of all members', async (t) => {
  const { name, ada, bob } = await share(t, 'deleted');
  await ada.grants.deleteKeyspace(name);
  for (const db of [ada, bob]) {
    await until(() => db.keyspaces(), []);
    await assert.rejects(db.keyspace(name), { code: 'denied' });
  }
});

test('a forbidden write fails at once, also offline after a restart, and names its rule', async (t) => {
  const { name, directory, bob, adas } = await share(t, 'rules');
  await bob.close();
  const bobs = await (await openDevice(t, site, 'bob', { directory, online: false })).keyspace(name);
  assert.deepEqual([bobs.mayWrite('comment/bob/1'), bobs.mayWrite('comment/ada/1')], [true, false]);
  assert.deepEqual([adas.mayWrite('comment/bob/1'), adas.mayRemove('comment/bob/1')], [false, true]);
  assert.throws(() => bobs.doc('card/1').at('/title').set(17), {
    code: 'denied',
    message: /card\/1 at \/title must be a string \(rule "card\/\*"\)/,
  });
  const forge = (tx) => {
    tx.doc('card/1').merge({ title: 'Other' });
    tx.doc('comment/ada/1').put({ text: 'I agree' });
  };
  assert.throws(() => bobs.update(forge), { code: 'denied', message: /comment\/ada\/1/ });
  assert.deepEqual([bobs.get('card/1'), bobs.delivery.waiting], [{ title: 'Secret plan' }, 0]);
});

test('the link stays open, however often the role changes', async (t) => {
  const { name, ada, bob, bobs } = await share(t, 'often');
  const timers = t.mock.method(globalThis, 'setTimeout');
  for (let round = 0; round < 9; ++round) {
    const role = round % 2 ? 'editor' : 'viewer';
    await ada.grants.set(name, 'bob', role);
    await until(() => roleIn(bob, name), role);
  }
  const pauses = timers.mock.calls
    .map((call) => call.arguments)
    .filter(([run]) => run.name === 'bound #connect');
  assert.deepEqual(pauses, []);
  await ada.grants.set(name, 'bob', 'editor');
  await until(() => bobs.mayWrite('card/2'), true);
  await bobs.doc('card/2').put({ title: 'Back' }).synced();
});

test('a demoted member starts over, and can neither write nor attach', async (t) => {
  const { name, ada, bob, bobs } = await share(t, 'demotion');
  bob.setOnline(false);
  const change = bobs.doc('card/1').merge({ title: 'Mine' });
  await ada.grants.set(name, 'bob', 'viewer');
  bob.setOnline(true);
  await assert.rejects(change.synced(), { code: 'denied' });
  await until(() => bobs.delivery.state, 'synced');
  assert.deepEqual([bobs.get('card/1').title, bobs.mayWrite('card/1')], ['Secret plan', false]);
  assert.equal(bob.setAside.list()[0].values['card/1'].title, 'Mine');
  await assert.rejects(bobs.attach(new Blob(['a'])), { code: 'denied' });
});

test('work that a new rule forbids is refused with that rule, until the device starts over', async (t) => {
  const { name, bob, adas, bobs } = await share(t, 'stricter');
  bob.setOnline(false);
  const earlier = bobs.doc('card/0').put({ title: 'Earlier' });
  const change = bobs.text('note').assign('Hello');
  const stricter = structuredClone(rules);
  stricter['team/{owner}/*'].keys.note.write = [];
  site.hub.setRules(stricter);
  site.hub.command('reload');
  await new Promise((resolve) => t.after(adas.watchRules(() => adas.mayWrite('note') || resolve())));

  bob.setOnline(true);
  await assert.rejects(change.synced(), { code: 'denied', message: /rule "note"/ });
  assert.deepEqual([bobs.delivery.state, bobs.delivery.cause], ['refused', 'forbidden']);
  await bob.startOver(name);
  await earlier.synced();
  assert.deepEqual(bob.setAside.list()[0].values, { note: 'Hello' });
  await bobs.doc('card/2').put({ title: 'Allowed' }).synced();
});

// This is the last test, because it empties the hub.
test('logout() asks if the hub has lost the role, because it may have lost the data, too', async (t) => {
  const { name, ada, bob, bobs } = await share(t, 'lost');
  await ada.close();
  await site.hub.wipe();
  await until(() => bobs.delivery.cause, 'no_access');
  assert.deepEqual(
    (await bob.lastCopies()).map(({ keyspace, cause }) => [keyspace, cause]),
    [[name, 'refused']],
  );
  await assert.rejects(bob.logout(), { code: 'unsynced', message: /role/ });
  assert.equal(await bob.logout({ confirm: ({ unsynced }) => unsynced === 1 }), true);
});

test('a new device that opens the keyspace of each role has no time before their data', async (t) => {
  const name = 'team/ada/first';
  const ada = await openDevice(t, site, 'ada');
  await (await ada.keyspace(name)).doc('card/1').put({ title: 'Plan' }).synced();
  await ada.grants.set(name, 'dora', 'editor');
  const dora = await openDevice(t, site, 'dora', { online: false });
  dora.grants.watch(() => void dora.keyspace(name));
  const seen = new Set();
  dora.watchStatus(({ summary, deliveries }) => {
    if (summary.currentAt !== null) seen.add(deliveries.some(({ loaded }) => loaded));
  });
  dora.setOnline(true);
  await until(() => seen.has(true), true);
  assert.deepEqual([...seen], [true]);
});

test('logout() asks while a restored hub has paused the role', async (t) => {
  const own = await startSite({ policy, rules });
  t.after(() => own.stop());
  const [name, backup, directory] = [
    'team/ada/restored',
    join(scratchFolder(), 'backup.db'),
    scratchFolder(),
  ];
  own.hub.command('grant', name, 'bob', 'editor');
  own.hub.command('doc', 'put', name, 'card/1', '{}');
  own.hub.command('backup', backup);
  const bob = await openDevice(t, own, 'bob', { directory });
  await (await loaded(bob, name)).doc('card/2').put({ title: 'Later' }).synced();
  await bob.close();
  await own.hub.wipe({ backup });

  const again = await openDevice(t, own, 'bob', { directory });
  await until(() => again.status.connection, 'connected');
  await assert.rejects(again.logout(), { code: 'unsynced', message: /confirms the roles/ });
  assert.equal(again.status.summary.safe, false);
  await assert.rejects(again.synced({ timeout: 50 }), { code: 'timeout' });

  await again.close();
  const offline = await openDevice(t, own, 'bob', { directory, online: false });
  await assert.rejects(offline.logout(), { code: 'unsynced' });
  assert.equal(offline.status.summary.safe, false);
});

test('nothing is safe while a hub that has lost its disk awaits bootstrap', async (t) => {
  const own = await startSite({ policy, rules });
  t.after(() => own.stop());
  const directory = scratchFolder();
  const bob = await openDevice(t, own, 'bob', { directory });
  await (await loaded(bob, 'open/bob')).doc('note').put({ title: 'Mine' }).synced();
  await bob.close();
  await own.hub.wipe({ bootstrap: false });

  const again = await openDevice(t, own, 'bob', { directory });
  await until(() => again.status.summary.safe, false);
  await assert.rejects(again.synced({ timeout: 50 }), { code: 'timeout' });
  await assert.rejects(again.logout(), { code: 'unsynced', message: /brought its data back/ });
  own.hub.command('bootstrap');
  await again.synced();
});
