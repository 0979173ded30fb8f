// Tables that a browser has stored, and a database that is large enough for a new keeper.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { build } from 'vite';

import { loaded, openDevice, rules } from '../support/sharing.mjs';
import { crash, launch } from './harness/chromium.mjs';
import { add, count, openTab, status, tryOpen, withJournal } from './harness/plain.mjs';
import { scratchFolder } from './harness/programs.mjs';
import { startSite } from './harness/site.mjs';
import { placesWith } from './harness/stored.mjs';
import { until } from './harness/until.mjs';

const NOTES = 600;
const root = scratchFolder();
let site, browser;
before(async () => {
  await build({
    root: fileURLToPath(new URL('tables', import.meta.url)),
    logLevel: 'error',
    build: { outDir: root },
  });
  site = await startSite({ root });
  browser = await launch();
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), site?.stop()]));

async function tab(user) {
  const page = await browser.visit(site.url);
  assert.equal(await tryOpen(page, user, { online: false }), 'opened');
  return page;
}

const fill = (page, name, count) =>
  page.evaluate(
    async ([name, count]) => {
      const put = (tx) => {
        for (let n = 0; n < count; ++n) tx.doc(`note/${n}`).put({ title: `title ${n}`, tags: [n] });
      };
      await (await window.db.keyspace(name)).update(put).saved();
    },
    [name, count],
  );

/** Opens the tables anew, and checks them against the data. Returns how many rows were written for that. */
async function reopen(page, columns) {
  const { written, shown, expected } = await page.evaluate((columns) => window.reopen(columns), columns);
  assert.equal(shown, expected);
  return written;
}

async function tabWithTables(user) {
  const page = await tab(user);
  await fill(page, user, NOTES);
  assert.equal(await reopen(page), NOTES);
  return page;
}

const imagesOf = (page, user) =>
  withJournal(page, user, (store) => store.getAllKeys(IDBKeyRange.bound('tables/', 'tables0')));

test('after a crash, another tab reads again only the rows near those that have changed', async () => {
  const first = await tabWithTables('crash');
  const second = await tab('crash');
  assert.equal(await reopen(second), 0);
  assert.deepEqual(await second.evaluate(() => window.tables.warnings()), []);
  await first.evaluate(() => {
    window.data.doc('note/0').merge({ title: 'edited', tags: ['new'] });
    window.data.doc('note/').put({ title: 'the first' });
    return window.data.erase('note/99').saved();
  });
  await crash(first);
  await until(() => second.evaluate(() => window.data.has('note/99')), false);
  const written = await reopen(second);
  assert.ok(written >= 3 && written < NOTES, `${written} rows`);

  const [image] = await imagesOf(second, 'crash');
  await fill(second, 'crash', NOTES + 100);
  await until(
    () => imagesOf(second, 'crash'),
    (images) => images.length === 1 && images[0] !== image,
  );
  assert.equal(await reopen(second), 0);
});

test('damaged tables and those of another declaration are built again, and few are kept', async () => {
  const page = await tabWithTables('damage');
  for (const damage of [
    'value.pages[9000] ^= 1',
    'value.pages = value.pages.slice(8192)',
    "value.facts = '{}'",
    'value = 7',
  ]) {
    const [key] = await imagesOf(page, 'damage');
    const alter = `(store, key) => { store.get(key).onsuccess = ({ target: { result: value } }) => { ${damage}; store.put(value, key); }; }`;
    await withJournal(page, 'damage', alter, key);
    assert.equal(await reopen(page), NOTES, damage);
  }
  await withJournal(page, 'damage', (store) => {
    for (let n = 1; n < 10; ++n) store.put(n, `tables/${Date.now() - 3_600_000 * n}/other`);
  });
  assert.equal(await reopen(page, ['tags', 'title', 'more']), NOTES);
  assert.equal(await reopen(page), 0);
  assert.equal((await imagesOf(page, 'damage')).length, 8);
});

test('the words of a dropped keyspace leave the stored search', async () => {
  const page = await tabWithTables('words');
  await page.evaluate(async () =>
    (await window.db.keyspace('words/more')).doc('note/1').put({ title: 'xylophone' }).saved(),
  );
  await reopen(page);
  await page.evaluate(() => window.db.drop('words/more'));
  await until(async () => (await imagesOf(page, 'words')).length, 1);
  assert.ok((await placesWith(page, 'syncline/test/words', 'title 599')).includes('tables'));
  assert.ok(!(await placesWith(page, 'syncline/test/words', 'xylophone')).includes('tables'));
});

