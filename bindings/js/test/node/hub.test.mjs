// The connection to the real daemon. Browsers use the same code in their worker.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { connect as dial, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import WebSocket from 'ws';

import { folderOf } from '../../dist/node/file-journal.js';
import { open } from '../../dist/node/index.js';
import { startHub } from '../browser/harness/hub.mjs';
import { checkout, scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { checkGolden } from '../golden/content.mjs';
import { Random } from '../support/random.mjs';

const POLICY = 'user:* * write\nuser:banned * none';
let site;
before(async () => (site = await startSite({ policy: POLICY })));
after(() => site?.stop());

async function connect(t, user, name, options = {}) {
  const token = () => site.hub.token(user);
  const db = await open('shop', { user, token, hub: site.url, directory: scratchFolder(), ...options });
  t.after(() => db.close());
  return [db, await db.keyspace(name)];
}

test('changes travel both ways, and wait while the database is offline', async (t) => {
  const [db, ada] = await connect(t, 'ada', 'both');
  const [, bob] = await connect(t, 'bob', 'both', { storage: 'memory' });
  await bob.counter('n').add(1).synced();
  await until(() => ada.get('n'), 1);

  db.setOnline(false);
  const change = ada.counter('n').add(10);
  await change.saved();
  assert.deepEqual([db.status.connection, db.status.unsynced], ['offline', 1]);
  db.setOnline(true);
  await change.synced();
  assert.deepEqual([db.status.connection, db.status.unsynced], ['connected', 0]);
  assert.equal(await site.hub.value('both', 'n'), 11);
  await until(() => bob.digest(), ada.digest());
});

for (const call of ['setOnline', 'catchUp'])
  test(`${call}() leaves a link that is dead`, async (t) => {
    const routes = [];
    const relay = createServer((near) => {
      const far = dial(Number(new URL(site.url).port), '127.0.0.1');
      routes.push(near, far);
      for (const end of [near, far]) end.on('error', () => undefined);
      near.pipe(far).pipe(near);
    });
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const hub = Object.assign(new URL(site.url), { hostname: '127.0.0.1', port: relay.address().port });
    const [db, ada] = await connect(t, 'ada', call, { hub, idleInterval: 3_600_000 });
    t.after(() => (relay.close(), routes.forEach((end) => end.destroy())));
    const [, bob] = await connect(t, 'bob', call);
    await ada.counter('n').add(1).synced();
    const problems = [];
    db.watchStatus(() => problems.push(db.status.error?.message));

    for (const end of routes) end.unpipe();
    await bob.counter('n').add(1).synced();
    await (call === 'catchUp' ? db.catchUp({ timeout: 60_000 }) : db.setOnline(true));
    await until(() => ada.get('n'), 2);
    assert.match(problems.join(), /after sleep or a change of network/);
  });

test('an idle interval in seconds is refused', async (t) => {
  await assert.rejects(connect(t, 'ada', 'moved', { idleInterval: 50 }), /milliseconds/);
});

test('the database reconnects to a restarted hub', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'restart');
  await shop.counter('n').add(1).synced();
  await site.hub.stop();
  await until(() => [db.status.connection, db.status.error?.code], ['connecting', 'network']);
  const change = shop.counter('n').add(10);
  await site.hub.start();
  await change.synced();
  assert.equal(await site.hub.value('restart', 'n'), 11);
  assert.equal(db.status.error, null);
});

test('an expired token costs no offline work, even across a restart', async (t) => {
  const directory = scratchFolder();
  const [db, shop] = await connect(t, 'ada', 'expired', {
    directory,
    token: site.hub.token('ada', { seconds: -1 }),
  });
  await until(() => db.status.connection, 'unauthorized');
  assert.match(db.status.error.message, /expired/);
  assert.deepEqual([shop.delivery.state, shop.delivery.cause], ['offline', 'needs_login']);
  const waiting = assert.rejects(shop.counter('n').add(1).synced(), { code: 'closed' });
  await db.close();
  await waiting;

  const [again] = await connect(t, 'ada', 'another', { directory });
  assert.equal(again.status.unsynced, 1);
  await again.synced();
  assert.equal(await site.hub.value('expired', 'n'), 1);
});

test('the database outlasts a login that is down while its token expires', async (t) => {
  let login = () => site.hub.token('ada', { seconds: 1 });
  const [db, shop] = await connect(t, 'ada', 'down', { token: () => login() });
  await until(() => db.status.connection, 'connected');
  login = () => Promise.reject(new Error('the login is down'));
  await until(() => db.status.error?.message.includes('the login is down'));
  const change = shop.counter('n').add(1);
  login = () => site.hub.token('ada');
  await change.synced();
  assert.equal(await site.hub.value('down', 'n'), 1);
});

