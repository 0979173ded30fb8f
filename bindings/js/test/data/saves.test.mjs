// The law of saves: without a concurrent edit, a save that succeeds reads back as what was saved. Otherwise it fails.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';

import { SynclineError } from '../../dist/core/errors.js';
import { counter, text } from '../../dist/data/index.js';
import { newKeyspace } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

const NAMES = ['id', 'title', 'due', 'n', 'a/b~', '', '0', '-', '__proto__', 'toJSON'];
const NUMBERS = [0, -0, 1, -7, 0.1, 1.5, 5e-324, 1e300, 1e15, 1234567890123456, 2 ** 53 - 1];
// Neighbours among these are the same double.
const LONG = [
  2 ** 53,
  2n ** 53n,
  2n ** 53n + 1n,
  2 ** 63,
  2n ** 63n - 1n,
  2n ** 63n,
  -(2n ** 63n),
  2n ** 64n - 1n,
];
const HUGE = [1e20, 10n ** 20n, 10n ** 20n + 1n, -(10n ** 30n)];
const SCALARS = [
  null,
  true,
  false,
  '',
  '1',
  1n,
  ...NUMBERS,
  ...LONG,
  ...HUGE,
  new Date(0),
  new Date(2 ** 40),
];
const UNSAVABLE = [
  NaN,
  Infinity,
  new Date(NaN),
  new Map([[1, 2]]),
  new Set(),
  Uint8Array.of(1),
  () => 1,
  '\ud83c',
];

const isRecord = (value) => value !== null && Object.getPrototypeOf(value ?? 0) === Object.prototype;
const recordOf = (random, make) =>
  Object.fromEntries(Array.from({ length: random.below(5) }, () => [random.pick(NAMES), make()]));

function generated(random, depth = 0) {
  const kind = random.below(depth < 3 ? 12 : 8);
  if (kind >= 10) return recordOf(random, () => generated(random, depth + 1));
  if (kind >= 8) return Array.from({ length: random.below(4) }, () => generated(random, depth + 1));
  if (kind === 7) return random.below(8) === 0 ? random.pick(UNSAVABLE) : undefined;
  if (kind === 6) return random.pick([text(random.text(4)), counter(random.below(9)), random.text(4)]);
  return random.pick(kind < 2 ? [...LONG, ...HUGE] : SCALARS);
}

/** Returns what a form makes of a value: most of it stays, and some parts are changed, removed or added. */
function edited(random, value, depth = 0) {
  if (random.below(8) === 0) return generated(random, depth);
  if (typeof value === 'bigint' || Math.abs(typeof value === 'number' && value) >= 2 ** 53)
    return random.pick([value, Number(value), BigInt(value), BigInt(value) + 1n]);
  if (Array.isArray(value)) {
    const elements = value.map((each) => edited(random, each, depth + 1));
    const added = random.below(2) ? [] : [generated(random, depth + 1)];
    return elements.toSpliced(random.below(value.length + 1), random.below(2), ...added);
  }
  if (!isRecord(value)) return value;
  const kept = Object.entries(value).map(([name, each]) => [name, edited(random, each, depth + 1)]);
  const added = random.below(2) ? [] : [[random.pick(NAMES), generated(random, depth + 1)]];
  return Object.fromEntries([...kept.filter(() => random.below(6) > 0), ...added]);
}

/** Returns whether `read` is the saved value. A number stands for all integers that round to it. */
function readsAs(read, saved) {
  if (typeof saved === 'number') return ['number', 'bigint'].includes(typeof read) && Number(read) === saved;
  if (typeof saved === 'bigint') return String(read) === String(saved) && typeof read !== 'string';
  if (typeof saved !== 'object' || saved === null) return read === saved;
  if (saved instanceof Date) return read === saved.toISOString();
  if (Array.isArray(saved))
    return (
      Array.isArray(read) &&
      read.length === saved.length &&
      saved.every((each, at) => readsAs(read[at], each))
    );
  if (typeof saved.toJSON === 'function') return readsAs(read, saved.toJSON());
  if (!isRecord(saved) || !isRecord(read)) return false;
  const members = Object.entries(saved).filter(([, member]) => member !== undefined);
  return (
    members.length === Object.keys(read).length && members.every(([name, each]) => readsAs(read[name], each))
  );
}

// Each way of saving returns false if it has reported a loss.
const ways = {
  'put()': (doc, value) => doc.put(value),
  'put() with what was read': (doc, value) => doc.put(value, doc.exists() ? doc.get() : {}),
  'save() with what was read': (doc, value) => doc.save(value, doc.get()),
  'save() with what was saved last': (doc, value, last) => doc.save(value, last),
};

