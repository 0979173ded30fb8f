// Keepers, fronts and their links, with frames that the test moves by hand.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { Front, Keeper, SLOTS_MAX } from '../../dist/core/replication.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { batchesOf, newCore } from '../support/module.mjs';

const core = await newCore();

/** Moves frames between two links until there are none. */
function settle(a, b) {
  for (let moved = 1; moved > 0;) {
    const [down, up] = [a.takeFrames(), b.takeFrames()];
    for (const frame of down) b.receive(frame);
    for (const frame of up) a.receive(frame);
    moved = down.length + up.length;
  }
}

/** Links a front to a keeper, and borrows an actor for `shop`. */
function join(keeper, front, slot = 0) {
  const down = keeper.connectFront(slot);
  const up = front.connect();
  return { down, up, startsOver: front.borrow('shop', down.lend('shop')), settle: () => settle(down, up) };
}

function save(keeper, journal) {
  const entry = keeper.takeEntry();
  if (entry?.replaces) journal.length = 0;
  if (entry) journal.push(entry.bytes);
  return journal;
}

function newTab(keeper, slot = 0) {
  const front = Front.open(core);
  const link = join(keeper, front, slot);
  link.settle();
  return { front, link, shop: new Keyspace(front.replica, 'shop') };
}

test('a change is saved by the keeper, reaches another tab, and survives a restart', () => {
  const keeper = Keeper.open(core, []);
  const journal = save(keeper, []);
  const [first, second] = [newTab(keeper, 0), newTab(keeper, 1)];
  first.shop.counter('stock').add(3);
  const version = first.front.version('shop');
  assert.deepEqual([first.front.unsaved('shop'), first.link.up.peerHas('shop', version)], [1, false]);

  first.link.settle();
  second.link.settle();
  assert.deepEqual([first.front.unsaved('shop'), first.link.up.peerHas('shop', version)], [0, true]);
  assert.equal(second.shop.get('stock'), 3);

  const again = Keeper.open(core, save(keeper, journal));
  assert.equal(again.storeId, keeper.storeId);
  assert.deepEqual(again.keyspaces(), ['shop']);
  const { state, waiting, access } = again.delivery('shop');
  assert.deepEqual([state, waiting, access], ['offline', 1, null]);
  const front = Front.open(core);
  const link = join(again, front);
  assert.equal(front.isLoaded('shop'), false);
  link.settle();
  assert.equal(front.isLoaded('shop'), true);
  const shop = new Keyspace(front.replica, 'shop');
  shop.counter('stock').add(1);
  assert.deepEqual([shop.get('stock'), shop.writers()], [4, 1]);
});

test('a front sends its unsaved changes to the next keeper', () => {
  const keeper = Keeper.open(core, []);
  const tab = newTab(keeper);
  const journal = save(keeper, []);
  tab.shop.text('note').insert(0, 'unsaved');
  tab.link.settle();
  keeper.close();
  assert.equal(tab.link.down.state, 'ended');
  tab.link.up.close();

  const next = Keeper.open(core, journal);
  const link = join(next, tab.front);
  link.settle();
  assert.equal(link.startsOver, false);
  assert.equal(new Keyspace(next.replica, 'shop').get('note'), 'unsaved');
});

test('a front starts over with another journal, and its watchers hear of it', () => {
  const tab = newTab(Keeper.open(core, []));
  tab.shop.counter('stock').add(1);
  const batches = batchesOf(tab.shop, '');
  tab.link.up.close();
  const link = join(Keeper.open(core, []), tab.front);
  link.settle();
  assert.equal(link.startsOver, true);
  assert.equal(tab.shop.get('stock'), undefined);
  assert.deepEqual(
    batches.map((batch) => batch.reset),
    [true],
  );
});

test('work counts as synced once a peer has it, also after a restart', () => {
  const [keeper, hub] = [Keeper.open(core, []), Keeper.open(core, [])];
  const prefix = keeper.writeAs('default', 'user:ada');
  const hash = createHash('sha256').update('syncline://default/user:ada').digest();
  assert.deepEqual(prefix, new Uint8Array(hash.subarray(0, 10)));
  const atHub = new Keyspace(hub.replica, 'shop');
  const tab = newTab(keeper);
  tab.shop.counter('stock').add(2);
  tab.link.settle();

  const link = keeper.connectHub();
  assert.equal(link.state, 'greeting');
  settle(link, hub.connectHub());
  assert.equal(atHub.get('stock'), 2);
  assert.equal(link.peerHas('shop', keeper.version('shop')), true);
  assert.ok(link.dueIn() <= 1000);
  assert.equal(Keeper.open(core, save(keeper, [])).delivery('shop').waiting, 0);
});

