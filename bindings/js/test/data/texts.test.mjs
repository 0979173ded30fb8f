import assert from 'node:assert/strict';
import { test } from 'node:test';

import { text } from '../../dist/data/index.js';
import { edited, newKeyspace } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

const homes = {
  'under a key': (shop) => shop.text('note'),
  'in a document': (shop) => (shop.doc('note').put({ body: text() }), shop.doc('note').at('/body').text()),
  'in a list': (shop) => (shop.list('note').push(text()), shop.list('note').doc(0).text()),
};

for (const [home, textIn] of Object.entries(homes)) {
  test(`a text ${home} and its watcher follow random edits like a string`, async () => {
    const shop = await newKeyspace();
    const note = textIn(shop);
    const random = new Random(home);
    let expected = '';
    let followed = '';
    note.watch(({ edits }) => {
      followed = edited(followed, edits);
      assert.ok(edits.every(({ inserted }) => inserted.isWellFormed()));
    });
    for (let round = 0; round < 300; ++round) {
      shop.update(() => {
        for (let count = random.below(3); count >= 0; --count) {
          const [at, erased, inserted] = random.spliceOf(expected);
          note.splice(at, erased, inserted);
          expected = edited(expected, [{ at, erased, inserted }]);
        }
      });
      const [begin, end] = [random.below(expected.length + 3), random.below(expected.length + 3)];
      assert.deepEqual([note.toString(), followed, note.length], [expected, expected, expected.length]);
      assert.equal(note.slice(begin, end), expected.slice(begin, end));
    }
  });

  test(`a text ${home} has formats, anchors and undo in units of UTF-16`, async () => {
    const note = textIn(await newKeyspace());
    const history = note.history();
    note.assign('-🍎and 🍐');
    const anchor = note.anchor(7, 'right');
    const changes = [];
    note.watch((change) => changes.push(change));
    history.mark(7, 9, 'bold', true);
    assert.deepEqual(changes, [{ edits: [], local: true, reset: false, spansChanged: true }]);
    history.endStep();
    history.splice(1, 2, '🍋🍋');
    note.insert(0, '1 ');
    assert.deepEqual(note.spans(), [{ begin: 11, end: 13, attribute: 'bold', value: true }]);
    assert.equal(note.find(anchor), 11);

    assert.equal(history.undo(), 5);
    assert.equal(note.toString(), '1 -🍎and 🍐');
    history.undo();
    assert.deepEqual([note.spans(), history.undo()], [[], undefined]);
    history.redo();
    note.unmark(0, 11, 'bold');
    assert.deepEqual([note.spans(), history.redo(), note.slice(3, 7)], [[], 7, '🍋🍋']);
  });
}

test('an edit beyond the end or inside a surrogate pair changes nothing', async () => {
  const note = (await newKeyspace()).text('note');
  note.insert(0, 'a🍎');
  const code = 'invalid_argument';
  assert.throws(() => note.insert(2, 'x'), { code, message: /position 2 splits a surrogate pair/ });
  assert.throws(() => note.erase(1, 1), { code, message: /position 2 splits/ });
  assert.throws(() => note.mark(0, 2, 'bold', true), { code });
  assert.throws(() => note.mark(1, 0, 'bold', true), { code });
  assert.throws(() => note.mark(0, 1, 'bold', true, 'up'), { code });
  assert.throws(() => note.splice(3, 1), { code, message: /4 is beyond its length of 3/ });
  assert.throws(() => note.insert(0, '\ud83c'), { code });
  for (const bad of [-1, 0.5, NaN, 2 ** 32, '0']) assert.throws(() => note.splice(bad, 0, 'x'), { code });
  assert.equal(note.toString(), 'a🍎');
});

test('find takes anything that a peer may send', async () => {
  const note = (await newKeyspace()).text('note');
  note.insert(0, 'abc');
  for (const garbage of ['', '!', 'AAAAA', 'x'.repeat(1000), 7, null, {}])
    assert.equal(note.find(garbage), undefined);
  const random = new Random('anchors');
  const anchor = Buffer.from(note.anchor(2), 'base64url');
  for (let round = 0; round < 500; ++round) {
    const damaged = Buffer.from(anchor);
    damaged[random.below(damaged.length)] = random.below(256);
    assert.ok([undefined, 0, 1, 2, 3].includes(note.find(damaged.toString('base64url'))));
  }
});

test('a plain string in a document reads as a text, and any other value as an empty one', async () => {
  const doc = (await newKeyspace()).doc('post');
  doc.put({ body: 'a🍎b', likes: 3 });
  const body = doc.at('/body').text();
  assert.deepEqual(
    [body.toString(), body.length, body.find(body.anchor(3)), body.spans()],
    ['a🍎b', 4, 3, []],
  );
  assert.equal(doc.at('/likes').text().toString(), '');
  assert.throws(() => doc.at('/likes').text().insert(0, 'x'), { code: 'wrong_type' });
  body.erase(1, 2);
  assert.deepEqual(doc.get(), { body: 'ab', likes: 3 });
});

test('a history forgets its steps when an update that used it is cancelled', async () => {
  const shop = await newKeyspace();
  const history = shop.text('note').history();
  const cancelled = () => {
    history.splice(0, 0, 'lost');
    throw new RangeError();
  };
  assert.throws(() => shop.update(cancelled), RangeError);
  shop.text('note').insert(0, 'kept');
  assert.equal(history.undo(), undefined);
  assert.equal(shop.get('note'), 'kept');
});
