// Presence and waits in fronts of one keeper, without a hub. Time is virtual.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { SynclineError } from '../../dist/core/errors.js';
import { Front, Keeper } from '../../dist/core/replication.js';
import { LinkedKeyspace } from '../../dist/linked/index.js';
import { newCore, uncaughtIn } from '../support/module.mjs';

async function newBrowser() {
  let now = 0;
  const monotonicClock = () => now;
  const keeper = Keeper.open(await newCore({ monotonicClock }), []);
  keeper.writeAs('default', 'user:ada');
  const tabs = [];

  function carry() {
    for (let isBusy = true; isBusy;) {
      isBusy = false;
      for (const { board, up, down } of tabs) {
        const [fromTab, toTab] = [up.takeFrames(), down.takeFrames()];
        for (const frame of fromTab) down.receive(frame);
        for (const frame of toTab) up.receive(frame);
        board.tend();
        isBusy ||= fromTab.length + toTab.length > 0;
      }
    }
  }

  function run(milliseconds = 200) {
    for (const end = now + milliseconds; carry(), now < end;) now += 10;
  }

  async function openTab() {
    const front = Front.open(await newCore({ monotonicClock }));
    const slot = tabs.length;
    const tab = {
      front,
      connect() {
        [tab.up, tab.down] = [front.connect(), keeper.connectFront(slot)];
        front.borrow('board', tab.down.lend('board'));
      },
      disconnect() {
        tab.up.close();
        tab.down.close();
      },
    };
    tab.connect();
    tab.board = new LinkedKeyspace(front.replica, 'board', { checkWritable() {}, wrote() {}, pump() {} });
    tabs.push(tab);
    run();
    return tab;
  }

  return { run, first: await openTab(), second: await openTab(), openTab };
}

const shown = ({ board }) => board.presence.others.map(({ name, value }) => [name, value]);

test('tabs see each other offline, under the name of their user', async () => {
  const { run, first, second, openTab } = await newBrowser();
  const heard = [];
  second.board.presence.watch((others) => heard.push(others.map(({ value }) => value)));
  first.board.presence.set({ color: 'red' });
  run(20_000);
  assert.deepEqual(first.board.presence.value, { color: 'red' });
  assert.deepEqual(shown(first), []);
  assert.deepEqual(shown(await openTab()), [['user:ada', { color: 'red' }]]);

  first.board.presence.clear();
  run();
  assert.equal(first.board.presence.value, undefined);
  assert.deepEqual(heard, [[{ color: 'red' }], []]);
});

test('the list and its visitors are frozen, and the same objects until they change', async () => {
  const { run, first, second, openTab } = await newBrowser();
  first.board.presence.set({ at: [1, 2] });
  run();
  const before = second.board.presence.others;
  assert.ok([before, before[0], before[0].value, before[0].value.at].every(Object.isFrozen));
  second.board.presence.set('mine');
  run(11_000);
  assert.equal(second.board.presence.others, before);

  (await openTab()).board.presence.set(null);
  run();
  assert.equal(second.board.presence.others.length, 2);
  assert.ok(second.board.presence.others.includes(before[0]));
});

test('each cursor arrives after its text, and the newest one always does', async () => {
  const { run, first, second } = await newBrowser();
  const found = [];
  second.board.presence.watch(([{ value }]) =>
    found.push([second.board.text('note').find(value.cursor), value.at]),
  );
  const note = first.board.text('note');
  for (let at = 1; at <= 50; ++at) {
    note.insert(at - 1, 'x');
    first.board.presence.set({ cursor: note.anchor(at), at });
    run(10);
  }
  run();
  assert.ok(found.length > 1 && found.length <= 11, `${found.length} values in half a second`);
  assert.deepEqual(found.at(-1), [50, 50]);
  for (const [place, at] of found) assert.equal(place, at);
});

test('visitors vanish with a link, and return with the next one', async () => {
  const { run, first, second } = await newBrowser();
  first.board.presence.set(1);
  second.board.presence.set(2);
  run();
  first.disconnect();
  run();
  assert.deepEqual([shown(first), shown(second)], [[], []]);
  first.connect();
  first.board.rebind(first.front.replica);
  run();
  assert.deepEqual([shown(first), shown(second)], [[['user:ada', 2]], [['user:ada', 1]]]);

  first.board.end(new SynclineError('closed', 'closed by the test'));
  run();
  assert.deepEqual([shown(first), shown(second)], [[], []]);
  assert.throws(() => first.board.presence.set(1), { message: 'closed by the test' });
});

test('a value can be set inside an update', async () => {
  const { run, first, second } = await newBrowser();
  first.board.update((tx) => {
    tx.counter('n').add(1);
    first.board.presence.set('busy');
  });
  await Promise.resolve();
  run();
  assert.deepEqual(shown(second), [['user:ada', 'busy']]);
});

test('a wrong value is refused, and the former one stays', async () => {
  const { run, first, second } = await newBrowser();
  const largest = 'ä'.repeat(511);
  first.board.presence.set(largest);
  assert.throws(() => first.board.presence.set(`${largest}x`), { code: 'too_large' });
  const cycle = {};
  cycle.self = cycle;
  for (const value of [undefined, () => 1, 1n, cycle])
    assert.throws(() => first.board.presence.set(value), { code: 'invalid_argument' });
  run();
  assert.deepEqual(shown(second), [['user:ada', largest]]);
});

test("bytes that aren't JSON are left out", async () => {
  const { run, first, second } = await newBrowser();
  first.board.presence.set('json');
  run();
  const { core } = first.front.replica;
  const native = core.calls().presence_open(first.board.handle);
  core.input().bytes(Uint8Array.of(0x5b, 0xff, 0x22));
  core.check(core.calls().presence_set(native));
  run();
  assert.deepEqual(shown(second), []);
});

test('a watcher that throws stops no other', async () => {
  const { run, first, second } = await newBrowser();
  let calls = 0;
  second.board.presence.watch(() => assert.fail('thrown by the test'));
  const stop = second.board.presence.watch(() => ++calls);
  first.board.presence.set(1);
  assert.equal((await uncaughtIn(run)).length, 1);
  stop();
  first.board.presence.set(2);
  await uncaughtIn(run);
  assert.equal(calls, 1);
});

test('waits refuse wrong calls', async () => {
  const { board } = (await newBrowser()).first;
  const refusal = (message) => ({ code: 'invalid_argument', message });
  await assert.rejects(board.confirm(), refusal(/members/));
  await assert.rejects(board.confirm({ quorum: 1.5 }), refusal(/count/));
  for (const timeout of [-1, NaN, '5']) await assert.rejects(board.confirm({ timeout }), refusal(/timeout/));
  await assert.rejects(board.agree('text'), refusal(/function/));
  await assert.rejects(
    board.agree(() => {}),
    refusal(/agreed/),
  );
  let inside;
  board.update(() => void (inside = board.confirm()));
  await assert.rejects(inside, refusal(/outside of an update/));
});

test('a tab gets rights from another tab', async () => {
  const { run, first, second } = await newBrowser();
  first.board.boundedCounter('stock').add(10);
  run();
  const request = second.board.requestRights('stock', 4, { timeout: 100 });
  run();
  await request;
  assert.equal(first.board.boundedCounter('stock').rights().available, 6);
  assert.equal(second.board.boundedCounter('stock').rights().available, 4);
});
