// Compares a large database with Yjs and y-indexeddb: the first sync, reloads, and writes under a list's hook.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'vite';
import * as Y from 'yjs';

import { open } from '../../dist/node/index.js';
import { launch } from '../../test/browser/harness/chromium.mjs';
import { scratchFolder } from '../../test/browser/harness/programs.mjs';
import { startSite } from '../../test/browser/harness/site.mjs';
import { judge, printRow } from '../report.mjs';
import { recordsOf } from './data.mjs';
import { meterOf } from './meter.mjs';

const writesInRound = 30;

async function buildPages() {
  const [root, outDir] = [fileURLToPath(new URL('.', import.meta.url)), scratchFolder()];
  const input = ['syncline.html', 'yjs.html'].map((name) => join(root, name));
  await build({ root, logLevel: 'error', build: { outDir, rollupOptions: { input } } });
  return outDir;
}

async function fillHub(site, { entries, plan }) {
  const token = () => site.hub.token('bob');
  const db = await open('source', { storage: 'memory', user: 'bob', hub: site.url, token });
  const data = await db.keyspace(plan.name);
  for (let at = 0; at < entries.length; at += 1_000) {
    const batch = entries.slice(at, at + 1_000);
    await data.update((tx) => batch.forEach(([key, record]) => tx.doc(key).put(record))).synced();
  }
  await db.close();
}

function yjsUpdateOf(entries) {
  const doc = new Y.Doc();
  doc.transact(() => {
    for (const [key, record] of entries) doc.getMap('records').set(key, new Y.Map(Object.entries(record)));
  });
  return Y.encodeStateAsUpdate(doc);
}

async function bestOf(rounds, measure) {
  const times = [];
  while (times.length < rounds) times.push(await measure());
  return times.sort((a, b) => a.own - b.own)[0];
}

async function measureWrites(page, meter, rounds) {
  const times = {};
  for (const hook of ['useQuery', 'useKeys', 'useEntries']) {
    await page.evaluate((hook) => window.bench.show(hook), hook);
    for (const kind of ['insert', 'edit']) {
      const write = () => page.evaluate((words) => window.bench.write(...words), [kind, writesInRound]);
      times[`${kind} with ${hook}, ms`] = (await bestOf(rounds, () => meter.time(write))).own / writesInRound;
    }
  }
  return times;
}

/** Runs one page in a new browser. */
async function measurePage(url, plan, { rounds, writes = false }) {
  const browser = await launch();
  try {
    const page = await browser.visit(url);
    const meter = await meterOf(page);
    const start = (isFirst) => page.evaluate((plan) => window.bench.start(plan), { ...plan, isFirst });
    const found = {};
    const reload = () =>
      meter.time(async () => {
        await page.reload();
        assert.deepEqual(await start(false), found.rows);
      });
    found.first = await meter.time(async () => (found.rows = await start(true)));
    found.firstMemory = await meter.memory();
    found.peak = meter.peak();
    if (rounds === 0) return found;
    found.firstReload = await reload();
    found.reload = await bestOf(rounds, reload);
    found.reloadMemory = await meter.memory();
    if (!writes) return found;
    await page.evaluate(() => (window.bench.show('useKeys'), window.bench.write('insert', 1)));
    found.staleReload = await bestOf(rounds, reload);
    found.writes = await measureWrites(page, meter, rounds);
    return found;
  } finally {
    await browser.close();
  }
}

// Between `limit` and `knownLoss`, a ratio is reported as in bench/README.md, and fails nothing.
function printRatio(name, ours, other, limit, knownLoss = limit) {
  const cells = [ours, other].map((figure) => figure.toFixed(figure < 100 ? 1 : 0));
  const ratio = ours / other;
  const verdict = limit && (ratio > limit && ratio <= knownLoss ? 'a known loss' : judge(ratio <= limit));
  printRow(name, [...cells, ratio.toFixed(2), limit ?? ''], verdict);
}

export async function compareRecords({ count, file, rounds }) {
  const root = await buildPages();
  const site = await startSite({ root });
  try {
    const [large, small] = [recordsOf(count, file), recordsOf(Math.ceil(count / 10), file)];
    for (const records of [large, small]) await fillHub(site, records);
    writeFileSync(join(root, `${large.plan.name}.yjs`), yjsUpdateOf(large.entries));
    const url = `${site.url}/syncline.html`;
    const yjs = await measurePage(`${site.url}/yjs.html`, large.plan, { rounds });
    const ours = await measurePage(url, large.plan, { rounds, writes: true });
    const early = await measurePage(url, { ...large.plan, opensTablesFirst: true }, { rounds: 0 });
    const few = await measurePage(url, small.plan, { rounds, writes: true });
    for (const { rows } of [ours, early]) assert.deepEqual(rows, yjs.rows);

    const megabytes = JSON.stringify(large.entries.map(([, record]) => record)).length / 1e6;
    printRow(`${count} records, ${megabytes.toFixed(0)} MB`, ['Syncline', 'Yjs', 'ratio', 'limit']);
    printRatio('first sync, all threads, ms', ours.first.all, yjs.first.all);
    // So many records are too large for the copy that speeds up the start of a tab.
    const reloadLimits = count >= 200_000 ? [0.6, 0.8] : [0.6];
    printRatio('reload, ms', ours.reload.own, yjs.reload.own, ...reloadLimits);
    printRatio('  the first one', ours.firstReload.own, yjs.firstReload.own, ...reloadLimits);
    printRatio('  after a write', ours.staleReload.own, yjs.reload.own, ...reloadLimits);
    printRatio('  all threads', ours.reload.all, yjs.reload.all);
    printRatio('MB after the first sync', ours.firstMemory, yjs.firstMemory, 1.3);
    printRatio('  with tables open before it', early.firstMemory, yjs.firstMemory, 1.3);
    printRatio('  at its peak', Math.max(ours.peak, early.peak), yjs.peak);
    printRatio('MB after a reload', ours.reloadMemory, yjs.reloadMemory, 1.3);
    printRow('records', [count, small.entries.length, 'ratio', 'limit']);
    for (const [name, time] of Object.entries(ours.writes)) printRatio(name, time, few.writes[name], 2);
  } finally {
    await site.stop();
  }
}
