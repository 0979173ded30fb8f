// Two users save forms with one base. What nobody touched stays, online and offline.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Front, Keeper } from '../../dist/core/replication.js';
import { counter, text, whole } from '../../dist/data/index.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { newCore } from '../support/module.mjs';

/** Returns two writers of one keyspace, and a function that exchanges their changes. */
async function newPeers() {
  const core = await newCore();
  const keeper = Keeper.open(core, []);
  const links = [];
  const sync = () => {
    for (let moved = 1; moved > 0;) {
      moved = 0;
      for (const [from, to] of links) {
        for (const frame of from.takeFrames()) {
          to.receive(frame);
          ++moved;
        }
      }
    }
  };
  const [adas, bobs] = [0, 1].map((slot) => {
    const front = Front.open(core);
    const [down, up] = [keeper.connectFront(slot), front.connect()];
    front.borrow('shop', down.lend('shop'));
    links.push([down, up], [up, down]);
    sync();
    return new Keyspace(front.replica, 'shop');
  });
  return { adas, bobs, sync };
}

/** Each case has a base, what Ada saves, and what Bob saves after her. Returns the documents. */
async function afterSaves(cases, isOnline) {
  const { adas, bobs, sync } = await newPeers();
  cases.forEach(({ base }, at) => adas.doc(`${at}`).put(base));
  sync();
  cases.forEach(({ base, hers }, at) => assert.ok(adas.doc(`${at}`).save(hers, base)));
  if (isOnline) sync();
  cases.forEach(({ base, his }, at) => assert.ok(bobs.doc(`${at}`).save(his, base)));
  sync();
  return cases.map((_, at) => adas.doc(`${at}`));
}

const pairs = (ones, others = ones) => ones.flatMap((one) => others.map((other) => [one, other]));

for (const isOnline of [false, true]) {
  const when = isOnline ? 'online' : 'offline';

  test(`${when}, a list keeps what nobody removed, and each addition`, async () => {
    const base = ['a', 'b', 'c'];
    const rests = [base, ...base.map((gone) => base.filter((each) => each !== gone))];
    const edits = (added) => rests.flatMap((rest) => [rest, [...rest, added]]);
    const cases = pairs(edits('x'), edits('y')).map(([hers, his]) => ({ base, hers, his }));
    cases.push({ base, hers: [...base, 'x'], his: [...base, 'x'] });
    const docs = await afterSaves(cases, isOnline);
    cases.forEach(({ hers, his }, at) => {
      const kept = base.filter((each) => hers.includes(each) && his.includes(each));
      const added = [...hers, ...his].filter((each) => !base.includes(each));
      const found = [...docs[at].get(), ...docs[at].conflicts().map(({ value }) => value)];
      assert.deepEqual(found.sort(), [...kept, ...added], `${hers} and ${his}`);
    });
  });

  test(`${when}, a declared field takes the edits of both, and nothing else`, async () => {
    const form = ([note, stock]) => ({ note: text(note), stock: counter(stock) });
    const edits = pairs(pairs(['b\n', 'a\nb\n'], [10, 7]), pairs(['b\n', 'b\nc\n'], [10, 7, 11]));
    const base = { note: 'b\n', stock: 10 };
    const cases = edits.map(([hers, his]) => ({ base, hers: form(hers), his: form(his) }));
    const docs = await afterSaves(cases, isOnline);
    edits.forEach(([hers, his], at) => {
      const { note, stock } = docs[at].get();
      const assigned = [hers[1], his[1]].filter((each) => each !== 10);
      const numbers = [stock, ...docs[at].conflicts().map(({ value }) => value)];
      assert.equal(note, hers[0] + his[0].slice(2));
      assert.deepEqual(numbers.sort(), assigned.length > 0 ? assigned.sort() : [10]);
    });
  });

  test(`${when}, a default leaves what a peer has written`, async () => {
    const written = { note: 'Allergic', stock: 7 };
    const forms = [written, { note: text('Allergic'), stock: counter(7) }];
    const his = { note: text(), stock: counter() };
    const cases = pairs([{}, { note: null, stock: null }], forms).map(([base, hers]) => ({
      base,
      hers,
      his,
    }));
    assert.deepEqual(
      (await afterSaves(cases, isOnline)).map((doc) => doc.get()),
      cases.map(() => written),
    );
  });
}

test('the default of a put() or merge() yields, also in a new record', async () => {
  const { adas, bobs, sync } = await newPeers();
  for (const key of ['put', 'merge']) adas.doc(key).put({});
  sync();
  const keys = ['put', 'merge', 'new'];
  for (const key of keys) adas.doc(key).put({ note: 'Allergic' });
  for (const key of keys) bobs.doc(key)[key === 'merge' ? 'merge' : 'put']({ note: text() });
  sync();
  for (const key of keys) {
    assert.deepEqual([bobs.get(key), bobs.doc(key).conflicts()], [{ note: 'Allergic' }, []], key);
  }
});

