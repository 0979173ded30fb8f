// A database opens, shows its saved work and sends it, although the browser's storage is full.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import { launch } from './harness/chromium.mjs';
import { add, blankTab, count, openTab, status, tryOpen } from './harness/plain.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';

/* global db, data, syncline */
let browser, control;
before(async () => {
  browser = await launch();
  control = await browser.context.newCDPSession(browser.context.pages()[0]);
});
afterEach(() => browser?.closeTabs());
after(() => browser?.close());

process.setMaxListeners(20); // Each hub adds one.

const offline = { online: false };
const codeOf = (page, call) =>
  page.evaluate(`(async () => ${call})().then(() => 'done', ({ code }) => code)`);

/**
 * Returns an origin of its own, with a quota. Chromium remembers for 30 s how much room an origin had, and looks again
 * only if a write needs more. So setQuota() ends with such a write.
 */
async function newOrigin(t, user) {
  const { url, hub, stop } = await startSite();
  t.after(stop);
  const helper = await blankTab(browser, { url });
  const override = (quotaSize) => control.send('Storage.overrideQuotaForOrigin', { origin: url, quotaSize });
  const overfill = async () => {
    const { commit, openDatabase } = await import('/package/browser/indexed-journal.js');
    const noise = Array.from({ length: 50 }, () => crypto.getRandomValues(new Uint8Array(60_000)));
    await commit(await openDatabase('other'), (store) => store.put(new Blob(noise), 0)).catch(
      () => undefined,
    );
  };
  await override(2_000_000);
  return {
    url,
    hub,
    tab: (options) => openTab(browser, { url }, user, { ...options }),
    setQuota: (bytes) => override(bytes).then(() => helper.evaluate(overfill)),
    makeRoom: () => override(undefined),
  };
}

/** Saves `n` = 1 offline, closes the database, and leaves no room for any write. */
async function fullAfterOfflineWork(t, user) {
  const origin = await newOrigin(t, user);
  const page = await origin.tab(offline);
  await add(page, 1);
  await page.close();
  await origin.setQuota(1);
  return origin;
}

test('without any room, saved work shows and syncs, and new changes wait for room', async (t) => {
  const origin = await fullAfterOfflineWork(t, 'ada');
  const page = await origin.tab(offline);
  assert.deepEqual([await count(page), await status(page, 'storage')], [1, 'full']);
  assert.equal(await codeOf(page, "data.counter('n').add(10).saved()"), 'disk_full');
  await page.evaluate(() => db.setOnline(true));
  await until(() => origin.hub.value('ada', 'n'), 1);
  origin.hub.command('add', 'ada', 'n', '100');
  await until(() => count(page), 111);
  assert.deepEqual([await origin.hub.value('ada', 'n'), await status(page, 'unsaved')], [101, 1]);

  await origin.makeRoom();
  await until(() => origin.hub.value('ada', 'n'), 111);
  assert.equal(await status(page, 'storage'), 'ok');
  await page.close();
  const next = await origin.tab(offline);
  assert.deepEqual([await count(next), await status(next, 'lost')], [111, null]);
});

test('work that was sent without room counts once after each later visit', async (t) => {
  const origin = await fullAfterOfflineWork(t, 'bob');
  for (const hasRoom of [false, false, true]) {
    if (hasRoom) await origin.makeRoom();
    const page = await origin.tab();
    await page.evaluate(() => db.synced());
    assert.deepEqual([await origin.hub.value('bob', 'n'), await status(page, 'lost')], [1, null]);
    await page.evaluate(() => db.close());
  }
});

test('a full storage refuses a command, which changes nothing', async (t) => {
  const page = await (await fullAfterOfflineWork(t, 'carl')).tab(offline);
  assert.equal(await codeOf(page, "db.startOver('carl')"), 'disk_full');
  assert.equal(await count(page), 1);
});

/** Opens two tabs. The second adds 10 to `n` after the hub has changed `key`, and then the keeper's tab closes. */
async function loseKeeper(origin, user, key) {
  const [first, second] = [await origin.tab(), await origin.tab()];
  origin.hub.command('add', user, key, '100');
  await until(() => second.evaluate((key) => data.get(key) >= 100, key));
  await second.evaluate(() => void data.counter('n').add(10));
  await first.close();
  await origin.makeRoom();
  return second;
}

test("a tab with a saved actor keeps its unsaved change when the keeper's tab closes", async (t) => {
  const origin = await newOrigin(t, 'dora');
  const earlier = [await origin.tab(offline), await origin.tab(offline)];
  for (const page of earlier) await add(page, 1);
  for (const page of earlier) await page.evaluate(() => db.close());
  await origin.setQuota(1);
  const page = await loseKeeper(origin, 'dora', 'n');
  await until(() => origin.hub.value('dora', 'n'), 112);
  assert.deepEqual([await count(page), await status(page, 'lost')], [112, null]);
});

