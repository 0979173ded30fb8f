import assert from 'node:assert/strict';
import { test } from 'node:test';

import { closeReplica, openInMemory } from '../../dist/core/replica.js';
import { SynclineError, text } from '../../dist/data/index.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { batchesOf, edited, newCore, newKeyspace, uncaughtIn } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

function recordingHost() {
  const changes = [];
  const change = { saved: async () => void changes.push('saved'), synced: async () => {} };
  return { changes, checkWritable() {}, wrote: (changed) => (changes.push(changed), change) };
}

test('an update is one change, and reads its own writes', async () => {
  const host = recordingHost();
  const shop = await newKeyspace(host);
  const batches = batchesOf(shop, '');
  let inner;
  shop.update((tx) => {
    inner = tx.counter('stock').add(2);
    shop.update(() => shop.map('names').set('a', tx.get('stock')));
    assert.equal(batches.length, 0);
  });
  await inner.saved();
  shop.update(() => {});
  shop.map('names').delete('absent');
  assert.deepEqual(host.changes, [true, 'saved', false, false]);
  assert.deepEqual(
    batches.map(({ local, events }) => [local, events.map(({ key, field, after }) => [key, field, after])]),
    [
      [
        true,
        [
          ['names', 'a', 2],
          ['stock', undefined, 2],
        ],
      ],
    ],
  );
});

test('an exception or a failed write cancels the whole update, even if it is caught', async () => {
  const shop = await newKeyspace();
  const digest = shop.digest();
  const ignoring = (action) => assert.throws(action);
  const mine = { not: 'an Error' };
  const throwMine = () => {
    throw mine;
  };
  let change;
  const cancelled = (then) => () => shop.update((tx) => ((change = tx.counter('stock').add(1)), then(tx)));
  assert.throws(cancelled(throwMine), (thrown) => thrown === mine);
  assert.throws(
    cancelled(() => ignoring(() => shop.update(throwMine))),
    (thrown) => thrown === mine,
  );
  assert.throws(
    cancelled((tx) => ignoring(() => tx.text('note').erase(5))),
    { code: 'invalid_argument' },
  );
  await assert.rejects(change.saved(), { code: 'aborted' });
  assert.deepEqual([shop.keys(), shop.digest()], [[], digest]);
});

test('an async function writes nothing, before or after its await', async () => {
  const shop = await newKeyspace();
  const write = async (tx) => {
    tx.counter('before').add(1);
    await null;
    tx.counter('after').add(1);
  };
  assert.throws(() => shop.update(write), { code: 'invalid_argument', message: /async/ });
  await new Promise(setImmediate);
  assert.deepEqual(shop.keys(), []);
});

test('calls that the core forbids inside an update throw, and leave the module running', async () => {
  const replica = openInMemory(await newCore());
  const [shop, other] = [new Keyspace(replica, 'shop'), new Keyspace(replica, 'other')];
  const calls = [
    () => other.get('a'),
    () => other.counter('a').add(1),
    () => shop.digest(),
    () => shop.toJson(),
    () => shop.seed(() => {}),
    () => shop.watch('', () => {}),
    () => shop.text('a').watch(() => {}),
    () => new Keyspace(replica, 'third'),
  ];
  for (const call of calls) assert.throws(() => shop.update(call), { code: 'invalid_argument' });
  shop.counter('a').add(1);
  assert.equal(shop.get('a'), 1);
});

test('a seed exists once, and is the same change on all replicas', async () => {
  const host = recordingHost();
  const [ada, bob] = [await newKeyspace(host), await newKeyspace()];
  const defaults = (tx) => {
    tx.text('note').insert(0, 'Welcome!');
    tx.list('todo').push({ title: text('Look around') });
  };
  for (const shop of [ada, ada, bob]) shop.seed(defaults);
  assert.deepEqual(host.changes, [true, false]);
  assert.equal(ada.digest(), bob.digest());
  ada.erase('note');
  ada.seed(defaults);
  assert.deepEqual([ada.keys(), ada.get('todo')], [['todo'], [{ title: 'Look around' }]]);
});

test('a watcher gets the events of its keys until it ends', async () => {
  const shop = await newKeyspace();
  const [some, exact] = [batchesOf(shop, 'a'), batchesOf(shop, 'a', { exact: true })];
  const keysOnly = batchesOf(shop, 'b', { details: false });
  const stop = shop.watch('', assert.fail);
  stop();
  stop();
  shop.update((tx) => {
    tx.set('a').add(2n ** 60n);
    tx.doc('a/doc').put({ n: 1 });
    tx.list('a/list').push('tea');
    tx.text('b').insert(0, 'x');
  });
  const [set, doc, list] = some[0].events;
  assert.deepEqual([set.type, set.before, set.after], ['or_set', undefined, 2n ** 60n]);
  assert.deepEqual(doc.patch, [{ op: 'add', path: '', value: { n: 1 } }]);
  assert.deepEqual(list.listEdits, [{ at: 0, erased: 0, inserted: shop.list('a/list').items() }]);
  assert.deepEqual(exact[0].events, [set]);
  assert.deepEqual(keysOnly[0].events, [{ key: 'b', type: 'text', path: [] }]);
});