test('what equals its base writes nothing', async () => {
  const { adas, bobs, sync } = await newPeers();
  const base = { note: 'Healthy', stock: 10 };
  adas.doc('k').put(base);
  sync();
  adas.doc('k').put({});
  bobs.doc('k').save({ note: text('Healthy'), stock: counter(10n) }, base);
  bobs.doc('k').at('/note').text().assign('Healthy', 'Healthy');
  sync();
  assert.deepEqual(bobs.get('k'), {});
});

test('a form keeps its own base, so its second save repeats no edit', async () => {
  const { adas, bobs, sync } = await newPeers();
  adas.doc('visit').put({ note: text('Ok.'), doses: counter(0), room: 1 });
  sync();
  const form = adas.doc('visit').form();
  const edited = { ...form.base, note: 'Ok. Bties.', doses: 3 };
  assert.ok(form.save(edited));
  bobs.doc('visit').at('/room').set(2);
  sync();
  edited.note = 'Ok. Bites.';
  assert.ok(form.save(edited));
  assert.deepEqual(adas.get('visit'), { note: 'Ok. Bites.', doses: 3, room: 2 });
});

test('a form writes again what a cancelled update has taken back', async () => {
  const { adas } = await newPeers();
  adas.doc('k').put({ title: 'Old', note: text('a') });
  const form = adas.doc('k').form();
  const cancelled = () => {
    form.save({ title: 'New', note: 'a b' });
    form.save({ title: 'New', note: 'a b c' });
    throw new RangeError();
  };
  assert.throws(() => adas.update(cancelled), RangeError);
  assert.deepEqual(form.base, { title: 'Old', note: 'a' });
  assert.ok(form.save({ title: 'New', note: 'a b c' }));
  assert.deepEqual(adas.get('k'), { title: 'New', note: 'a b c' });
});

test('after a save that returned false, a form repeats only the edits of what was erased', async () => {
  const { adas } = await newPeers();
  const [doc, start] = [adas.doc('k'), { note: text('a'), address: { city: 'Bern' } }];
  const edited = { note: 'a b', address: { city: 'Basel' } };
  for (const erased of ['/address', '']) {
    doc.put(start);
    const form = doc.form();
    doc.at(erased).erase();
    assert.equal(form.save(edited), false);
    assert.equal(form.save(edited), false);
    doc.at(erased).put(erased ? start.address : start);
    assert.equal(form.save(edited), true);
    assert.deepEqual(doc.get(), edited);
  }
});

test('a form whose key has got another record returns false each time', async () => {
  const { adas } = await newPeers();
  adas.doc('k').put({ guest: 'Ada', paid: false });
  const form = adas.doc('k').form();
  adas.erase('k');
  adas.doc('k').put({ guest: 'Bob', paid: false });
  assert.equal(form.save({ guest: 'Ada', paid: true }), false);
  assert.equal(form.save({ guest: 'Ada', paid: true }), false);
  assert.deepEqual(adas.get('k'), { guest: 'Bob', paid: false });
});

test('a save declares a new element that a peer has shifted', async () => {
  const { adas, bobs, sync } = await newPeers();
  const base = { lines: [{ id: 1, note: 'a' }] };
  adas.doc('k').put({ lines: [{ id: 2, note: 'b' }, ...base.lines] });
  assert.ok(adas.doc('k').save({ lines: [...base.lines, { id: 3, note: text('c\nd\n') }] }, base));
  sync();
  adas.doc('k').at('/lines/2/note').put('c!\nd\n');
  bobs.doc('k').at('/lines/2/note').put('c\nd!\n');
  sync();
  assert.equal(adas.get('k').lines[2].note, 'c!\nd!\n');
});

test('each way to write a whole value keeps it whole', async () => {
  const { adas, bobs, sync } = await newPeers();
  const geo = whole({ lat: 1, lng: 2 });
  const doc = adas.doc('k');
  doc.put({ put: geo });
  doc.save({ save: geo }, {});
  doc.merge({ merge: geo });
  doc.at('/set').set(geo);
  assert.ok(doc.at('/default').putIfAbsent(geo));
  doc.at('/list').push(geo);
  sync();
  const places = ['/put', '/save', '/merge', '/set', '/default', '/list/0'];
  for (const place of places) {
    doc.at(`${place}/lat`).set(5);
    bobs.doc('k').at(`${place}/lng`).set(6);
  }
  sync();
  const conflicts = doc.conflicts().map(({ pointer }) => pointer);
  assert.deepEqual(conflicts.sort(), places.sort());
});
