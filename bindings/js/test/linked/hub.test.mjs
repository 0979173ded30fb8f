// Presence and waits with the real daemon: in Node, and in the tabs of a browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { open } from '../../dist/node/index.js';
import { launch } from '../browser/harness/chromium.mjs';
import { openTab } from '../browser/harness/plain.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { PATIENCE_MS, until } from '../browser/harness/until.mjs';

const POLICY = 'user:ada * write\nuser:bob * write\nuser:guest * read\nuser:eve other write';
const patient = { timeout: PATIENCE_MS };
let site;
before(async () => {
  site = await startSite({ policy: POLICY });
  const [id] = site.hub.command('members').match(/[0-9a-f]{16}/);
  site.hub.command('members', 'add', id);
  site.hub.command('voters', 'agreed/names', '--found');
});
after(() => site?.stop());

async function connect(t, user, name) {
  const db = await open('shop', {
    user,
    token: () => site.hub.token(user),
    hub: site.url,
    storage: 'memory',
  });
  t.after(() => db.close());
  return [db, await db.keyspace(name)];
}

/** Repeats a call while it fails because the members or the voters haven't arrived yet. */
const onceKnown = (call) =>
  until(() =>
    call().then(
      () => true,
      (error) => (['invalid_argument', 'no_peer'].includes(error.code) ? false : Promise.reject(error)),
    ),
  );
const shown = (keyspace) => keyspace.presence.others.map(({ name, value }) => `${name}=${value}`).sort();
const take = (name, owner) => (tx) => {
  if (tx.has(name)) throw new RangeError(`${name} is taken`);
  tx.register(name).set(owner);
};

test('readers see each other under their proven names, while they are online', async (t) => {
  const [, eve] = await connect(t, 'eve', 'board');
  eve.presence.set('e');
  const [db, ada] = await connect(t, 'ada', 'board');
  const [, guest] = await connect(t, 'guest', 'board');
  ada.presence.set('a');
  guest.presence.set('g');
  await until(() => [shown(ada), shown(guest)], [['user:guest=g'], ['user:ada=a']]);
  db.setOnline(false);
  await until(() => [shown(ada), shown(guest)], [[], []]);
  db.setOnline(true);
  await until(() => [shown(ada), shown(guest)], [['user:guest=g'], ['user:ada=a']]);
  assert.deepEqual(shown(eve), []);
});

test('what confirm() has confirmed, catchUp() brings', async (t) => {
  const [, ada] = await connect(t, 'ada', 'orders');
  const [db, bob] = await connect(t, 'bob', 'orders');
  await Promise.all([ada, bob].map((each) => onceKnown(() => each.catchUp(patient))));
  db.setOnline(false);
  ada.counter('n').add(3);
  assert.deepEqual(await ada.confirm(patient), { heldBy: 1, of: 1 });
  await assert.rejects(ada.confirm({ quorum: 2 }), { code: 'invalid_argument' });
  const fresh = bob.catchUp({ timeout: Infinity });
  db.setOnline(true);
  await fresh;
  assert.equal(bob.get('n'), 3);
});

test('a wait ends with its timeout, its signal or its database', async (t) => {
  const [db, ada] = await connect(t, 'ada', 'offline');
  await onceKnown(() => ada.catchUp(patient));
  db.setOnline(false);
  await until(() => db.status.connection, 'offline');
  ada.counter('n').add(1);
  await assert.rejects(ada.confirm({ timeout: 20 }), { code: 'timeout' });
  const control = new AbortController();
  const aborted = ada.catchUp({ ...patient, signal: control.signal });
  control.abort(new RangeError('enough'));
  await assert.rejects(aborted, RangeError);
  await assert.rejects(ada.confirm({ signal: control.signal }), RangeError);
  const closed = assert.rejects(ada.confirm(patient), { code: 'closed' });
  await db.close();
  await closed;
});

test('only one of two users takes a name', async (t) => {
  const [, ada] = await connect(t, 'ada', 'agreed/names');
  const [, bob] = await connect(t, 'bob', 'agreed/names');
  await Promise.all([ada, bob].map((each) => onceKnown(() => each.catchUp(patient))));
  const outcomes = await Promise.allSettled([
    ada.agree(take('first', 'ada'), patient),
    bob.agree(take('first', 'bob'), patient),
  ]);
  const winner = outcomes.findIndex(({ status }) => status === 'fulfilled');
  assert.deepEqual(outcomes[1 - winner].reason, new RangeError('first is taken'));
  assert.deepEqual([ada.get('first'), bob.get('first')], Array(2).fill(['ada', 'bob'][winner]));
  await assert.rejects(
    ada.agree(async () => {}, patient),
    { code: 'invalid_argument' },
  );
});

test('all of it works in the tabs of a browser', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const [first, second] = [await openTab(browser, site, 'ada'), await openTab(browser, site, 'ada')];
  const [, bob] = await connect(t, 'bob', 'ada');
  const shownIn = (page) => page.evaluate(() => window.data.presence.others.map((each) => each.value).sort());
  await first.evaluate(() => window.data.presence.set('one'));
  await second.evaluate(() => window.data.presence.set('two'));
  bob.presence.set('bob');
  await until(() => shown(bob), ['user:ada=one', 'user:ada=two']);
  await until(() => shownIn(first), ['bob', 'two']);

  const tryIn = (page, call) => until(() => page.evaluate(call, patient).catch(() => false));
  await second.evaluate(() => void window.data.counter('n').add(1));
  assert.deepEqual(await tryIn(second, (options) => window.data.confirm(options)), { heldBy: 1, of: 1 });
  await tryIn(second, async (options) => {
    window.names = await window.db.keyspace('agreed/names');
    await window.names.catchUp(options);
    return true;
  });
  await second.evaluate((options) => window.names.agree((tx) => tx.register('tab').set(2), options), patient);
  assert.equal(await second.evaluate(() => window.names.get('tab')), 2);

  await first.evaluate(() => window.db.setOnline(false));
  await until(async () => [shown(bob), await shownIn(first)], [[], ['two']]);
});
