import assert from 'node:assert/strict';
import { test } from 'node:test';

import { text } from '../../dist/data/index.js';
import { newKeyspace } from '../support/module.mjs';

const scalars = [
  null,
  true,
  false,
  0,
  -0,
  -1,
  2 ** 40,
  -(2 ** 53) + 1,
  2n ** 63n - 1n,
  -(2n ** 63n),
  0.5,
  1e300,
  NaN,
];
scalars.push(
  -Infinity,
  '',
  'tea',
  '\uFEFFgrün\0🍎',
  'long '.repeat(5000),
  new Uint8Array(),
  Uint8Array.of(0, 255),
);

test('every kind of scalar comes back from registers, maps, sets and lists', async () => {
  const shop = await newKeyspace();
  for (const value of scalars) {
    shop.register('register').set(value);
    shop.map('map').set('field', value);
    shop.list('list').push(value);
    assert.deepEqual([shop.register('register').get(), shop.map('map').get('field')], [value, value]);
  }
  assert.deepEqual(shop.get('list'), scalars);
  const elements = scalars.filter((value) => !(value?.length > 100));
  for (const value of elements) shop.set('set').add(value);
  assert.equal(shop.set('set').size, elements.length);
  assert.ok(elements.every((value) => shop.set('set').has(value)));
});

test('values that would not come back are refused', async () => {
  const shop = await newKeyspace();
  for (const bad of [
    undefined,
    {},
    [],
    2n ** 63n,
    '\udc00',
    `${'x'.repeat(100)}\ud800`,
    new Uint16Array(1),
  ]) {
    assert.throws(() => shop.register('r').set(bad), { code: 'invalid_argument' });
  }
  for (const bad of [undefined, 7, '\ud800'])
    assert.throws(() => shop.get(bad), { code: 'invalid_argument' });
  assert.throws(() => shop.register('r').set(new Uint8Array(3 << 20)), { code: 'too_large' });
  assert.deepEqual(shop.keys(), []);
});

test('a counter becomes a bigint beyond 2^53, and stops at 64 bits', async () => {
  const stock = (await newKeyspace()).counter('stock');
  assert.equal(stock.get(), 0);
  stock.add();
  stock.add(-3);
  assert.equal(stock.get(), -2);
  stock.add(2n ** 62n);
  assert.equal(stock.get(), 2n ** 62n - 2n);
  const addMost = () => stock.add(2n ** 63n - 1n);
  assert.throws(() => [addMost(), addMost(), addMost()], { code: 'overflow' });
  for (const bad of [0.5, NaN, '1', 2 ** 53])
    assert.throws(() => stock.add(bad), { code: 'invalid_argument' });
  stock.reset();
  assert.equal(stock.get(), 0);
});

test('sets, maps and registers delete and clear', async () => {
  const shop = await newKeyspace();
  const [cart, names, theme] = [shop.set('cart'), shop.map('names'), shop.register('theme')];
  for (const item of ['tea', 'jam', 'fig']) cart.add(item);
  for (const name of ['a', '__proto__', 'b']) names.set(name, 1);
  theme.set('dark');
  cart.delete('jam');
  names.delete('a');
  assert.deepEqual(cart.values(), ['fig', 'tea']);
  assert.deepEqual(Object.keys(names.toObject()), ['__proto__', 'b']);
  assert.deepEqual([names.size, names.has('a'), names.has('b'), cart.has('jam')], [2, false, true, false]);
  for (const object of [cart, names, theme]) object.clear();
  assert.deepEqual([cart.values(), names.toObject(), theme.get(), shop.keys()], [[], {}, undefined, []]);
});

