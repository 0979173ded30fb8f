import assert from 'node:assert/strict';
import { test } from 'node:test';

import { counter, pointer, text } from '../../dist/data/index.js';
import { batchesOf, newKeyspace } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

const order = { status: 'open', lines: [{ id: 1, item: 'tea' }], address: { city: 'Bern' } };

test('a document reads back as it was put, frozen at every level', async () => {
  const doc = (await newKeyspace()).doc('order/7');
  assert.equal(doc.get(), undefined);
  assert.equal(doc.exists(), false);
  doc.put(order);
  assert.deepEqual(doc.get(), order);
  assert.throws(() => (doc.get().lines[0].item = 'jam'), TypeError);
  assert.equal(doc.at('/lines').at('/0/item').get(), 'tea');
  assert.equal(doc.at('/lines').length, 1);
  assert.equal(doc.at('/address').json(), '{"city":"Bern"}');
});

test('a read is the same object until it changes, and so are its unchanged parts', async () => {
  const shop = await newKeyspace();
  shop.doc('order/7').put(order);
  const before = shop.get('order/7');
  shop.doc('order/8').put(order);
  shop.doc('order/7').put(order);
  shop.doc('order/7').at('/status').set('open');
  assert.equal(shop.get('order/7'), before);

  shop.doc('order/7').at('/lines').insert(0, { id: 2, item: 'jam' });
  const after = shop.get('order/7');
  assert.deepEqual(after.lines, [{ id: 2, item: 'jam' }, ...order.lines]);
  assert.equal(after.address, before.address);
  assert.equal(after.lines[1], before.lines[0]);
  assert.ok(Object.isFrozen(after) && Object.isFrozen(after.lines));
});

test('merge, patch, move and erase edit a document', async () => {
  const doc = (await newKeyspace()).doc('order/7');
  doc.put(order);
  doc.merge({ status: 'paid', address: null, note: undefined });
  doc.patch([{ op: 'add', path: '/lines/-', value: { id: 2 } }]);
  doc.at('/lines').push({ id: 3 });
  doc.at('/lines').move(2, 0);
  doc.at('/lines/1').erase();
  assert.deepEqual(doc.get(), { status: 'paid', lines: [{ id: 3 }, { id: 2 }] });
  assert.throws(() => doc.patch([{ op: 'test', path: '/status', value: 'open' }]), { code: 'aborted' });
  doc.erase();
  assert.throws(() => doc.at('/status').set('open'), { name: 'SynclineError', code: 'invalid_argument' });
  assert.equal(doc.get(), undefined);
});

test('put with a base keeps what has changed since', async () => {
  const doc = (await newKeyspace()).doc('order/7');
  doc.put(order);
  const base = doc.get();
  doc.merge({ status: 'paid' });
  doc.put({ ...base, note: 'ring twice' }, base);
  assert.deepEqual(doc.get(), { ...order, status: 'paid', note: 'ring twice' });
});

test('numbers and odd names come back exactly', async () => {
  const doc = (await newKeyspace()).doc('odd');
  const numbers = [2 ** 53 - 1, 2n ** 53n, -(10n ** 30n), 1e20, 1e300, 0.1, 5e-324, 1234567890123456, -1.5];
  const value = { numbers, '': [], 'a/b~': {}, text: ':12345678901234567890 "\\', '\uFEFF': [true, null] };
  doc.put(value);
  assert.deepEqual(doc.get(), value);
  assert.deepEqual(doc.at(pointer('a/b~')).get(), {});
  doc.put(JSON.parse('{"__proto__":{"admin":true},"n":1}'));
  doc.merge({ n: 2n ** 60n });
  assert.deepEqual(Object.keys(doc.get()), ['__proto__', 'n']);
  assert.equal(doc.get().admin, undefined);
  doc.put({ when: new Date(0) });
  assert.deepEqual(doc.get(), { when: '1970-01-01T00:00:00.000Z' });
});

test('what is not JSON is refused with its place, and nothing is written', async () => {
  const doc = (await newKeyspace()).doc('order/7');
  for (const bad of [
    NaN,
    Infinity,
    undefined,
    () => 1,
    Symbol(),
    new Map(),
    new Uint8Array(1),
    Buffer.of(1),
  ]) {
    assert.throws(() => doc.put({ lines: [bad] }), { code: 'invalid_argument', message: /at \/lines\/0/ });
  }
  assert.throws(() => doc.put({ half: '\ud83c' }), { code: 'invalid_argument' });
  assert.throws(() => doc.set(new Map()), { code: 'invalid_argument' });
  const cycle = {};
  cycle.self = cycle;
  assert.throws(() => doc.put(cycle), { code: 'too_large' });
  for (const bad of ['lines', '/a~2', 3]) assert.throws(() => doc.at(bad), { code: 'invalid_argument' });
  assert.equal(doc.exists(), false);
});

test('a document of the greatest depth fits the stack of the module', async () => {
  const shop = await newKeyspace();
  const batches = batchesOf(shop, '');
  let value = 1;
  for (let depth = 0; depth < 511; ++depth) value = depth % 2 ? [value] : { a: value };
  shop.doc('deep').put(value);
  shop.doc('deep').merge(value);
  assert.deepEqual(shop.get('deep'), value);
  assert.deepEqual(batches[0].events[0].patch, [{ op: 'add', path: '', value }]);
});

test('texts and counters inside a document read as plain values', async () => {
  const shop = await newKeyspace();
  const post = shop.doc('post/1');
  const batches = batchesOf(shop, 'post/');
  post.put({ body: text('Fresh 🍎'), likes: counter(2), replies: [] });
  assert.equal(batches.length, 1);
  post.at('/body').text().insert(8, 's');
  post.at('/likes').counter().add(3);
  assert.deepEqual(post.get(), { body: 'Fresh 🍎s', likes: 5, replies: [] });
  assert.equal(post.at('/likes').counter().get(), 5);
  post.at('/likes').counter().reset();
  assert.equal(post.get().likes, 0);
});

