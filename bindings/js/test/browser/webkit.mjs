// The basic flow, tabs and the Back button in WebKit, the engine of Safari. `make web-test-webkit` runs it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { add, blankTab, count, loadPackage, openTab, status, tryOpen } from './harness/plain.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';
import { launch } from './harness/webkit.mjs';

let site, browser;
before(async () => {
  site = await startSite();
  browser = await launch();
});
after(() => Promise.all([browser?.close(), site?.stop()]));

async function reopen(page, user) {
  await loadPackage(page);
  assert.equal(await tryOpen(page, user), 'opened');
}

async function goBack(page) {
  await page.goBack();
  assert.ok(await page.evaluate(() => !location.search && 'db' in window), 'the page comes from the cache');
}

test('anonymous and offline work outlive a login and a reload, sync, and go with a logout', async () => {
  const page = await blankTab(browser, site);
  await page.evaluate(async () => {
    (await (await window.syncline.open('test')).keyspace('basic')).counter('n').add(1);
    await (await import('/package/login/index.js')).keepAnonymousWork('test', { user: 'basic' });
  });
  await tryOpen(page, 'basic', { online: false });
  await add(page, 10);
  await page.reload();
  await reopen(page, 'basic');
  assert.equal(await count(page), 11);
  await add(page, 100, 'synced');
  assert.equal(await site.hub.value('basic', 'n'), 111);
  await page.evaluate(() => window.db.logout());
  assert.deepEqual(await page.evaluate(() => indexedDB.databases()), []);
  await page.close();
});

test('tabs share edits offline, outlive the keeper, and log out together', async () => {
  const tab = () => openTab(browser, site, 'tabs', { online: false });
  const [first, second, third] = [await tab(), await tab(), await tab()];
  await add(second, 1);
  await until(() => count(first), 1);
  await first.close();
  await add(second, 10);
  await until(() => count(third), 11);
  await second.evaluate(() => window.db.logout({ confirm: () => true }));
  await until(() => status(third, 'storage'), 'logged_out');
  for (const page of [second, third]) await page.close();
});

test('after Back, a page has its last edit and those of the next page, and notices a logout', async () => {
  const page = await openTab(browser, site, 'back');
  await page.evaluate(() => addEventListener('pagehide', () => window.data.counter('n').add(1)));
  await page.goto(`${site.url}/blank?next`);
  await reopen(page, 'back');
  await add(page, 10);
  await goBack(page);
  await add(page, 100, 'synced');
  await until(() => count(page), 111);
  assert.equal(await site.hub.value('back', 'n'), 111);
  assert.deepEqual([await status(page, 'storage'), await status(page, 'lost')], ['ok', null]);

  await page.goto(`${site.url}/blank?logout`);
  await reopen(page, 'back');
  await page.evaluate(() => window.db.logout());
  await goBack(page);
  await until(() => status(page, 'storage'), 'logged_out');
});

// A window of WebDriver is private, so IndexedDB refuses Blobs.
test('a private window stores a file, uploads it, and downloads it again', async () => {
  const page = await openTab(browser, site, 'files');
  const texts = await page.evaluate(async () => {
    const content = 'photo'.repeat(500_000);
    const reference = await window.data.attach(new Blob([content]));
    await window.data.doc('rex').put({ reference }).synced();
    const file = window.data.file(reference);
    const isWhole = async () => (await (await file.blob()).text()) === content;
    const stored = await isWhole();
    await window.data.uploaded();
    await file.evict();
    return { stored, downloaded: await isWhole() };
  });
  assert.deepEqual(texts, { stored: true, downloaded: true });
});

test('a write that meets a fence says so', async () => {
  const page = await blankTab(browser, site);
  const code = await page.evaluate(async () => {
    const { IndexedJournal } = await import('/package/browser/indexed-journal.js');
    const [older, newer] = [await IndexedJournal.open('fenced'), await IndexedJournal.open('fenced')];
    await older.takeOver();
    await newer.takeOver();
    return older.write({ bytes: Uint8Array.of(1), replaces: false }).catch((error) => error.code);
  });
  assert.equal(code, 'locked');
});
