// Compares what a new device receives for a Y.Doc of syncline/yjs with the snapshot that Yjs itself would send.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

import * as Y from 'yjs';

import { open } from '../dist/node/index.js';
import { SharedDoc, stored } from '../dist/yjs/index.js';
import { startHub } from '../test/browser/harness/hub.mjs';
import { judge, printRow } from './report.mjs';

const RATIO_MAX = 2;

/** Starts a proxy that counts all bytes from the hub, including those of the handshake. */
async function startMeter(address) {
  const [host, port] = address.split(':');
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host, port, noDelay: true });
    far.on('data', ({ length }) => (meter.bytes += length));
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const meter = { address: `127.0.0.1:${server.address().port}`, bytes: 0, stop: () => server.close() };
  return meter;
}

function type(doc, [at, erased, inserted]) {
  if (erased) doc.getText().delete(at, erased);
  else doc.getText().insert(at, inserted);
}

/** Each keystroke is a change of its own, which the hub gets while the user goes on typing. */
export async function compareFirstSync(keystrokes) {
  const hub = await startHub();
  const meter = await startMeter(hub.address);
  const openAs = (user, address) =>
    open('bench', { user, token: hub.token(user), hub: `ws://${address}`, storage: 'memory' });
  try {
    const ada = await openAs('ada', hub.address);
    const notes = await ada.keyspace('notes');
    await notes.doc('body').put(stored()).synced();
    const [written, alone] = [new SharedDoc(notes, 'body'), new Y.Doc()];
    for (const [count, keystroke] of keystrokes.entries()) {
      for (const doc of [written.doc, alone]) type(doc, keystroke);
      if (count % 250 === 0) await ada.synced();
    }
    written.destroy();
    await ada.synced();
    await ada.close();

    const bob = await openAs('bob', meter.address);
    const copy = await bob.keyspace('notes');
    await copy.loaded();
    const [received, read] = [meter.bytes, new SharedDoc(copy, 'body')];
    assert.equal(read.doc.getText().toString(), alone.getText().toString());
    read.destroy();
    await bob.close();

    printRow(`first sync after ${keystrokes.length} edits`, ['Syncline', 'Yjs', 'ratio', 'limit']);
    const printRatio = (name, { length }) =>
      printRow(
        name,
        [received, length, (received / length).toFixed(2), RATIO_MAX],
        judge(received <= RATIO_MAX * length),
      );
    printRatio('bytes, to the usual snapshot', Y.encodeStateAsUpdate(alone));
    printRatio('  to that of version 2', Y.encodeStateAsUpdateV2(alone));
  } finally {
    meter.stop();
    await hub.stop();
  }
}
