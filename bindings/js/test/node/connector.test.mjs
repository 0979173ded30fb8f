// How the package in Node chooses among the addresses of the hub's name.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';

import { Connector } from '../../dist/node/connector.js';

const nameWith = (...addresses) =>
  new Connector(async () => addresses.map((address) => ({ address, family: net.isIP(address) })));

/** Replaces connect(), and returns the sockets that it makes. They do only what the test emits. */
function fakeSockets(t) {
  const sockets = [];
  t.mock.method(net, 'connect', ({ host }) => {
    sockets.push(Object.assign(new net.Socket(), { host }));
    return sockets.at(-1);
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  t.mock.timers.enable({ apis: ['setTimeout'] });
  return sockets;
}

const nextTurn = () => new Promise(setImmediate);
const forever = new AbortController().signal;

/** Lets the first attempt succeed, and returns its address. */
async function firstChoice(connector, sockets) {
  const connected = connector.connect('hubs.test', 1, forever);
  await nextTurn();
  sockets.at(-1).emit('connect');
  return (await connected).host;
}

test('attempts alternate between the families, and an early one can still win', async (t) => {
  const sockets = fakeSockets(t);
  const connected = nameWith('fd00::1', 'fd00::2', 'fd00::3', '10.0.0.1').connect('hubs.test', 1, forever);
  await nextTurn();
  for (let i = 0; i < 2; i++) t.mock.timers.tick(250);
  assert.deepEqual(
    sockets.map(({ host }) => net.isIP(host)),
    [6, 4, 6],
  );
  sockets[1].emit('connect');
  assert.equal(await connected, sockets[1]);
  t.mock.timers.tick(250);
  assert.deepEqual(
    sockets.map(({ destroyed }) => destroyed),
    [true, false, true],
  );
});

test('devices begin with different hubs, and each tries all before it returns to one', async (t) => {
  const sockets = fakeSockets(t);
  const hubs = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
  const firsts = new Set();
  for (let device = 0; device < 100; device++) {
    const connector = nameWith(...hubs);
    const chosen = [];
    while (chosen.length < 4) chosen.push(await firstChoice(connector, sockets));
    assert.deepEqual(chosen.slice(0, 3).sort(), hubs);
    assert.equal(chosen[3], chosen[0]);
    firsts.add(chosen[0]);
  }
  assert.equal(firsts.size, 3);
});

test('a refusal starts the next attempt at once, and the last error counts', async (t) => {
  const sockets = fakeSockets(t);
  const connected = nameWith('fd00::1', '10.0.0.1').connect('hubs.test', 1, forever);
  await nextTurn();
  sockets[0].emit('error', new Error('first'));
  sockets[1].emit('error', new Error('second'));
  await assert.rejects(connected, /second/);
});

test('giving up closes all attempts', async (t) => {
  const sockets = fakeSockets(t);
  const ending = new AbortController();
  const connected = nameWith('10.0.0.1').connect('hubs.test', 1, ending.signal);
  await nextTurn();
  ending.abort();
  await Promise.all([assert.rejects(connected, /given up/), once(sockets[0], 'close')]);
});
