// What the shared scenarios leave out: the reads of handles, deep nesting, and the numbers of JavaScript.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { openShop } from '../support/database.mjs';

test('each handle reads what it wrote, deep inside maps and lists', async (t) => {
  const { shop } = await openShop(t);
  const list = shop.objectMap('user', { type: 'g_map' }).list('rows');
  list.insertObject(0, 'or_map');
  const row = list.objects.objectMap(list.items()[0].id);
  row.counter('a').add(1);
  row.counter('b').add(2);
  row.flag('on', { type: 'dw_flag' }).set(true);
  row.multiRegister('color').set('red');
  row.uniques('guests').add('ada');
  row.histogram('ms').add(8);
  row.set('tags', { type: 'rw_set' }).add('new');
  row.map('home').set('city', 'Oslo');
  row.doc('json').put({ n: [1] });

  assert.deepEqual([row.counter('a').get(), row.counter('b').get()], [1, 2]);
  assert.deepEqual([row.flag('on', { type: 'dw_flag' }).get(), row.flag('off').get()], [true, false]);
  assert.deepEqual(row.multiRegister('color').values(), ['red']);
  assert.deepEqual([row.uniques('guests').count(), row.histogram('ms').count()], [1, 1]);
  assert.equal(row.histogram('none').quantile(0.5), undefined);
  assert.ok(row.set('tags').has('new'));
  assert.equal(row.map('home').get('city'), 'Oslo');
  assert.deepEqual(row.doc('json').at('/n').get(), [1]);
  assert.deepEqual(shop.get('user'), { rows: [row.toObject()] });

  list.erase(0);
  assert.throws(() => row.counter('a').add(1), { code: 'invalid_argument' });
});

test('a text in a map reports only its own edits', async (t) => {
  const { shop } = await openShop(t);
  const [page, heard] = [shop.objectMap('page'), []];
  page.text('title').watch(({ edits }) => heard.push(...edits));
  page.text('body').assign('jam');
  page.text('title').assign('tea');
  assert.deepEqual(heard, [{ at: 0, erased: 0, inserted: 'tea' }]);
});

test('a register that compares ranks whole numbers and fractions alike', async (t) => {
  const { shop } = await openShop(t);
  for (const doubles of [false, true]) {
    const best = shop.register(`best/${doubles}`, { type: 'max_register', doubles });
    for (const score of [2.5, 3, 1.5]) best.set(score);
    assert.equal(best.get(), 3);
  }
});

test('a type that does not fit is refused', async (t) => {
  const { shop } = await openShop(t);
  shop.counter('n').add(1);
  assert.throws(() => shop.counter('n', { type: 'or_set' }), { code: 'invalid_argument' });
  assert.throws(() => shop.counter('n', 'g_counter'), { code: 'invalid_argument' });
  assert.throws(() => shop.list('l').insertObject(0, 'tree'), { code: 'invalid_argument' });
  assert.throws(() => shop.boundedCounter('n').add(1), { code: 'wrong_type' });
  assert.throws(() => shop.boundedCounter('n').rights(), { code: 'wrong_type' });
  assert.throws(() => shop.objectMap('n').text('t').assign('a'), { code: 'wrong_type' });
  assert.throws(() => shop.objectMap('m', { type: 'g_map' }).delete('a'), { code: 'wrong_type' });
});

test('a request needs a peer only if rights are missing', async (t) => {
  const { shop } = await openShop(t);
  shop.boundedCounter('stock').add(2);
  await shop.requestRights('stock', 2);
  await assert.rejects(shop.requestRights('stock', 3), { code: 'no_peer' });
});