test('dropping, starting over and logging out remove stored tables, and rows never come back', async () => {
  const page = await tabWithTables('gone');
  await fill(page, 'gone/more', 5);
  assert.equal(await reopen(page), 5);
  const [key] = await imagesOf(page, 'gone');
  await withJournal(
    page,
    'gone',
    (store, key) => {
      store.get(key).onsuccess = ({ target }) => (window.image = target.result);
    },
    key,
  );
  for (const command of [
    ['drop', 'gone/more'],
    ['startOver', 'gone'],
  ]) {
    await page.evaluate(([call, name]) => (window.tables.close(), window.db[call](name)), command);
    assert.deepEqual(await imagesOf(page, 'gone'), []);
    // A slow tab may store its image afterwards.
    await withJournal(page, 'gone', (store, key) => store.put(window.image, key), key);
    await reopen(page);
  }
  assert.deepEqual(await page.evaluate(() => window.tables.query('SELECT * FROM notes').rows), []);
  await page.evaluate(() => window.db.logout({ confirm: () => true }));
  const databases = await page.evaluate(() => indexedDB.databases());
  assert.ok(!databases.some(({ name }) => name.endsWith('/gone')));
});

test('a removal, a deletion and a drop reach the lists and live queries of all tabs, also of new ones', async (t) => {
  const shared = await startSite({ root, rules, policy: 'user:ada ada write\nuser:bob bob write' });
  t.after(shared.stop);
  const ada = await openDevice(t, shared, 'ada');
  const names = ['removed', 'deleted', 'dropped', 'stays'].map((id, at) => `team/ada/${at}-${id}`);
  for (const name of names) {
    await (await loaded(ada, name)).doc('card/1').put({ title: 'Plan' }).synced();
    await ada.grants.set(name, 'bob', 'editor');
  }
  const pages = [];
  const startApp = async () => {
    const page = await browser.visit(shared.url);
    assert.equal(await tryOpen(page, 'bob'), 'opened');
    pages.push(page);
    await page.evaluate(() => window.showCards());
  };
  const screen = () => {
    const { db, shown } = window;
    return [db.keyspaces(), db.status.deliveries.map(({ keyspace }) => keyspace), shown];
  };
  const allShow = async (kept) => {
    for (const page of pages)
      await until(() => page.evaluate(screen), [['bob', ...kept], ['bob', ...kept], kept]);
  };
  await startApp();
  await pages[0].evaluate((names) => Promise.all(names.map((name) => window.db.keyspace(name))), names);
  await startApp();
  await allShow(names);

  const losses = [
    (name) => ada.grants.set(name, 'bob', null),
    (name) => ada.grants.deleteKeyspace(name),
    (name) => pages[0].evaluate((name) => window.db.drop(name), name),
  ];
  for (const [at, lose] of losses.entries()) {
    await pages[1].evaluate(async (name) => {
      window.db.setOnline(false);
      await (await window.db.keyspace(name)).doc('card/2').put({ title: 'Unsent' }).saved();
    }, names[at]);
    await lose(names[at]);
    await pages[1].evaluate(() => window.db.setOnline(true));
    if (at === 0) await startApp();
    await allShow(names.slice(at + 1));
    for (const page of pages) assert.equal(await status(page, 'setAside'), at + 1);
  }

  // Another tab's keeper starts from the disk.
  await pages.shift().close();
  await add(pages[0], 1, 'synced');
  await allShow(names.slice(-1));
});

test('under a full quota, tables work without being stored, and make room for changes', async (t) => {
  const fresh = await startSite({ root });
  t.after(fresh.stop);
  const page = await browser.visit(fresh.url);
  const control = await browser.context.newCDPSession(page);
  await control.send('Storage.overrideQuotaForOrigin', { origin: fresh.url, quotaSize: 1_500_000 });
  assert.equal(await tryOpen(page, 'quota', { online: false }), 'opened');
  await page.evaluate(() => {
    window.noise = (size) => Array.from({ length: size / 8 }, () => crypto.randomUUID().slice(0, 8)).join('');
    return window.data
      .doc('note/1')
      .put({ title: 'one', body: window.noise(50_000) })
      .saved();
  });
  const wide = (length) => [
    'title',
    'tags',
    ...Array.from({ length }, (_, n) => ({ name: `c${n}`, path: '/body' })),
  ];
  await reopen(page, wide(60));
  assert.deepEqual(await imagesOf(page, 'quota'), []);
  await reopen(page, wide(18));
  assert.equal((await imagesOf(page, 'quota')).length, 1);
  await page.evaluate(() => {
    window.data.update((tx) => {
      for (let n = 0; n < 8; ++n) tx.register(`large/${n}`).set(window.noise(50_000));
    });
  });
  await until(() => status(page, 'unsaved'), 0);
  assert.deepEqual(await imagesOf(page, 'quota'), []);
});

test('a keeper that has grown moves to a new worker, and no change is lost or repeated', async () => {
  const page = await openTab(browser, site, 'grown', { online: false });
  const [worker] = page.workers();
  await page.evaluate(() => {
    const put = (tx) => {
      for (let n = 0; n < 200; ++n) tx.register(`large/${n}`).set(new Uint8Array(60_000));
      tx.counter('n').add(1);
    };
    return window.data.update(put).saved();
  });
  await until(() => page.workers().length === 1 && page.workers()[0] !== worker);
  await add(page, 10);
  assert.equal(await status(page, 'lost'), null);
  assert.equal(await count(await openTab(browser, site, 'grown')), 11);
});
