// Drives the example through reloads, closed tabs, crashes and frozen tabs, with the real daemon and JWTs.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import {
  addCard,
  openBoard,
  saved,
  shows,
  statusOf,
  synced,
  titlesAtHub,
  titlesIn,
  writersOf,
} from './harness/board.mjs';
import { crash, launch, runsKeeper, whileFrozen } from './harness/chromium.mjs';
import { nginxProgram, startNginx } from './harness/nginx.mjs';
import { buildBoard, startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';

const IS_FULL = process.env.SYNCLINE_TEST_SCALE === 'full';
const RELOADS = IS_FULL ? 20 : 5;
const KILLS = IS_FULL ? 3 : 1;

let root, site, browser;
before(async () => {
  root = await buildBoard();
  site = await startSite({ root });
  browser = await launch();
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), site?.stop()]));

async function restartBrowser() {
  await browser.kill();
  browser = await launch({ profile: browser.profile });
}

/** Opens two tabs, of which the first runs the keeper. */
async function openPair(keyspace) {
  const pages = [await openBoard(browser, site, keyspace), await openBoard(browser, site, keyspace)];
  // On a loaded machine, the second tab may have taken over already.
  return (await runsKeeper(pages[0])) ? pages : pages.reverse();
}

test(`${RELOADS} reloads, each with a write, use one actor`, async () => {
  const page = await openBoard(browser, site, 'reloads');
  const titles = Array.from({ length: RELOADS }, (_, at) => `card ${10 + at}`);
  for (const title of titles) {
    await addCard(page, title);
    await saved(page);
    await page.reload();
  }
  await page
    .getByTestId('card')
    .nth(RELOADS - 1)
    .waitFor();
  await synced(page);
  assert.deepEqual(await titlesAtHub(site.hub, 'reloads'), titles);
  assert.equal(await writersOf(page), 1);
});

test('two editors type offline and close, and the hub gets their text later', async () => {
  const pages = await openPair('editors');
  await pages[0].getByTestId('offline').click();
  for (const page of pages) await shows(page, 'connection', 'offline');
  const typed = ['tea 🍵 ', 'MILK_🥛_'];
  for (const page of pages) await page.locator('.cm-content').click();
  await Promise.all(
    pages.map(async (page, at) => {
      for (const letter of typed[at]) await page.keyboard.insertText(letter);
      await saved(page);
    }),
  );
  const shown = () =>
    Promise.all(pages.map((page) => page.evaluate(() => window.board.editor.state.doc.toString())));
  const [text] = await until(shown, ([first, second]) => first === second);
  for (const own of typed) assert.equal([...text].filter((letter) => own.includes(letter)).join(''), own);
  await browser.closeTabs();
  assert.equal(await site.hub.value('editors', 'note'), undefined);

  const again = await openBoard(browser, site, 'editors');
  await again.getByTestId('sync-now').click();
  await synced(again);
  assert.equal(await site.hub.value('editors', 'note'), text);
});

test("nothing is lost when the keeper's tab closes while another tab writes", async () => {
  const [owner, other] = await openPair('closing');
  await other.evaluate(() => {
    window.writing = (async () => {
      let written = 0;
      for (let left = 20; left > 0; left -= window.hasClosed ? 1 : 0, ++written)
        await window.board.keyspace.counter('n').add(1).saved();
      return written;
    })();
  });
  await until(() => owner.evaluate(() => window.board.keyspace.get('n') > 5));
  await owner.close();
  const written = await other.evaluate(() => ((window.hasClosed = true), window.writing));
  await synced(other);
  assert.equal(await site.hub.value('closing', 'n'), written);
  assert.equal(await writersOf(other), 1);
});

test("an edit doesn't leave its tab while the disk stalls, and a crash there spares the other tab's", async () => {
  const [owner, other] = await openPair('stall');
  await addCard(owner, 'before');
  await synced(owner);
  await until(() => titlesIn(other), ['before']);
  // A transaction that never ends makes all later ones wait.
  await owner.evaluate(async () => {
    const opening = indexedDB.open('syncline/board/stall');
    await new Promise((resolve) => (opening.onsuccess = resolve));
    const store = opening.result.transaction('journal', 'readwrite').objectStore('journal');
    const spin = () => (store.get(0).onsuccess = spin);
    await new Promise((resolve) => (store.get(0).onsuccess = () => resolve(void spin())));
  });
  await addCard(owner, 'doomed');
  await addCard(other, 'survivor');
  await shows(other, 'storage', 'stalled');
  assert.equal((await statusOf(owner)).unsaved, 1);
  assert.deepEqual(await titlesIn(other), ['before', 'survivor']);
  assert.deepEqual(await titlesAtHub(site.hub, 'stall'), ['before']);

  await crash(owner);
  await synced(other);
  const again = await openBoard(browser, site, 'stall');
  await addCard(again, 'after');
  await synced(again);
  // The browser may still finish the write that the crashed tab had handed over.
  const titles = await titlesAtHub(site.hub, 'stall');
  assert.deepEqual(
    titles.filter((title) => title !== 'doomed'),
    ['after', 'before', 'survivor'],
  );
  for (const page of [other, again]) await until(() => titlesIn(page), titles);
  assert.equal(await writersOf(again), 2);
});