test('the journal of the native library opens, and damage is reported or salvaged', () => {
  const golden = readFileSync(
    new URL('../../../../tests/store/golden_journal/format-1.journal', import.meta.url),
  );
  const keeper = Keeper.open(core, [golden.subarray(0, 99), golden.subarray(99)]);
  assert.equal(
    new Keyspace(keeper.replica, 'shop').toJson(),
    '{"note":"hello","prices":{"milk":2},"stock":5}',
  );
  assert.equal(keeper.wasSalvaged, false);

  const torn = golden.subarray(0, -20);
  assert.throws(() => Keeper.open(core, [torn]), { code: 'damaged' });
  assert.equal(Keeper.open(core, [torn], { mayBeTorn: true }).wasSalvaged, true);
  const damaged = [golden, new Uint8Array(100).fill(7)];
  assert.throws(() => Keeper.open(core, damaged, { mayBeTorn: true }), { code: 'damaged' });
  assert.equal(Keeper.open(core, damaged, { salvage: true }).takeEntry().replaces, true);
});

test('wrong bytes and wrong calls end no more than the link', () => {
  const keeper = Keeper.open(core, []);
  const tab = newTab(keeper, SLOTS_MAX - 1);
  tab.link.down.receive(new Uint8Array(64).fill(255));
  assert.equal(tab.link.down.state, 'ended');
  assert.throws(() => tab.link.down.lend('shop'), { code: tab.link.down.error.code });
  assert.throws(() => keeper.connectFront(SLOTS_MAX), { code: 'invalid_argument' });
  assert.throws(() => tab.front.borrow('shop', new Uint8Array(3)), { code: 'malformed' });
  keeper.close();
  keeper.close();
  assert.throws(() => keeper.takeEntry(), { code: 'closed' });
  assert.deepEqual(tab.link.down.takeFrames(), []);
  assert.equal(core.failure, undefined);
});

test('a front takes a large keyspace as a copy, and then syncs like any other', () => {
  const keeper = Keeper.open(core, []);
  const former = newTab(keeper);
  former.shop.counter('stock').add(1);
  former.shop.text('note').assign('tea');
  former.link.settle();
  former.front.close();
  assert.equal(keeper.copy('shop'), undefined);
  const kept = new Keyspace(keeper.replica, 'shop');
  kept.update((tx) => {
    for (let n = 0; n < 66_000; ++n) tx.map('map').set(`field ${n}`, n);
  });
  kept.map('map').delete('field 7');

  const front = Front.open(core);
  const [down, up] = [keeper.connectFront(0), front.connect()];
  settle(down, up);
  const loan = down.lend('shop');
  front.paste('shop', loan, keeper.copy('shop'));
  assert.deepEqual([front.borrow('shop', loan), front.isLoaded('shop')], [false, true]);
  const shop = new Keyspace(front.replica, 'shop');
  shop.counter('stock').add(10);
  shop.text('note').splice(3, 0, 's');
  kept.counter('stock').add(100);
  front.paste('shop', down.lend('shop'), keeper.copy('shop')); // It has no effect on an open keyspace.
  settle(down, up);
  assert.deepEqual([shop.get('stock'), kept.get('note'), front.unsaved('shop')], [111, 'teas', 0]);
  assert.deepEqual([shop.digest(), shop.writers()], [kept.digest(), 2]);
  assert.ok(shop.toJson() === kept.toJson());
});

test('a keeper holds the journal that it opens only once, and follows large changes of it', async () => {
  const fill = (keeper, from, to, byte) =>
    new Keyspace(keeper.replica, 'shop').update((tx) => {
      for (let n = from; n < to; ++n) tx.register(`${n}`).set(new Uint8Array(60_000).fill(byte));
    });
  const first = Keeper.open(core, []);
  const journal = save(first, []);
  for (let from = 0; from < 300; from += 10) fill(first, from, from + 10, 1);
  save(first, journal);
  const fresh = await newCore();
  const before = fresh.memory.length;
  const keeper = Keeper.open(fresh, journal);
  assert.ok(fresh.memory.length - before < 1.8 * journal.reduce((sum, entry) => sum + entry.length, 0));
  fill(keeper, 50, 250, 2);
  const shop = new Keyspace(keeper.replica, 'shop');
  assert.deepEqual(
    ['49', '50', '249', '250'].map((key) => shop.get(key)[59_999]),
    [1, 2, 2, 1],
  );
});

test('the entries of the largest database are read, and larger ones are refused', async () => {
  const zeros = (mib) => Array(mib).fill(new Uint8Array(2 ** 20));
  const ownCore = await newCore();
  assert.throws(() => Keeper.open(ownCore, zeros(770)), { code: 'damaged' });
  assert.throws(() => Keeper.open(ownCore, zeros(1_025)), { code: 'too_large' });
});