test('a tab with an unsaved actor makes its change again', async (t) => {
  const origin = await fullAfterOfflineWork(t, 'dora');
  const page = await loseKeeper(origin, 'dora', 'other');
  await until(() => origin.hub.value('dora', 'n'), 11);
  assert.deepEqual([await count(page), await status(page, 'lost')], [11, null]);
});

test('a tab with an unsaved actor sets its change aside if it would give another value', async (t) => {
  const page = await loseKeeper(await fullAfterOfflineWork(t, 'dora'), 'dora', 'n');
  await until(() => page.evaluate(() => db.setAside.list().map((item) => item.values)), [{ n: 111 }]);
  await until(() => count(page), 101);
  assert.equal(await status(page, 'lost'), null);
});

test('a keyspace that is new to a full storage outlives its keeper', async (t) => {
  const origin = await newOrigin(t, 'eve');
  const first = await blankTab(browser, origin);
  const openBare = (page) =>
    page.evaluate(async () => {
      const token = async () => (await fetch('/token?user=eve')).text();
      window.db = await syncline.open('test', { user: 'eve', token, hub: '/' });
    });
  await openBare(first);
  await origin.setQuota(1);
  const second = await origin.tab();
  await second.evaluate(() => void data.counter('n').add(1));
  await until(() => status(second, 'storage'), 'full');
  await first.close();
  await origin.makeRoom();
  await until(() => origin.hub.value('eve', 'n'), 1);
  assert.equal(await status(second, 'lost'), null);
});

test("a change that doesn't fit holds up neither saved work nor other tabs", async (t) => {
  const origin = await newOrigin(t, 'fay');
  const page = await origin.tab(offline);
  await add(page, 1);
  await page.evaluate(() => {
    const noise = () => crypto.getRandomValues(new Uint8Array(60_000));
    data.update((tx) =>
      Array.from({ length: 40 }, (_, field) => tx.map('large').set(String(field), noise())),
    );
  });
  await until(() => status(page, 'storage'), 'full');
  const other = await origin.tab({ online: true });
  assert.equal(await count(other), 1);
  await until(() => origin.hub.value('fay', 'n'), 1);
  assert.deepEqual([await status(page, 'storage'), await status(page, 'unsaved')], ['full', 1]);
});

test('cached files make room, but pinned and unsent ones stay', async (t) => {
  const origin = await newOrigin(t, 'gus');
  const page = await origin.tab();
  const references = await page.evaluate(async () => {
    const noise = (parts) =>
      new Blob(Array.from({ length: parts }, () => crypto.getRandomValues(new Uint8Array(60_000))));
    const album = await db.keyspace('album');
    const [cached, pinned] = [await album.attach(noise(20)), await album.attach(noise(1))];
    await album.doc('photos').put({ cached, pinned }).synced();
    await album.uploaded();
    await album.file(pinned).pin();
    db.setOnline(false);
    const unsent = await album.attach(noise(1));
    await db.close();
    return [cached, pinned, unsent];
  });
  await origin.setQuota(1_000_000);
  const next = await origin.tab(offline);
  await until(() => status(next, 'storage'), 'ok');
  await add(next, 1);
  const states = async (references) => {
    const album = await db.keyspace('album');
    return references.map((each) => album.file(each).state());
  };
  assert.deepEqual(await next.evaluate(states, references), ['elsewhere', 'here', 'unsent']);
});

test('work that must move to a new writer waits for room, so that it counts once', async (t) => {
  const origin = await newOrigin(t, 'hal');
  const page = await blankTab(browser, origin);
  await page.evaluate(async () => {
    const anonymous = await syncline.open('test');
    await (await anonymous.keyspace('hal')).counter('n').add(1).saved();
    await (await import('/package/login/index.js')).keepAnonymousWork('test', { user: 'hal' });
  });
  await origin.setQuota(1);
  assert.equal(await tryOpen(page, 'hal'), 'opened');
  await until(() => status(page, 'connection'), 'offline');
  assert.deepEqual([await count(page), await origin.hub.value('hal', 'n')], [1, undefined]);
  await origin.makeRoom();
  await until(() => origin.hub.value('hal', 'n'), 1);
});

test('a database that has stored nothing yet refuses to open without room', async (t) => {
  const origin = await newOrigin(t, 'ida');
  await origin.setQuota(1);
  assert.equal(await tryOpen(await blankTab(browser, origin), 'ida'), 'disk_full');
});