test('a watcher may write, and all watchers get the batches in order', async () => {
  const shop = await newKeyspace();
  let late;
  shop.watch('n', () => {
    if (shop.get('n') < 3) shop.counter('n').add(1);
    late ??= batchesOf(shop, 'n');
  });
  const batches = batchesOf(shop, 'n');
  shop.counter('n').add(1);
  const totals = (all) => all.map(({ events }) => events[0].after);
  assert.deepEqual([totals(batches), totals(late)], [[1, 2, 3], [3]]);
});

test('a watcher that throws is reported, and stops neither the change nor other watchers', async () => {
  const shop = await newKeyspace();
  const mine = new RangeError('mine');
  shop.watch('', () => {
    throw mine;
  });
  const batches = batchesOf(shop, '');
  assert.deepEqual(await uncaughtIn(() => shop.counter('n').add(1)), [mine]);
  assert.deepEqual([batches.length, shop.get('n')], [1, 1]);
});

test('after a swap of the replica, watchers get a reset and handles show the new data', async () => {
  const [first, second] = [openInMemory(await newCore()), openInMemory(await newCore())];
  const shop = new Keyspace(first, 'shop');
  const other = new Keyspace(second, 'shop');
  for (const each of [shop, other]) each.doc('same').put({ a: 1 });
  other.text('note').insert(0, 'new 🍐');
  const [note, same, batches] = [shop.text('note'), shop.get('same'), batchesOf(shop, '')];
  const history = note.history();
  let followed = '';
  note.watch(({ edits }) => (followed = edited(followed, edits)));
  history.splice(0, 0, 'old 🍎 text');

  shop.rebind(second);
  closeReplica(first);
  assert.deepEqual(batches.at(-1), { local: false, reset: true, events: [] });
  assert.equal(shop.get('same'), same);
  assert.equal(history.undo(), undefined);
  note.insert(6, '!');
  assert.deepEqual([shop.get('note'), followed], ['new 🍐!', 'new 🍐!']);
});

test('a keyspace that has ended, or whose host refuses, throws the reason', async () => {
  const denied = new SynclineError('denied', 'read only');
  const checkWritable = () => {
    throw denied;
  };
  const shop = await newKeyspace({ checkWritable, wrote: assert.fail });
  assert.throws(() => shop.counter('n').add(1), denied);
  assert.throws(() => shop.update(assert.fail), denied);
  const stop = shop.watch('', assert.fail);
  shop.end(new SynclineError('closed', 'logged out'));
  stop();
  assert.throws(() => shop.get('n'), { code: 'closed', message: 'logged out' });
});

test('after a trap, all calls throw `crashed` until the keyspace has a new module', async () => {
  const log = [];
  const core = await newCore({ log: (level, line) => log.push(line) });
  const replica = openInMemory(core);
  const shop = new Keyspace(replica, 'shop');
  const failures = [];
  core.onFailure((error) => failures.push(error.code));
  shop.counter('n').add(1);
  assert.equal(shop.get('n'), 1);

  // The core asserts that a wait for a verdict gets a version.
  const trap = () => {
    core.input().bytes(new Uint8Array());
    assert.throws(() => core.calls().wait_verdict(replica.handle, 0, 0));
  };
  assert.throws(() => shop.update(trap), { code: 'crashed' });
  assert.throws(() => shop.get('n'), { code: 'crashed' });
  await new Promise(setImmediate);
  assert.deepEqual(failures, ['crashed']);
  assert.match(log.join(), /broken invariant/);

  shop.rebind(openInMemory(await newCore()));
  shop.counter('n').add(5);
  assert.equal(shop.get('n'), 5);
});

test('endless recursion in an update is an ordinary exception', async () => {
  const shop = await newKeyspace();
  const recurse = () => recurse() + 1;
  assert.throws(() => shop.update((tx) => tx.counter('n').add(recurse())), RangeError);
  shop.counter('n').add(1);
  assert.equal(shop.get('n'), 1);
});

test('keys() follows new and erased keys in the order of their bytes, without a new listing', async (t) => {
  const shop = await newKeyspace();
  const random = new Random('keys');
  const expected = new Set();
  const listings = t.mock.method(shop.binding.calls, 'read_keys').mock;
  for (let round = 0; round < 200; ++round) {
    const before = shop.keys('k');
    const key = `k${random.pick(['', '\0', '\uff5e'])}${random.text(2)}`;
    if (random.below(3) === 0) (shop.erase(key), expected.delete(key));
    else (shop.register(key).set(round), expected.add(key));
    assert.deepEqual(
      shop.keys('k'),
      [...expected].sort((a, b) => Buffer.from(a).compare(Buffer.from(b))),
    );
    assert.equal(shop.keys('k') === before, expected.size === before.length);
  }
  assert.equal(listings.callCount(), 1);
});
