// The npm package of release 0.8 made the data that these tests open, without ever reaching a hub.
// The user `golden` wrote it in two visits, and the second ended without close().
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { loaded, openDevice } from '../support/sharing.mjs';
import { launch } from './harness/chromium.mjs';
import { blankTab, tryOpen } from './harness/plain.mjs';
import { checkout, scratchFolder } from './harness/programs.mjs';
import { startSite } from './harness/site.mjs';

const release = join(checkout, 'tests/releases/79eb2261/js');
const readJson = (name) => JSON.parse(readFileSync(join(release, name), 'utf8'));
const CONTENT = readJson('content.json');

async function checkAnotherDevice(t, site) {
  const data = await loaded(await openDevice(t, site, 'bob'), 'golden');
  assert.deepEqual(JSON.parse(data.toJson()), CONTENT);
  assert.equal(await (await data.file(CONTENT.menu.file).blob()).text(), 'Green tea');
}

/** Runs in the page. Fills the browser's storage from indexeddb.json, which marks bytes and blobs. */
async function restoreStorage(json) {
  function revive(_, value) {
    if (value?.$blob) return new Blob([value.$blob], { type: value.type });
    if (value?.$bytes) return Uint8Array.from(atob(value.$bytes), (byte) => byte.charCodeAt(0));
    return value;
  }
  const saved = JSON.parse(json, revive);
  Object.assign(localStorage, saved.localStorage);
  for (const { name, version, store, entries } of saved.databases) {
    const opening = indexedDB.open(name, version);
    opening.onupgradeneeded = () => {
      const created = opening.result.createObjectStore(store);
      for (const [key, value] of entries) created.add(value, key);
    };
    await new Promise((onsuccess, onerror) => Object.assign(opening, { onsuccess, onerror }));
    opening.result.close();
  }
}

test('the IndexedDB of release 0.8 opens whole, and its work and its file reach a hub', async (t) => {
  const site = await startSite();
  t.after(() => site.stop());
  const browser = await launch();
  t.after(() => browser.close());
  const page = await blankTab(browser, site);
  await page.evaluate(restoreStorage, readFileSync(join(release, 'indexeddb.json'), 'utf8'));
  assert.equal(await tryOpen(page, 'golden'), 'opened');
  assert.deepEqual(JSON.parse(await page.evaluate(() => window.data.toJson())), CONTENT);
  await page.evaluate(() => window.db.synced().then(() => window.db.uploaded()));
  await checkAnotherDevice(t, site);
});

test("Node's folder of release 0.8 opens whole, and its work and its file reach a hub", async (t) => {
  const site = await startSite();
  t.after(() => site.stop());
  const directory = scratchFolder();
  execFileSync('tar', ['-xzf', join(release, 'node_folder.tar.gz')], { cwd: directory });
  const db = await openDevice(t, site, 'golden', { directory });
  assert.deepEqual(JSON.parse((await db.keyspace('golden')).toJson()), CONTENT);
  await db.synced();
  await db.uploaded();
  await checkAnotherDevice(t, site);
});
