// The driver for JavaScript, Yjs and Loro; see drivers.py. Code sees the members of its scene.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setImmediate } from 'node:timers/promises';

const [folder, kind, codes, tables, daemon] = process.argv.slice(2);
const require = createRequire(`${folder}/`);
let hub;
process.on('exit', () => hub?.kill('SIGKILL'));
process.on('SIGTERM', () => process.exit());

// A device gets other writers only from a hub.
async function linkTo(store) {
  const words = `serve --dev --data ${store} --http 127.0.0.1:0 --listen 127.0.0.1:0 --log-level error`;
  hub = spawn(daemon, words.split(' '), { stdio: ['ignore', 'pipe', 'inherit'] });
  const [address] = /127\.0\.0\.1:\d+/.exec(await once(hub.stdout, 'data'));
  const token = async () => (await (await fetch(`http://${address}/v1/dev/token?user=ada`)).json()).token;
  return { user: 'ada', token, hub: `ws://${address}` };
}

const scenes = {
  async js(store) {
    const { open } = await import(`${folder}/dist/node/index.js`);
    const { openTables } = await import(`${folder}/dist/sql/index.js`);
    const db = await open('costs', { storage: 'memory', ...(store !== '-' && (await linkTo(store))) });
    const ks = await db.keyspace('app');
    if (store !== '-') await ks.loaded().then(() => db.setOnline(false));
    return { db, ks, openTables, TABLES: JSON.parse(tables), watch: () => ks.watch('', () => {}) };
  },
  yjs() {
    const Y = require('yjs');
    const doc = new Y.Doc();
    const root = () => doc.share.get('k');
    return {
      Map: () => doc.getMap('k'),
      List: () => doc.getArray('k'),
      Text: () => doc.getText('k'),
      whole: () => root().toJSON(),
      clear: () => (root().clear ? root().clear() : root().delete(0, root().length)),
      pushRecord: (array, id) => array.push([new Y.Map(Object.entries({ id, mark: 0 }))]),
    };
  },
  loro() {
    const { LoroDoc, LoroMap } = require('loro-crdt');
    const doc = new LoroDoc();
    let root;
    return {
      Map: () => (root = doc.getMap('k')),
      List: () => (root = doc.getMovableList('k')),
      Text: () => (root = doc.getText('k')),
      whole: () => doc.toJSON(),
      clear: () => (root.clear ? root.clear() : root.delete(0, root.length)),
      commit: () => doc.commit(),
      pushRecord(list, id) {
        const record = list.pushContainer(new LoroMap());
        for (const [name, value] of Object.entries({ id, mark: 0 })) record.set(name, value);
      },
    };
  },
};

const AsyncFunction = scenes.js.constructor;
const compile = (code) => (code.includes('await') ? AsyncFunction : Function)('scene', `with (scene) { ${code} }`);
const compiled = JSON.parse(codes).map(compile);
const microseconds = ({ user, system } = (process.threadCpuUsage ?? process.cpuUsage)()) => user + system;
let scene = {};
const notes = [];
for await (const line of createInterface({ input: process.stdin })) {
  if (line === '') {
    console.log([...notes.splice(0), ''].join('\t'));
    continue;
  }
  const [number, first, count, type, mid, store] = line.split(' ');
  try {
    if (number === '0') {
      await scene.db?.close({ discard: true });
      hub?.kill('SIGKILL');
      scene = { ...(await scenes[kind](store)), begin() {}, type, mid: Number(mid), o: null, s: null };
    }
    process.cpuUsage(); // Makes the kernel bring the thread's time up to date.
    const began = microseconds();
    for (let i = Number(first); i < Number(first) + Number(count); ++i) {
      const pending = compiled[number](Object.assign(scene, { i, name: `p${i}`, fresh: `q${i}` }));
      if (pending) await pending;
      scene.commit?.();
    }
    await setImmediate(); // Lets the package save what the call has written.
    process.cpuUsage();
    notes.push(microseconds() - began);
  } catch (error) {
    notes.push(JSON.stringify(String(error)));
  }
}
process.exit();
