// A native daemon without tokens, and replicas in WebAssembly that meet it when a test says so.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';

import WebSocket from 'ws';

import { Keeper } from '../../dist/core/replication.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { daemonProgram, endProcess, scratchFolder } from '../browser/harness/programs.mjs';
import { until } from '../browser/harness/until.mjs';
import { newCore } from './module.mjs';

/** `more` are further flags. */
export async function startDaemon(...more) {
  const flags = 'serve --data data --listen 127.0.0.1:0 --http 127.0.0.1:0'.split(' ');
  const child = spawn(daemonProgram(), [...flags, ...more], { cwd: scratchFolder() });
  process.on('exit', () => child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const address = await until(() => {
    assert.equal(child.exitCode, null, output);
    return /http:\/\/(127\.0\.0\.1:\d+)\D/.exec(output)?.[1];
  });

  async function request(path, body) {
    const answer = await fetch(`http://${address}${path}`, body && { method: 'POST', body });
    const text = await answer.text();
    assert.ok(answer.ok || answer.status === 404, `${path} ${body}: ${text}`);
    return JSON.parse(text);
  }
  return {
    address,
    /** `operations` is the JSON of POST /v1/update, or its value. */
    update: (keyspace, operations) =>
      request(
        `/v1/update?keyspace=${keyspace}`,
        typeof operations === 'string' ? operations : JSON.stringify(operations),
      ),
    value: async (keyspace, key) => (await request(`/v1/data?keyspace=${keyspace}&key=${key}`)).value,
    stateDigest: async (keyspace) =>
      (await request('/v1/status')).keyspaces.find(({ name }) => name === keyspace)?.digest,
    signal: (name) => child.kill(name),
    stop: () => endProcess(child, 'SIGKILL'),
  };
}

/** Returns a keyspace, and meet(), which syncs it with the daemon and then goes offline again. */
export async function newDevice(daemon, name) {
  const keeper = Keeper.open(await newCore(), []);
  const keyspace = new Keyspace(keeper.replica, name);

  async function meet() {
    const socket = new WebSocket(`ws://${daemon.address}/v1/peer`, 'syncline');
    const link = keeper.connectHub();
    const send = () => {
      for (let frames; (frames = link.takeFrames()).length > 0;)
        frames.forEach((frame) => socket.send(frame));
      keeper.takeEntry();
    };
    socket.on('message', (frame) => (link.receive(frame), send()));
    await once(socket, 'open');
    await until(() => {
      send();
      assert.equal(link.error, undefined);
      return link.state === 'synced';
    });
    socket.removeAllListeners('message').terminate();
    link.close();
    keeper.replica.core.deliver();
  }
  return { keyspace, meet };
}
