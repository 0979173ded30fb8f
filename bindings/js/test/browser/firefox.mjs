// The example's basic flow in Firefox, by WebDriver BiDi. `make web-test-firefox` runs it.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import puppeteer from 'puppeteer-core';

import { saved, statusOf, synced, titlesAtHub, titlesIn, writersOf } from './harness/board.mjs';
import { findProgram, scratchFolder } from './harness/programs.mjs';
import { buildBoard, startSite } from './harness/site.mjs';
import { PATIENCE_MS, until } from './harness/until.mjs';

test('two tabs work offline, outlive a reload and the keeper, sync, and log out', async (t) => {
  const site = await startSite({ root: await buildBoard() });
  t.after(site.stop);
  const browser = await puppeteer.launch({
    browser: 'firefox',
    executablePath: findProgram('FIREFOX', 'firefox-esr', 'firefox'),
    userDataDir: scratchFolder(),
    timeout: PATIENCE_MS,
  });
  t.after(() => browser.close());
  const find = (page, id) => page.waitForSelector(`[data-testid=${id}]`, { timeout: PATIENCE_MS });
  const click = async (page, id) => (await find(page, id)).click();
  async function openBoard() {
    // In windows of their own, both pages are visible and take clicks.
    const page = await browser.newPage({ type: 'window' });
    await page.goto(`${site.url}/?user=ada&seed=no`, { timeout: PATIENCE_MS });
    await find(page, 'board');
    return page;
  }
  async function addCard(page, title) {
    await click(page, 'new-card');
    await page.keyboard.type(`${title}\n`);
    await saved(page);
  }

  const [first, second] = [await openBoard(), await openBoard()];
  await addCard(first, 'online');
  await until(() => titlesAtHub(site.hub, 'board'), ['online']);

  await click(first, 'offline');
  await until(async () => (await statusOf(second)).connection, 'offline');
  await addCard(second, 'offline');
  await until(() => titlesIn(first), ['offline', 'online']);
  await first.close();
  await addCard(second, 'alone');
  assert.equal((await statusOf(second)).unsynced, 2);
  assert.deepEqual(await titlesAtHub(site.hub, 'board'), ['online']);

  await second.reload({ timeout: PATIENCE_MS });
  await find(second, 'board');
  await click(second, 'sync-now');
  await synced(second);
  assert.deepEqual(await titlesAtHub(site.hub, 'board'), ['alone', 'offline', 'online']);
  assert.equal(await writersOf(second), 2);

  await click(second, 'logout');
  await click(second, 'logout-confirm');
  await until(() => second.evaluate(async () => (await indexedDB.databases()).length), 0);
});