test('each kind of refusal has its state and its reason', async (t) => {
  const refusals = [
    ['banned', {}, 'forbidden', /the hub ended the connection/],
    ['ada', { token: 'not a token' }, 'unauthorized', /the hub ended the connection/],
    ['ada', { token: site.hub.token('bob') }, 'unauthorized', /belongs to "user:bob"/],
    ['ada', { cluster: 'other' }, 'forbidden', /cluster is "default"/],
    ['ada', { token: () => undefined }, 'connecting', /returned undefined/],
  ];
  for (const [user, options, connection, reason] of refusals) {
    const [db, shop] = await connect(t, user, 'refusals', options);
    await shop.counter('n').add(1).saved();
    assert.match((await until(() => db.status.error)).message, reason);
    assert.deepEqual([db.status.connection, db.status.unsynced], [connection, 1]);
  }
  assert.equal(await site.hub.value('refusals', 'n'), undefined);
});

test('work from before the option `cluster` was corrected reaches the hub', async (t) => {
  const directory = scratchFolder();
  const [db, shop] = await connect(t, 'ada', 'corrected', { directory, cluster: 'typo' });
  shop.counter('n').add(1);
  await db.close();
  const [again] = await connect(t, 'ada', 'corrected', { directory });
  await again.synced();
  assert.equal(await site.hub.value('corrected', 'n'), 1);
});

for (const access of ['read', 'none'])
  test(`with the access ${access}, offline work is refused, and leaves when the policy allows it`, async (t) => {
    const name = `limited-${access}`;
    const limited = await startSite({
      policy: `user:bob * write\nuser:ada other write\nuser:ada ${name} ${access}`,
    });
    t.after(limited.stop);
    const [, bob] = await connect(t, 'bob', name, { hub: limited.url, token: limited.hub.token('bob') });
    const defaults = (tx) => tx.text('note').assign('Welcome!');
    bob.seed(defaults);
    await bob.counter('other').add(1).synced();
    const options = { hub: limited.url, token: () => limited.hub.token('ada'), online: false };
    const [db, shop] = await connect(t, 'ada', name, options);
    shop.seed(defaults);
    const change = shop.counter('n').add(1);
    db.setOnline(true);
    await until(() => [db.status.refused, db.status.error?.code], [[name], 'denied']);
    await assert.rejects(change.synced(), { code: 'denied' });
    if (access === 'read') {
      assert.throws(() => shop.counter('n').add(1), { code: 'denied' });
      shop.seed(defaults);
      assert.throws(() => shop.seed((tx) => tx.counter('n').add(5)), { code: 'denied' });
    }

    await limited.hub.stop();
    limited.hub.setPolicy('user:ada * write');
    await limited.hub.start();
    await until(() => [db.status.refused, db.status.unsynced], [[], 0]);
    await change.synced();
    assert.equal(await limited.hub.value(name, 'n'), 1);
  });

test('the golden file of format 1 opens whole, and its offline work reaches the hub', async (t) => {
  const directory = scratchFolder();
  const folder = folderOf('shop', 'golden', directory);
  assert.equal(folder, join(directory, 'shop-02acaebb18678aab5885b800ead662ec'));
  mkdirSync(folder);
  copyFileSync(
    new URL('../../../../tests/releases/f8f9ec6/file-1.journal', import.meta.url),
    join(folder, 'journal'),
  );
  const [db, golden] = await connect(t, 'golden', 'golden', { directory });
  await db.synced();
  await checkGolden(golden.toJson(), site.hub);
});

test("the manual's flag admits the origins of Capacitor, and no others", async (t) => {
  const manual = readFileSync(join(checkout, 'docs/apps/frameworks.md'), 'utf8');
  const hub = await startHub({ more: /^--allow-origin .*/m.exec(manual)[0].split(' ') });
  t.after(() => hub.stop());
  async function answersTo(origin) {
    const socket = new WebSocket(`ws://${hub.address}/v1/peer`, 'syncline', { origin });
    socket.on('open', () => socket.send(JSON.stringify({ token: hub.token('ada') })));
    const login = await Promise.race([
      once(socket, 'message').then(([answer]) => JSON.parse(answer).name),
      once(socket, 'close').then(([code]) => code),
    ]);
    socket.terminate();
    const url = `http://${hub.address}/v1/keyspaces`;
    const asked = {
      origin,
      'access-control-request-method': 'GET',
      'access-control-request-headers': 'authorization',
    };
    const answers = [
      await fetch(url, { method: 'OPTIONS', headers: asked }),
      await fetch(url, { headers: { origin, authorization: `Bearer ${hub.token('ada')}` } }),
    ];
    return [login, ...answers.map(({ ok, headers }) => ok && headers.get('access-control-allow-origin'))];
  }
  for (const origin of ['capacitor://localhost', 'https://localhost'])
    assert.deepEqual(await answersTo(origin), ['user:ada', origin, origin]);
  assert.deepEqual(await answersTo('capacitor://other'), [4403, false, false]);
});