test('each way of writing makes a text() a text, whose anchors follow a later put', async () => {
  const doc = (await newKeyspace()).doc('post/1');
  doc.put({ put: text('ab'), all: [] });
  doc.merge({ merged: { 'a/b': text('ab') } });
  doc.at('/all').push({ body: text('ab') });
  doc.at('/all').insert(0, text('ab'));
  doc.at('/all/-').put([text('ab')]);
  for (const place of ['/put', '/merged/a~1b', '/all/0', '/all/1/body', '/all/2/0']) {
    const anchor = doc.at(place).text().anchor(1);
    doc.at(place).put('xxab');
    assert.equal(doc.at(place).text().find(anchor), 3, place);
  }
  assert.throws(() => doc.patch([{ op: 'add', path: '/a', value: text() }]), { code: 'invalid_argument' });
});

test('a pointer in the wrong place erases and replaces nothing', async () => {
  const shop = await newKeyspace();
  shop.doc('k').put({ a: 1, b: 2 });
  const calls = [
    () => shop.doc('k').erase('/a'),
    () => shop.erase('k', { pointer: '/a' }),
    () => shop.doc('k', '/a').put(5),
    ...['put', 'putIfAbsent', 'save', 'set', 'merge', 'mergeExisting'].flatMap((write) =>
      [5, 'x', null, { c: 3 }].map((value) => () => shop.doc('k')[write]('/a', value)),
    ),
    ...['get', 'json', 'exists', 'conflicts'].map((read) => () => shop.doc('k')[read]('/a')),
    () => shop.doc('k').merge('{"a":5}'),
    () => shop.doc('k').at('/lines').push('tea', 'jam'),
    () => shop.list('lines').push('tea', 'jam'),
  ];
  for (const call of calls) assert.throws(call, { code: 'invalid_argument' });
  assert.deepEqual(shop.get('k'), { a: 1, b: 2 });
  shop.doc('k').at('/a').put('/home', 1);
  assert.deepEqual(shop.get('k'), { a: '/home', b: 2 });
  ['k'].forEach(shop.erase, shop);
  assert.equal(shop.get('k'), undefined);
});

test('a small change of a long integer is saved', async () => {
  const doc = (await newKeyspace()).doc('k');
  for (const n of [2n ** 53n + 1n, 2n ** 53n]) {
    doc.put({ n });
    assert.equal(doc.json(), `{"n":${n}}`);
  }
});

test('a large document that follows its patches reads like its JSON', async () => {
  const random = new Random(1);
  const shop = await newKeyspace();
  const doc = shop.doc('board');
  const task = (id) => ({ id, title: random.text(5), 'a/b': [id], note: text('Hi'), likes: counter(0) });
  const fill = () => doc.put({ tasks: Array.from({ length: 100 }, (_, id) => task(id)) });
  let lastId = 100;
  const any = () => random.below(doc.at('/tasks').length);
  const edits = [
    (step) => doc.at(`/tasks/${any()}/title`).set(step),
    (step) => doc.at(`/tasks/${any()}/m${random.below(3)}`).set({ step: 2n ** 60n + BigInt(step) }),
    () => doc.at(`/tasks/${any()}/m${random.below(3)}`).erase(),
    (step) => doc.at(`/tasks/${any()}/a~1b`).set([step, null]),
    () => doc.at(`/tasks/${any()}/note`).text().splice(0, 0, random.text(2)),
    () => doc.at(`/tasks/${any()}/likes`).counter().add(1),
    () => doc.at('/tasks').insert(any(), task(++lastId)),
    () => doc.at(`/tasks/${any()}`).erase(),
    () => doc.at('/tasks').move(any(), any()),
  ];
  const abort = (step) => () => {
    edits[0](step);
    throw new Error('undone');
  };
  fill();
  for (let step = 0; step < 600; ++step) {
    const before = doc.get();
    const count = step % 200 === 100 ? 70 : 1 + random.below(2);
    for (let left = count; left > 0; --left) random.pick(edits)(step);
    if (step % 50 === 0) assert.throws(() => shop.update(abort(step)), /undone/);
    if (step % 250 === 249) shop.erase('board') && fill();
    let fresh;
    shop.update(() => void (fresh = doc.get()));
    for (const value of [doc.get(), shop.get('board')]) {
      assert.deepEqual(value, fresh, `step ${step}`);
      assert.deepEqual(value.tasks.map(Object.keys), fresh.tasks.map(Object.keys));
      assert.ok(Object.isFrozen(value.tasks) && value.tasks.every(Object.isFrozen));
    }
    const kept = doc.get().tasks.filter((each) => before.tasks.includes(each));
    if (step % 250 !== 249) assert.ok(kept.length >= before.tasks.length - count, `step ${step}`);
  }
});

test("the module reads and prints numbers and escapes like the host's JSON", async () => {
  const shop = await newKeyspace();
  shop.register('text').set('\u0001\u001f');
  assert.equal(shop.toJson('text'), '{"text":"\\u0001\\u001f"}');
  for (const json of ['0.1', '-1.5e-7', '5e-324', '1.7976931348623157e308', '2.2250738585072011e-308']) {
    shop.doc('n').putJson(json);
    assert.equal(shop.get('n'), JSON.parse(json));
  }
  shop.doc('n').set(2 ** 65);
  assert.equal(Number(shop.doc('n').json()), 2 ** 65);
});