test('a list has scalars and documents, and a handle follows its element', async () => {
  const todo = (await newKeyspace()).list('todo');
  todo.push({ title: text('Pay'), done: false });
  todo.insert(0, 'rest');
  const pay = todo.doc(1);
  const { id } = todo.items()[1];
  todo.move(1, 0);
  pay.at('/title').text().insert(3, ' rent');
  todo.doc({ id }).merge({ done: true });
  todo.set(1, 'sleep');
  assert.deepEqual(todo.values(), [{ title: 'Pay rent', done: true }, 'sleep']);
  assert.deepEqual(todo.items()[0], { id, value: pay.get() });
  assert.throws(() => todo.set(1, {}), { code: 'wrong_type' });
  todo.erase(0);
  assert.equal(pay.get(), undefined);
  assert.throws(() => pay.put({}), { code: 'invalid_argument' });
  for (const bad of [2, -1, 0.5, 2 ** 32])
    assert.throws(() => todo.insert(bad, 1), { code: 'invalid_argument' });
  assert.throws(() => todo.push({ bad: NaN }), { code: 'invalid_argument' });
  assert.equal(todo.length, 1);
});

test('a key keeps its type until it is erased', async () => {
  const shop = await newKeyspace();
  const writes = {
    lww_map: () => shop.map('key').set('a', 1),
    document: () => shop.doc('key').put({}),
    text: () => shop.text('key').insert(0, 'a'),
    pn_counter: () => shop.counter('key').add(1),
    or_set: () => shop.set('key').add(1),
    list: () => shop.list('key').push(1),
    lww_register: () => shop.register('key').set(1),
  };
  for (const [type, write] of Object.entries(writes)) {
    write();
    for (const other of Object.values(writes))
      if (other !== write) assert.throws(other, { code: 'wrong_type' });
    write();
    assert.deepEqual(shop.types('key'), [type]);
    shop.erase('key');
    assert.equal(shop.has('key'), false);
  }
});

test('reads and removals of another type fail, instead of finding nothing', async () => {
  const shop = await newKeyspace();
  const [map, set, list] = [shop.map('key'), shop.set('key'), shop.list('key')];
  const [text, counter, register] = [shop.text('key'), shop.counter('key'), shop.register('key')];
  const types = {
    document: [() => shop.doc('key').put(['eve'])],
    lww_map: [() => map.set('eve', 1), () => map.get('eve'), () => map.toObject(), () => map.clear()],
    or_set: [() => set.add('eve'), () => set.has('eve'), () => set.size, () => set.clear()],
    list: [() => list.push('eve'), () => list.length, () => list.items()],
    text: [() => text.insert(0, 'eve'), () => text.toString(), () => text.length],
    pn_counter: [() => counter.add(1), () => counter.get(), () => counter.reset()],
    lww_register: [() => register.set('eve'), () => register.get()],
    or_map: [() => shop.objectMap('key').counter('n').add(1), () => shop.objectMap('key').counter('n').get()],
  };
  for (const [type, [write]] of Object.entries(types)) {
    const others = Object.entries(types).flatMap(([other, [, ...calls]]) => (other === type ? [] : calls));
    for (const call of others) call();
    write();
    for (const call of others) assert.throws(call, { code: 'wrong_type' }, `${call} on ${type}`);
    assert.equal(shop.doc('key').exists(), type === 'document');
    shop.erase('key');
  }
});

test('keys are the same array until one comes or goes', async () => {
  const shop = await newKeyspace();
  for (const key of ['b/2', 'a', 'b/1', 'b/1\0', 'c']) shop.counter(key).add(1);
  const before = shop.keys('b/');
  assert.deepEqual(before, ['b/1', 'b/1\0', 'b/2']);
  shop.counter('b/1').add(1);
  shop.counter('d').add(1);
  assert.equal(shop.keys('b/'), before);
  shop.counter('b/2').reset();
  assert.deepEqual(shop.keys('b/'), ['b/1', 'b/1\0']);
  shop.update((tx) => {
    for (let i = 0; i < 100; ++i) tx.register(`b/x${i}`).set(i);
    assert.equal(tx.keys('b/').length, 102);
  });
  assert.equal(shop.keys('b/').length, 102);
  assert.equal(shop.toJson('a'), '{"a":1}');
});
