// Compares the npm package and the daemon with Yjs and Hocuspocus. bench/fleet/run installs the packages.
//
// Teams share 100 records. The daemon has each edit on disk before it passes it on. Hocuspocus saves a whole document
// after some seconds. Each measurement has a process of its own, with all its devices.
import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs/promises';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { HocuspocusProvider } from '@hocuspocus/provider';
import { Server } from '@hocuspocus/server';
import { open } from 'syncline';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { Child, EDITS_A_SECOND, freePort, report, scratchIn, TEAM } from './meter.mjs';

const [script, build, role, number] = process.argv.slice(1);
const EDITS = 20 * EDITS_A_SECOND;
const IDLE_SECONDS = 150; // A multiple of the periods of both systems.
const KEYS = Array.from({ length: 100 }, (_, each) => `task/${each}`);
const RECORD = {
  title: 'Replace the filter of the second boiler',
  state: 'open',
  by: 'ada',
  due: '2027-05-01',
  mark: 0,
};

const syncline = {
  serve(port, folder) {
    const words = `serve --dev --data hub --http 127.0.0.1:${port} --listen 127.0.0.1:0 --log-level error`;
    return new Child(path.resolve(build, 'service/syncline'), words.split(' '), folder);
  },
  async join(port, user, team, hear) {
    const token = async () =>
      (await (await fetch(`http://127.0.0.1:${port}/v1/dev/token?user=${user}`)).json()).token;
    const db = await open('fleet', { user, token, hub: `ws://127.0.0.1:${port}`, storage: 'memory' });
    const tasks = await db.keyspace(team);
    await tasks.loaded();
    if (!tasks.get(KEYS[0]))
      await tasks.update((tx) => KEYS.forEach((key) => tx.doc(key).put(RECORD))).synced();
    tasks.watch('', ({ events }) => events.forEach(({ key }) => hear(tasks.get(key).mark)));
    return (key, mark) => tasks.doc(key).merge({ mark });
  },
};

const hocuspocus = {
  serve: (port, folder) => new Child(process.execPath, [script, build, 'server', port], folder),
  async join(port, user, name, hear) {
    const document = new Y.Doc();
    const options = { url: `ws://127.0.0.1:${port}`, name, document, WebSocketPolyfill: WebSocket };
    await new Promise((onSynced) => new HocuspocusProvider({ ...options, onSynced }));
    const tasks = document.getMap();
    if (tasks.size === 0)
      document.transact(() => KEYS.forEach((key) => tasks.set(key, new Y.Map(Object.entries(RECORD)))));
    tasks.observeDeep((events) => events.forEach(({ target }) => hear(target.get('mark'))));
    return (key, mark) => tasks.get(key).set('mark', mark);
  },
};

function serveHocuspocus(port) {
  const onStoreDocument = ({ document, documentName }) =>
    fs.writeFile(documentName, Y.encodeStateAsUpdate(document), { flush: true });
  new Server({ quiet: true, onStoreDocument }).httpServer.listen(port, '127.0.0.1', () =>
    console.log('ready'),
  );
}

async function editAll(writers, heard) {
  const began = performance.now();
  for (let mark = 1; mark <= EDITS; ++mark) {
    await setTimeout(Math.max(0, began + (mark * 1000) / EDITS_A_SECOND - performance.now()));
    writers[(mark * 37) % writers.length](KEYS[mark % 97], mark);
  }
  for (let tries = 0; heard.size < EDITS * TEAM; await setTimeout(20))
    if (++tries > 3_000) throw new Error(`only ${heard.size} edits have arrived`);
}

async function measure(system, count) {
  const sockets = [];
  subscribe('net.client.socket', ({ socket }) => sockets.push(socket));
  const bytes = () => sockets.reduce((sum, each) => sum + each.bytesRead + each.bytesWritten, 0);
  const port = await freePort();
  const hub = system.serve(port, scratchIn(build));
  await hub.line();
  const [writers, heard] = [[], new Set()];
  for (let user = 0; user < count; ++user) {
    const hear = (mark) => mark && heard.add(mark * TEAM + (user % TEAM));
    writers.push(await system.join(port, `u${user}`, `team-${Math.floor(user / TEAM)}`, hear));
  }
  await setTimeout(12_000);
  const bytesBefore = bytes();
  if (count <= 100) await setTimeout(IDLE_SECONDS * 1000);
  const idle = ((bytes() - bytesBefore) * 60) / IDLE_SECONDS / count;
  const { send } = WebSocket.prototype;
  let sent = 0;
  WebSocket.prototype.send = function (...parts) {
    ++sent;
    send.apply(this, parts);
  };
  const timeBefore = process.cpuUsage();
  const hubTime = await hub.timeFor(() => editAll(writers, heard));
  const own = process.cpuUsage(timeBefore);
  await hub.stop();
  return { idle, hub: hubTime / EDITS, devices: (own.user + own.system) / 1000 / EDITS, sent: sent / EDITS };
}

async function compare() {
  const run = async (name, count) =>
    JSON.parse(await new Child(process.execPath, [script, build, name, count]).line());
  for (const count of [100, 1_200]) {
    const [ours, theirs] = [await run('syncline', count), await run('hocuspocus', count)];
    const isSmall = count === 100;
    console.log(`${count} web devices, against Hocuspocus`);
    report("  the hub's ms for an edit", ours.hub, theirs.hub, isSmall ? Infinity : 1);
    report("  the five devices' ms for an edit", ours.devices, theirs.devices, isSmall ? 2 : Infinity);
    console.log(`  the five devices send ${ours.sent.toFixed(2)} messages for an edit`);
    if (isSmall) report("  an idle device's bytes a minute", ours.idle, theirs.idle, 0.5);
  }
}

if (role === undefined) {
  await compare();
} else if (role === 'server') {
  serveHocuspocus(Number(number));
} else {
  console.log(JSON.stringify(await measure({ syncline, hocuspocus }[role], Number(number))));
  process.exit();
}