test("pushes share a round, and close() saves those that haven't had one", async (t) => {
  const directory = scratchFolder();
  const [db, ada] = await connect(t, 'ada', 'pushed', { directory });
  const [, bob] = await connect(t, 'bob', 'pushed', { storage: 'memory' });
  await bob.counter('n').add(1).synced();
  await db.catchUp();
  await until(() => db.status.summary.current, true);
  const rounds = t.mock.method(ada, 'tend').mock;
  let hear;
  ada.watch('', () => hear());
  const began = performance.now();
  for (let n = 0; n < 40; ++n) {
    const heard = new Promise((done) => (hear = done));
    await Promise.all([bob.counter('n').add(1).synced(), heard]);
  }
  const seconds = (performance.now() - began) / 1_000;
  assert.ok(rounds.callCount() <= 10 + 8 * seconds, `${rounds.callCount()} rounds in ${seconds} s`);

  await db.close();
  const [, offline] = await connect(t, 'ada', 'pushed', { directory, online: false });
  assert.equal(offline.get('n'), 41);
});

test('large values that follow their events equal fresh reads', async (t) => {
  const random = new Random(1);
  const [db, ada] = await connect(t, 'ada', 'followed', { storage: 'memory' });
  const [, bob] = await connect(t, 'bob', 'followed', { storage: 'memory' });
  const name = () => random.pick([`${random.below(400)}`, random.text(2), '\uFFFF', '__proto__']);
  const element = () => random.pick([name(), name(), random.below(400), 0.5, -0, null, Uint8Array.of(1)]);
  const inList = (shop) => random.below(shop.list('list').length);
  const inArray = (shop) => shop.doc('doc').at(`/tasks/${random.below(shop.doc('doc').at('/tasks').length)}`);
  const edits = [
    (shop) => shop.set('set').add(element()),
    (shop) => shop.set('set').delete(element()),
    (shop) => shop.set('strict', { type: 'rw_set' })[random.pick(['add', 'delete'])](name()),
    (shop) => shop.map('map').set(name(), element()),
    (shop) => shop.map('map').delete(name()),
    (shop) => shop.objectMap('users').objectMap(name()).counter('visits').add(1),
    (shop) => shop.objectMap('users').delete(name()),
    (shop) => shop.list('list').insert(inList(shop), { id: name() }),
    (shop) => shop.list('list').set(inList(shop), { id: random.below(400) }),
    (shop) => shop.list('list').move(inList(shop), inList(shop)),
    (shop) => shop.list('list').erase(inList(shop)),
    (shop) => shop.list('numbers').set(random.below(300), element()),
    (shop) => shop.doc('doc').at('/title').set(name()),
    (shop) => inArray(shop).set(name()),
    (shop) => inArray(shop).erase(),
  ];
  const readAll = (shop) => [
    ...['set', 'strict', 'map', 'users', 'list', 'numbers', 'doc'].map((key) => shop.get(key)),
    ...['set', 'strict'].flatMap((key) => [shop.set(key).values(), shop.set(key).size]),
    ...[shop.map('map').toObject(), shop.objectMap('users').toObject()].map(Object.entries),
    ...[shop.map('map').size, shop.list('list').items(), shop.doc('doc').at('/tasks').get()],
  ];
  const fill = (tx) => {
    for (let n = 0; n < 300; ++n) {
      tx.set('set').add(n % 2 ? n : `${n}`);
      tx.set('strict', { type: 'rw_set' }).add(`${n}`);
      tx.map('map').set(`${n}`, n);
      tx.objectMap('users').objectMap(`${n}`).counter('visits').add(1);
      tx.list('list').push({ id: n });
      tx.list('numbers').push(n);
    }
    tx.doc('doc').put({ title: '', tasks: Array.from({ length: 400 }, (_, n) => n) });
  };
  await ada.update(fill).synced();
  await bob.catchUp();
  const abort = (tx) => {
    random.pick(edits)(tx);
    throw new Error('undone');
  };
  const wholeReads = t.mock.method(ada.binding.observer.cache(), 'value').mock;
  let [reads, fetches] = [0, 0];
  wholeReads.mockImplementation(function (from, key, reading, read, follower) {
    ++reads;
    const counted = () => (++fetches, read());
    return Object.getPrototypeOf(this).value.call(this, from, key, reading, counted, follower);
  });
  for (let step = 1; step <= 120; ++step) {
    const isApart = step % 30 === 0;
    if (isApart) db.setOnline(false);
    for (let left = step % 40 ? 8 : 400; left > 0; --left) random.pick(edits)(random.pick([ada, bob]));
    if (step % 5 === 0) assert.throws(() => ada.update(abort), /undone/);
    if (step % 3 === 0) await bob.counter('steps').add(1).synced();
    if (isApart) site.hub.command('purge'); // Without its log, the hub sends state.
    if (isApart) db.setOnline(true);
    if (step === 75) await db.startOver('followed', { force: true });
    if (step % 3 === 0) await db.catchUp();
    let fresh;
    ada.update((tx) => void (fresh = readAll(tx)));
    assert.deepEqual(readAll(ada), fresh, `step ${step}`);
  }
  assert.ok(fetches < reads / 4, `${fetches} of ${reads} reads were whole`);
});
