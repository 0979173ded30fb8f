// Replicas in WebAssembly and a native daemon write at the same time, and must agree.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { counter, text } from '../../dist/data/index.js';
import { newDevice, startDaemon } from '../support/daemon.mjs';
import { batchesOf, edited } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

const daemon = await startDaemon();
after(() => daemon.stop());

const names = ['a', 'b', 'ü', '🍎'];
const scalar = (random) =>
  random.pick([null, true, random.below(9), -(2 ** 40), random.below(999) / 7, 1e21, random.text(5)]);

function json(random, depth = 2) {
  const some = () => Array.from({ length: random.below(4) }, () => json(random, depth - 1));
  if (depth === 0 || random.below(3) === 0) return scalar(random);
  return random.below(2) ? some() : Object.fromEntries(some().map((value) => [random.pick(names), value]));
}

function writeInJavaScript(random, tx) {
  const [note, list, doc] = [tx.text('note'), tx.list('list'), tx.doc('doc')];
  const body = doc.at('/body').text();
  const write = random.pick([
    () => tx.counter('count').add(random.below(100) - 50),
    () => tx.register('register').set(random.pick([scalar(random), 2n ** 62n, Uint8Array.of(0, 255)])),
    () => tx.set('set')[random.pick(['add', 'add', 'delete'])](random.pick(names)),
    () => tx.map('map').set(random.pick(names), scalar(random)),
    () => tx.map('map').delete(random.pick(names)),
    () => note.splice(...random.spliceOf(note.toString())),
    () => note.insert(random.positionIn(note.toString()), random.text(40)),
    () => note.assign(random.text(3) + note.toString().replace('a', '🇩🇪')),
    () => note.mark(0, random.positionIn(note.toString()), 'size', random.below(3)),
    () => list.insert(random.below(list.length + 1), json(random)),
    () => list.length > 0 && list.move(random.below(list.length), random.below(list.length)),
    () => list.length > 0 && list.erase(random.below(list.length)),
    () => doc.at('/free').put(json(random, 3)),
    () => doc.merge({ [random.pick(names)]: json(random) }),
    () => doc.at('/likes').counter().add(1),
    () => body.splice(...random.spliceOf(body.toString())),
    () => tx.erase(random.pick(['note', 'list', 'map', 'count', 'set'])),
  ]);
  write();
}

async function writeNatively(random, keyspace) {
  const length = [...((await daemon.value(keyspace, 'note')) ?? '')].length;
  const at = random.below(length + 1);
  const operation = random.pick([
    { counter: 'count', add: random.below(100) },
    { set: 'set', [random.pick(['insert', 'erase'])]: random.pick(names) },
    { map: 'map', set: { [random.pick(names)]: random.text(5) } },
    { text: 'note', splice: { at, erase: Math.min(random.below(3), length - at), insert: random.text(9) } },
    { list: 'list', insert: { at: 0, value: random.text(5) } },
    { document: 'doc', pointer: '/free', put: json(random, 3) },
    { document: 'doc', pointer: '/body', splice: { at: 0, insert: random.text(5) } },
    { document: 'doc', pointer: '/likes', add: 1 },
  ]);
  await daemon.update(keyspace, [operation]);
}

// Knows the note by events alone. Also reads each key after each batch, so that a stale value would stay.
function follow(keyspace) {
  const follower = { note: '' };
  keyspace.text('note').watch(({ edits }) => (follower.note = edited(follower.note, edits)));
  keyspace.watch('', () => keyspace.keys().forEach((key) => keyspace.get(key)), { details: false });
  return follower;
}

