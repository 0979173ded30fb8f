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
