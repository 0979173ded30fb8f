// Arguments beyond a limit take no memory of the module, and the app may write wherever its code runs.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { openShop } from '../support/database.mjs';

/** Returns a small array whose JSON has 2^levels strings. */
const doubled = (levels) => (levels === 0 ? 'x' : Array(2).fill(doubled(levels - 1)));

test('an argument that is far too large is refused before the module grows', async (t) => {
  const { db, shop } = await openShop(t);
  const long = 'x'.repeat(20 << 20);
  const before = shop.binding.core.memory.length;
  for (const call of [
    () => shop.counter(long).add(1),
    () => shop.get(long),
    () => shop.register('r').set(long),
    () => shop.register('r').set(new Uint8Array(long.length)),
    () => shop.map('m').set(long, 1),
    () => shop.set('s').add(long),
    () => shop.list('l').push(long),
    () => shop.text('t').insert(0, long),
    () => shop.doc('d').at(`/${long}`).set(1),
    () => shop.doc('d').set(long),
    () => shop.doc('d').put(Array(30).fill(long)),
    () => shop.doc('d').put(doubled(40)),
    () => shop.presence.set(doubled(40)),
  ])
    assert.throws(call, { code: 'too_large' }, String(call));
  await assert.rejects(db.keyspace(long), { code: 'too_large' });
  assert.deepEqual([shop.binding.core.memory.length, shop.keys()], [before, []]);
});

test('a string in a document may exceed the limit of other values', async (t) => {
  const { shop } = await openShop(t);
  const long = 'x'.repeat(2 << 20);
  shop.doc('d').set(long);
  shop.text('t').insert(0, long);
  assert.ok(shop.get('d') === long && shop.get('t') === long);
});

test('a loop sees the elements of its beginning, whatever it writes', async (t) => {
  const { shop } = await openShop(t);
  const names = ['a', 'b', 'c'];
  const loops = {
    keys: (to) => [
      (name) => to.counter(`k/${name}`).add(1),
      () => to.keys('k/').map((key) => key.slice(2)),
      (name) => to.erase(`k/${name}`),
    ],
    set: (to) => [
      (name) => to.set('s').add(name),
      () => to.set('s').values(),
      (name) => to.set('s').delete(name),
    ],
    map: (to) => [
      (name) => to.map('m').set(name, 1),
      () => Object.keys(to.map('m').toObject()),
      (name) => to.map('m').delete(name),
    ],
    list: (to) => [
      (name) => to.list('l').push(name),
      () => to.list('l').values(),
      () => to.list('l').erase(0),
    ],
  };
  for (const [kind, callsOf] of Object.entries(loops))
    for (const run of [(use) => use(shop), (use) => shop.update(use)]) {
      for (const key of shop.keys()) shop.erase(key);
      run((to) => {
        const [add, read, remove] = callsOf(to);
        names.forEach((name) => add(name));
        const seen = [];
        for (const name of read()) {
          seen.push(name);
          remove(name);
          add(`${name}2`);
        }
        assert.deepEqual([seen, read()], [names, ['a2', 'b2', 'c2']], kind);
      });
    }
});

test('a getter of a value may write while the value is written', async (t) => {
  const { shop } = await openShop(t);
  const order = {
    get number() {
      shop.counter('last').add(1);
      return shop.get('last');
    },
  };
  shop.doc('order').put(order);
  shop.list('orders').push(order);
  shop.doc('order').merge({ copy: order });
  assert.deepEqual(
    [shop.get('order'), shop.list('orders').values()],
    [{ number: 1, copy: { number: 3 } }, [{ number: 2 }]],
  );
});