test("saving resumes while the keeper's process is stopped, and that tab goes on afterwards", async () => {
  const [owner, other] = await openPair('frozen');
  await addCard(owner, 'before');
  await saved(owner);
  await whileFrozen(owner, async () => {
    await addCard(other, 'during');
    await synced(other);
    assert.ok(await runsKeeper(other));
    assert.deepEqual(await titlesAtHub(site.hub, 'frozen'), ['before', 'during']);
  });
  await addCard(owner, 'thawed');
  await synced(owner);
  assert.deepEqual(await titlesAtHub(site.hub, 'frozen'), ['before', 'during', 'thawed']);
  for (const page of [owner, other]) await until(() => titlesIn(page), ['before', 'during', 'thawed']);
  assert.equal(await writersOf(owner), 2);
});

for (const seed of IS_FULL ? [7, 8] : [7])
  test(`no saved change is lost when tabs close or crash and the browser is killed, seed ${seed}`, async () => {
    const keyspace = `chaos-${seed}`;
    let state = seed;
    const pick = (choices) => (state = (state * 48_271) % 2_147_483_647) % choices;
    // Each page counts in a key of its own and in `total`, and reports how far it has saved.
    const reported = new Map();
    async function startWriter() {
      const page = await openBoard(browser, site, keyspace);
      const key = `page/${reported.size}`;
      reported.set(key, 0);
      page.on('console', (line) => /^\d+$/.test(line.text()) && reported.set(key, Number(line.text())));
      await page.evaluate((key) => {
        let written = 0;
        window.writing = setInterval(async () => {
          if (window.board.db.status.unsaved >= 3) return; // A slow machine gets fewer changes.
          const number = ++written;
          const change = window.board.keyspace.update((tx) =>
            [key, 'total'].forEach((each) => tx.counter(each).add(1)),
          );
          await change.saved();
          console.log(number);
        }, 100);
      }, key);
      await until(() => reported.get(key));
      return page;
    }
    const startAll = () => Promise.all([0, 1, 2].map(startWriter));

    let pages = await startAll();
    for (let round = 1; round <= 8 * KILLS; ++round) {
      if (round % 8 === 0) {
        await restartBrowser();
        pages = await startAll();
      } else {
        const at = pick(3);
        await (pick(2) === 0 ? crash(pages[at]) : pages[at].close());
        pages[at] = await startWriter();
      }
    }
    for (const page of pages) await page.evaluate(() => clearInterval(window.writing));
    for (const page of pages) await synced(page);

    assert.equal(reported.size, 3 + 10 * KILLS);
    let total = 0;
    for (const [key, number] of reported) {
      const atHub = await site.hub.value(keyspace, key);
      assert.ok(atHub >= number, `${key} saved ${number} changes, and the hub has ${atHub}`);
      total += atHub;
    }
    assert.equal(await site.hub.value(keyspace, 'total'), total);
    for (const page of pages)
      await until(() => page.evaluate(() => window.board.keyspace.get('total')), total);
    assert.equal(await writersOf(pages[0]), 3);
  });

test('an edit survives a killed browser as soon as it is saved', async (t) => {
  const page = await openBoard(browser, site, 'saving');
  await page.getByTestId('offline').click();
  await shows(page, 'connection', 'offline');
  const times = await page.evaluate(async () => {
    const times = [];
    while (times.length < 21) {
      const begin = performance.now();
      await window.board.keyspace.counter('n').add(1).saved();
      times.push(performance.now() - begin);
    }
    return times.sort((a, b) => a - b);
  });
  await restartBrowser();
  t.diagnostic(`median from an edit until it is saved: ${times[10].toFixed(1)} ms`);
  assert.equal(await site.hub.value('saving', 'n'), undefined);
  const again = await openBoard(browser, site, 'saving');
  assert.equal(await again.evaluate(() => window.board.keyspace.get('n')), 21);
});

test('logging out warns of unsynced work, and then removes the data in all tabs', async () => {
  const [first, second] = await openPair('leaving');
  await first.getByTestId('offline').click();
  await shows(second, 'connection', 'offline');
  await addCard(first, 'unsynced');
  await shows(second, 'unsynced', 1);
  await second.getByTestId('logout').click();
  await second.getByTestId('logout-warning').waitFor();
  await second.getByTestId('logout-confirm').click();
  for (const page of [first, second]) await page.getByTestId('board').waitFor({ state: 'detached' });
  const names = () => first.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));
  await until(names, (all) => !all.includes('syncline/board/leaving'));

  const again = await openBoard(browser, site, 'leaving');
  assert.deepEqual(await titlesIn(again), []);
  assert.equal((await statusOf(again)).lost, null);
});

test('two users share the board behind nginx, with the configuration of the manual', async (t) => {
  if (!nginxProgram) return t.skip("nginx isn't installed");
  const nginx = await startNginx({ root });
  t.after(nginx.stop);
  const secure = await launch({ args: [`--ignore-certificate-errors-spki-list=${nginx.keyHash}`] });
  t.after(secure.close);
  const ada = await openBoard(secure, nginx, 'proxied', { user: 'ada' });
  const bob = await openBoard(secure, nginx, 'proxied', { user: 'bob' });
  await addCard(ada, 'through the proxy');
  await bob.getByTestId('card').filter({ hasText: 'through the proxy' }).waitFor();
  assert.match(bob.url(), /^https:/);
  assert.deepEqual(await titlesAtHub(nginx.hub, 'proxied'), ['through the proxy']);
});