for (const seed of [1, 2, 3]) {
  test(`WebAssembly and native replicas reach equal digests on random history ${seed}`, async () => {
    const [random, name] = [new Random(seed), `random-${seed}`];
    const devices = [await newDevice(daemon, name), await newDevice(daemon, name)];
    const followers = devices.map(({ keyspace }) => follow(keyspace));
    for (const { keyspace, meet } of devices) {
      keyspace.seed((tx) => tx.doc('doc').put({ body: text('Hello'), likes: counter() }));
      await meet();
    }
    for (let step = 0; step < 400; ++step) {
      const { keyspace, meet } = random.pick(devices);
      const choice = random.below(40);
      if (choice === 0) await meet();
      else if (choice < 8) await writeNatively(random, name);
      else keyspace.update((tx) => [0, 1].forEach(() => writeInJavaScript(random, tx)));
    }
    for (const { meet } of [...devices, devices[0]]) await meet();

    const stateDigest = await daemon.stateDigest(name);
    assert.equal(devices[0].keyspace.digest(), devices[1].keyspace.digest());
    for (const [i, { keyspace }] of devices.entries()) {
      assert.equal(keyspace.digest().slice(32), stateDigest);
      assert.equal(keyspace.writers(), 4);
      assert.equal(followers[i].note, (await daemon.value(name, 'note')) ?? '');
      for (const key of ['doc', 'note', 'count', 'set']) {
        assert.deepEqual(keyspace.get(key), await daemon.value(name, key));
      }
    }
  });
}

test('the value that lost against a concurrent one is a conflict until its place is set', async () => {
  const { keyspace, meet } = await newDevice(daemon, 'conflict');
  const order = keyspace.doc('order');
  order.put({ status: 'open' });
  await meet();
  order.merge({ status: 'paid' });
  await daemon.update('conflict', [{ document: 'order', merge: { status: 'sent' } }]);
  const batches = batchesOf(keyspace, '', { details: false });
  await meet();

  const [{ pointer, value, writer }] = order.conflicts();
  assert.deepEqual([pointer, [value, order.get().status].sort()], ['/status', ['paid', 'sent']]);
  assert.equal(typeof writer, 'string');
  assert.deepEqual([...new Set(batches.map(({ local }) => local))], [false]);
  order.at('/status').set(order.get().status);
  assert.deepEqual(order.conflicts(), []);
});

test('what only native replicas write reads as plain data', async () => {
  const { keyspace, meet } = await newDevice(daemon, 'types');
  keyspace.text('both').insert(0, 'text');
  await daemon.update(
    'types',
    `[{"put":"nested","type":"or_map","value":{"a":{"b":[1,2]},"c":true}},
      {"set":"reals","insert":3.0}, {"counter":"both","add":1},
      {"counter":"visits","type":"g_counter","add":2}, {"document":"digits","put":[1.50,1e2,123456789012345678901]}]`,
  );
  await meet();
  assert.deepEqual(keyspace.get('nested'), { a: { b: [1, 2] }, c: true });
  assert.deepEqual(keyspace.get('both'), { $types: { pn_counter: 1, text: 'text' } });
  assert.deepEqual(keyspace.get('digits'), [1.5, 100, 123456789012345678901n]);
  keyspace.counter('visits').add(1);
  assert.deepEqual([keyspace.get('visits'), keyspace.types('visits')], [3, ['g_counter']]);
  assert.equal(keyspace.set('reals').has(3), true);
  keyspace.set('reals').delete(3);
  assert.deepEqual(keyspace.set('reals').values(), []);
});

test('the module prints doubles and finds visible characters as the native library does', async () => {
  const { keyspace } = await newDevice(daemon, 'parts');
  keyspace.register('large').set(123456789012345680000);
  assert.equal(keyspace.toJson('large'), '{"large":1.2345678901234568e+20}');
  keyspace.doc('doc').set(2 ** 60);
  assert.equal(keyspace.doc('doc').json(), '1152921504606846976.0');

  const note = keyspace.text('note');
  for (const [from, to] of [
    ['🇩🇪', '🇩🇰'],
    ['👍🏻', '👍🏿'],
    ['e\u0301', 'e\u0300'],
    ['\u1112\u1161', '\u1112\u1165'],
  ]) {
    note.assign(from);
    const anchors = [note.anchor(0, 'right'), note.anchor(from.length / 2, 'left')];
    note.assign(to);
    assert.equal(
      note.find(anchors[0]),
      note.find(anchors[1]),
      `the first half of ${from} must be erased, too`,
    );
  }
});