for (const [name, save] of Object.entries(ways)) {
  test(`${name} reads back, or fails and changes nothing`, async () => {
    const [shop, counts] = [await newKeyspace(), { saved: 0, failed: 0 }];
    for (let seed = 0; seed < Number(process.env.SYNCLINE_TEST_SAVES ?? 250); ++seed) {
      const random = new Random(seed);
      const doc = shop.doc(`record/${seed}`).identifiedBy(random.pick(['', '', 'id']));
      const defaults = recordOf(random, () => random.pick(SCALARS));
      for (let round = 0, last; round < 4; ++round) {
        const [before, value] = [doc.json(), edited(random, doc.exists() ? doc.get() : defaults)];
        const story = () =>
          `seed ${seed}: ${before} saved as ${inspect(value, { depth: 9 })} is ${doc.json()}`;
        let outcome;
        try {
          outcome = save(doc, value, last);
        } catch (error) {
          assert.ok(error instanceof SynclineError && doc.json() === before, `${story()}, after ${error}`);
          ++counts.failed;
          continue;
        }
        if (outcome === false || !readsAs(doc.get(), value)) assert.fail(story());
        last = value;
        ++counts.saved;
      }
    }
    assert.ok(counts.failed > 10 && counts.saved > 3 * counts.failed, inspect(counts));
  });
}

test("a save with a base keeps the fields that the app doesn't know", async () => {
  const shop = await newKeyspace();
  for (let seed = 0; seed < 200; ++seed) {
    const random = new Random(seed);
    const doc = shop.doc(`record/${seed}`);
    const [known, value] = [0, 1].map(() => recordOf(random, () => random.pick(SCALARS)));
    const unknown = { newer: random.pick([...LONG, ...HUGE, null, [{}]]) };
    doc.put({ ...known, ...unknown });
    assert.equal(doc.save(value, known), true);
    assert.ok(readsAs(doc.get(), { ...value, ...unknown }), `seed ${seed}: ${doc.json()}`);
  }
});

test('save() returns false if an edit has lost to an erasure, and writes the rest', async () => {
  const doc = (await newKeyspace()).doc('order/7');
  assert.equal(doc.save({ status: 'open', address: { city: 'Bern' } }, undefined), true);
  const base = doc.get();
  doc.at('/address').erase();
  assert.equal(doc.save({ status: text('paid'), address: { city: text('Basel') } }, base), false);
  assert.deepEqual(doc.get(), { status: 'paid' });
  doc.erase();
  assert.equal(doc.save({ ...base, status: text('sent') }, base), false);
  assert.equal(doc.exists(), false);
});

test('a hidden edit is heard and found', async () => {
  const keyspace = await newKeyspace();
  const heard = [];
  keyspace.watch('', ({ events }) => heard.push(...events));
  assert.equal(keyspace.doc('order').save({ n: 2 }, { n: 1 }), false);
  const patch = [{ op: 'remove', path: '' }];
  assert.deepEqual(heard, [{ key: 'order', type: 'document', path: [], patch, onlyConflicts: true }]);
  assert.deepEqual([keyspace.keysWithConflicts(), keyspace.keys()], [['order'], []]);
  assert.equal(keyspace.doc('order').conflicts()[0].value, 2);
});

test('save() keeps a value that its base lacks as a conflict', async () => {
  const keyspace = await newKeyspace();
  for (const [key, note] of Object.entries({ plain: 'All fine', text: text('All fine') })) {
    const doc = keyspace.doc(key);
    doc.put({ title: 'Boiler', note: '' });
    const base = doc.get();
    assert.equal(doc.save({ ...base, note: 'Gas leak' }, base), true);
    assert.deepEqual(doc.conflicts(), []);
    assert.equal(doc.save({ ...base, note }, base), true);
    assert.equal(doc.get().note, 'All fine');
    assert.deepEqual(
      doc.conflicts().map(({ value }) => value),
      ['Gas leak'],
    );
  }
});

test('merge() and patch() keep a small change of a long integer', async () => {
  const doc = (await newKeyspace()).doc('k');
  const [odd, even] = [2n ** 53n + 1n, 2n ** 53n];
  doc.put({ merged: [odd], patched: [odd] });
  doc.merge({ merged: [even] });
  doc.patch([{ op: 'replace', path: '/patched', value: [even] }]);
  assert.deepEqual(doc.get(), { merged: [even], patched: [even] });
});

test('assign() with a base keeps what was typed since', async () => {
  const note = (await newKeyspace()).text('note');
  note.assign('red tulips');
  note.insert(0, 'Ten ');
  note.assign('red roses', 'red tulips');
  assert.equal(note.toString(), 'Ten red roses');
});
