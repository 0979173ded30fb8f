// node text_peers.mjs FOLDER TRACE: replays the keystrokes of `workloads text` with other libraries.
//
// FOLDER has their npm packages; a missing one is skipped. Each keystroke is a transaction of its own. The
// phase "keystrokes_with_deltas" also makes the bytes for peers.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';

const editors = {
  yjs({ Doc }, send) {
    const doc = new Doc();
    const text = doc.getText('paper');
    if (send) doc.on('update', send);
    return {
      type: (at, key) => (key ? text.insert(at, key) : text.delete(at, 1)),
      read: () => text.toString(),
    };
  },
  'loro-crdt'({ LoroDoc }, send) {
    const doc = new LoroDoc();
    const text = doc.getText('paper');
    if (send) doc.subscribeLocalUpdates(send);
    return {
      type(at, key) {
        key ? text.insert(at, key) : text.delete(at, 1);
        doc.commit();
      },
      read: () => text.toString(),
    };
  },
  'diamond-types-node'({ Doc }, send) {
    const doc = new Doc('a');
    return {
      type(at, key) {
        const before = send && doc.getLocalVersion();
        key ? doc.ins(at, key) : doc.del(at, 1);
        if (send) send(doc.getPatchSince(before));
      },
      read: () => doc.get(),
    };
  },
};

const [folder, path] = process.argv.slice(2);
const { pos, ins, end } = JSON.parse(gunzipSync(readFileSync(path)));
for (const [peer, open] of Object.entries(editors)) {
  let library;
  try {
    library = createRequire(resolve(folder, 'package.json'))(peer);
  } catch {
    console.error(`skipped: ${peer} isn't installed in ${folder}`);
    continue;
  }
  for (const phase of ['keystrokes', 'keystrokes_with_deltas']) {
    let bytes = 0;
    const editor = open(library, phase !== 'keystrokes' && ((delta) => void (bytes += delta.length)));
    const start = process.cpuUsage();
    pos.forEach((at, i) => editor.type(at, ins[i] === '\x7f' ? null : ins[i]));
    if (editor.read() !== end) throw new Error(`${peer} doesn't read the recorded text`);
    const { user, system } = process.cpuUsage(start);
    const figures = { cpu_ms: (user + system) / 1000, bytes_op: bytes / pos.length };
    console.log(JSON.stringify({ peer, wl: 'text', phase, ...figures }));
  }
}
