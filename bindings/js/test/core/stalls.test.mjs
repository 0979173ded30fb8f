// A keyspace that comes no closer to its hub says so, as on a native device.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';

import WebSocket from 'ws';

import { Keeper } from '../../dist/core/replication.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { StatusBoard } from '../../dist/link/status.js';
import { until } from '../browser/harness/until.mjs';
import { startDaemon } from '../support/daemon.mjs';
import { newCore } from '../support/module.mjs';

test('a change that never reaches a talking hub is stalled, until it arrives', async (t) => {
  const daemon = await startDaemon();
  t.after(() => daemon.stop());
  let skippedMs = 0;
  const keeper = Keeper.open(await newCore({ monotonicClock: () => performance.now() + skippedMs }), []);
  const shop = new Keyspace(keeper.replica, 'shop');
  const link = keeper.connectHub();
  const socket = new WebSocket(`ws://${daemon.address}/v1/peer`, 'syncline');
  t.after(() => socket.terminate());
  socket.on('message', (frame) => link.receive(frame));
  await once(socket, 'open');

  const outgoing = [];
  const look = ({ sends }) => {
    outgoing.push(...link.takeFrames());
    keeper.takeEntry();
    if (sends) for (const frame of outgoing.splice(0)) socket.send(frame);
    const { state, cause } = keeper.delivery('shop');
    return [state, cause];
  };
  await until(() => look({ sends: true }), ['synced', null]);

  shop.counter('own').add(1);
  await until(async () => {
    await daemon.update('shop', [{ counter: 'other', add: 1 }]);
    skippedMs += 5_000;
    return look({ sends: false });
  }, ['sending', 'stalled']);
  await until(() => look({ sends: true }), ['synced', null]);
});

test("a tab's unsaved change is refused only if the hub is the cause", () => {
  const board = new StatusBoard(new Map([['shop', { progress: { unsaved: 1 } }]]));
  const stateWith = (cause) => {
    const delivery = {
      keyspace: 'shop',
      state: 'unavailable',
      loaded: true,
      connected: true,
      waiting: 0,
      cause,
    };
    board.setReport({
      connection: 'syncing',
      problem: null,
      work: [{ keyspace: 'shop', unsynced: 0, delivery }],
    });
    return board.delivery('shop').state;
  };
  assert.deepEqual(['stalled', 'damaged', 'no_access'].map(stateWith), ['sending', 'sending', 'refused']);
});
