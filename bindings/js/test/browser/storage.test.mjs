// What a page sees when the browser's storage fails it, and when releases or users share a browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, test } from 'node:test';

import { command, launch, runsKeeper, whileFrozen } from './harness/chromium.mjs';
import { add, blankTab, count, openTab, status, tryOpen, withJournal } from './harness/plain.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';
import { checkGolden } from '../golden/content.mjs';

let site, browser;
before(async () => {
  site = await startSite();
  browser = await launch();
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), site?.stop()]));

const offline = { online: false };
const tab = (user, options) => openTab(browser, site, user, options);
const close = (page) => page.evaluate(() => window.db.close());
const keysOf = (page, user) => withJournal(page, user, (store) => store.getAllKeys());
const evict = (page) =>
  command(page, 'Storage.clearDataForOrigin', { origin: site.url, storageTypes: 'indexeddb' });

test('a full quota is reported, and the change is saved when there is room again', async (t) => {
  // Chromium remembers for a while how much room an origin has, so this test needs an origin of its own.
  const fresh = await startSite();
  t.after(fresh.stop);
  const control = await browser.context.newCDPSession(await blankTab(browser, fresh));
  await control.send('Storage.overrideQuotaForOrigin', { origin: fresh.url, quotaSize: 300_000 });
  const page = await openTab(browser, fresh, 'full');
  await add(page, 1, 'synced');
  const code = await page.evaluate(() => {
    const noise = () => crypto.getRandomValues(new Uint8Array(50_000));
    const change = window.data.update((tx) => {
      for (let field = 0; field < 10; ++field) tx.map('large').set(String(field), noise());
      tx.counter('n').add(10);
    });
    return change.saved().catch((error) => error.code);
  });
  assert.equal(code, 'disk_full');
  assert.equal(await status(page, 'storage'), 'full');
  assert.equal(await status(page, 'unsaved'), 1);
  assert.equal(await page.evaluate(() => window.db.close().catch((error) => error.code)), 'disk_full');
  assert.equal(await fresh.hub.value('full', 'n'), 1);

  await control.send('Storage.overrideQuotaForOrigin', { origin: fresh.url });
  await until(() => status(page, 'storage'), 'ok');
  await until(() => fresh.hub.value('full', 'n'), 11);
});

async function verdict(page) {
  const { safe, problems } = await status(page, 'summary');
  return [safe, ...problems.map(({ kind }) => kind)];
}

test('an eviction under an open page is reported, and the data returns from the hub', async () => {
  const page = await tab('evicted');
  await add(page, 1, 'synced');
  await page.evaluate(async () => {
    window.db.setOnline(false);
    const change = window.data.counter('n').add(10);
    window.outcome = change.synced().catch((error) => error.code);
    window.data.watch('', ({ reset }) => (window.wasReset ||= reset));
    await change.saved();
  });
  await evict(page);
  await until(() => status(page, 'lost'), 'evicted');
  assert.equal(await page.evaluate(() => window.outcome), 'storage');
  await until(() => page.evaluate(() => window.wasReset));

  await page.evaluate(() => window.db.setOnline(true));
  await add(page, 100, 'synced');
  await until(() => count(page), 101);
  assert.equal(await site.hub.value('evicted', 'n'), 101);
  await until(() => verdict(page), [false, 'storage']);
  await page.evaluate(() => window.db.close());
  assert.equal(await tryOpen(page, 'evicted'), 'opened');
  await until(() => verdict(page), [true]);
});

test('an eviction is no problem if the hub had all', async () => {
  const page = await tab('harmless');
  await add(page, 1, 'synced');
  await until(() => verdict(page), [true]);
  await evict(page);
  await until(() => status(page, 'lost'), 'evicted');
  await until(() => verdict(page), [true]);
});

test('an eviction between two visits is reported once', async () => {
  const page = await tab('absent', offline);
  await add(page, 1);
  await close(page);
  await evict(page);
  for (const lost of ['evicted', null]) {
    assert.equal(await tryOpen(page, 'absent', offline), 'opened');
    assert.equal(await status(page, 'lost'), lost);
    await close(page);
  }
});

const damages = {
  flipped: (store, key) => {
    store.get(key).onsuccess = ({ target: { result } }) => {
      result[result.length >> 1] ^= 1;
      store.put(result, key);
    };
  },
  replaced: (store, key) => store.put({ not: 'bytes' }, key),
  missing: (store, key) => store.delete(key),
};
for (const [user, damage] of Object.entries(damages))
  test(`a ${user} entry fails open(), and \`recover\` keeps the entries before it`, async () => {
    const page = await tab(user, offline);
    await add(page, 1);
    await add(page, 10);
    const damaged = (await keysOf(page, user)).at(-1);
    await add(page, 100);
    await close(page);
    await withJournal(page, user, damage, damaged);

    assert.equal(await tryOpen(page, user), 'damaged');
    assert.equal(await tryOpen(page, user, { recover: true }), 'opened');
    assert.equal(await status(page, 'lost'), 'damaged');
    await add(page, 1_000, 'synced');
    assert.equal(await site.hub.value(user, 'n'), 1_001);
  });

test('a journal of a newer layout is refused, even with `recover`, and erase() removes it', async () => {
  const page = await blankTab(browser, site);
  await page.evaluate(
    () =>
      new Promise((resolve) => {
        indexedDB.open('syncline/test/future', 2).onsuccess = ({ target }) => resolve(target.result.close());
      }),
  );
  assert.equal(await tryOpen(page, 'future', { recover: true }), 'unsupported');
  await page.evaluate(() => window.syncline.erase('test', { user: 'future' }));
  assert.equal(await tryOpen(page, 'future'), 'opened');
});

test('the golden journal of layout 1 opens whole, and its offline work reaches the hub', async () => {
  const golden = JSON.parse(
    readFileSync(new URL('../../../../tests/releases/f8f9ec6/indexeddb-1.json', import.meta.url), 'utf8'),
  );
  const page = await blankTab(browser, site);
  const fill = (store, entries) => {
    for (const { key, text, base64 } of entries)
      store.add(text ?? Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)), key);
  };
  await withJournal(page, 'golden', fill, golden);
  assert.equal(await tryOpen(page, 'golden'), 'opened');
  await page.evaluate(() => window.db.synced());
  await checkGolden(await page.evaluate(() => window.data.toJson()), site.hub);
});

test('compaction bounds the journal, and keeps the data', async () => {
  const page = await tab('compact');
  await page.evaluate(async () => {
    for (let round = 0; round < 80; ++round) {
      window.data.register('noise').set(crypto.getRandomValues(new Uint8Array(60_000)));
      await window.data.counter('n').add(1).synced();
    }
  });
  await close(page);
  const keys = await keysOf(page, 'compact');
  assert.ok(keys.length < keys.at(-1) / 2, `the journal has the entries ${keys}`);
  assert.equal(await count(await tab('compact', offline)), 80);
});

test("the fence stops an old keeper's writes, also after compaction", async () => {
  const page = await blankTab(browser, site);
  const outcome = await page.evaluate(async () => {
    const { IndexedJournal } = await import('/package/browser/indexed-journal.js');
    const entry = (byte, replaces) => ({ bytes: Uint8Array.of(byte), replaces });
    const [old, next, last] = await Promise.all([0, 1, 2].map(() => IndexedJournal.open('fenced')));
    await old.takeOver();
    await old.write(entry(1, false));
    await next.takeOver();
    await next.write(entry(2, true));
    const codes = [];
    for (const replaces of [false, true])
      codes.push(await old.write(entry(3, replaces)).catch((error) => error.code));
    return { codes, entries: (await last.takeOver()).map((bytes) => [...bytes]) };
  });
  assert.deepEqual(outcome, { codes: ['locked', 'locked'], entries: [[2]] });
});

test('a private window keeps its data apart, and after it only synced changes remain', async () => {
  async function inPrivate(use) {
    const context = await browser.context.browser().newContext();
    async function visit(url) {
      const page = await context.newPage();
      await page.goto(url);
      return page;
    }
    await use(await openTab({ visit }, site, 'private')).finally(() => context.close());
  }
  await inPrivate(async (page) => {
    await add(page, 1, 'synced');
    await page.evaluate(() => window.db.setOnline(false));
    await add(page, 10);
    assert.equal(await status(page, 'unsynced'), 1);
    assert.equal(await status(page, 'persistent'), await page.evaluate(() => navigator.storage.persisted()));
  });
  await inPrivate((page) => until(() => count(page), 1));
});

test('without IndexedDB, open() names the way out, and a database in memory syncs', async () => {
  const page = await blankTab(browser, site);
  await page.evaluate(() => void Object.defineProperty(window, 'indexedDB', { value: undefined }));
  assert.equal(await tryOpen(page, 'memory'), 'unsupported');
  assert.match(await page.evaluate(() => window.failure.message), /storage: 'memory'/);
  assert.equal(await tryOpen(page, 'memory', { storage: 'memory' }), 'opened');
  await add(page, 1, 'synced');
  assert.equal(await status(page, 'storage'), 'memory');
  assert.equal(await site.hub.value('memory', 'n'), 1);
});

test("open() fails clearly if the worker's script is missing", async () => {
  const page = await blankTab(browser, site);
  assert.equal(await tryOpen(page, 'no-worker', { workerUrl: '/missing.js' }), 'network');
  assert.match(await page.evaluate(() => window.failure.message), /workerUrl/);
});

test('a restored journal loses no write of either history', async () => {
  const page = await tab('copied');
  await add(page, 1, 'synced');
  await close(page);
  await withJournal(page, 'copied', (store) => {
    store.getAllKeys().onsuccess = ({ target }) => (window.oldKeys = target.result);
    store.getAll().onsuccess = ({ target }) => (window.oldValues = target.result);
  });
  await tryOpen(page, 'copied');
  await add(page, 10, 'synced');
  await close(page);
  await withJournal(page, 'copied', (store) => {
    store.clear();
    window.oldKeys.forEach((key, at) => store.add(window.oldValues[at], key));
  });

  await tryOpen(page, 'copied', offline);
  await add(page, 100);
  await page.evaluate(() => window.db.setOnline(true));
  await until(() => count(page), 111);
  assert.equal(await status(page, 'lost'), 'copied');
  await add(page, 1_000, 'synced');
  assert.equal(await site.hub.value('copied', 'n'), 1_111);
});

test('a newer release takes over the keeper, serves the older tab, and stays offline with it', async () => {
  const older = await tab('release', offline);
  await add(older, 1);
  const newer = await tab('release', { path: '/package-9.0.0-1' });
  await until(() => runsKeeper(newer));
  await add(older, 10);
  await until(() => count(newer), 11);
  assert.equal(await status(newer, 'connection'), 'offline');
});

test('a tab from before 0.8 is told to reload, while a tab of 0.8 goes on', async () => {
  const tooOld = await tab('too-old', { path: '/package-0.7.0-1' });
  await add(tooOld, 1);
  const last = await tab('too-old', { path: '/package-0.8.0-1' });
  const newest = await tab('too-old');
  await until(() => runsKeeper(newest));
  await until(() => status(tooOld, 'storage'), 'failed');
  await assert.rejects(add(tooOld, 10), /reload this page/);
  await add(last, 100);
  await until(() => count(newest), 101);
});

test('a tab that a newer keeper cannot serve asks for a reload', async () => {
  const older = await tab('protocol');
  await add(older, 1);
  const newer = await tab('protocol', { path: '/package-9.0.0-2' });
  assert.equal(await count(newer), 1);
  await until(() => status(older, 'storage'), 'outdated');
  await assert.rejects(add(older, 10), /reload this page/);

  await newer.close();
  await until(() => site.hub.value('protocol', 'n'), 11);
});

test("logout() spares unsynced work unless it is confirmed, and other users' data always", async () => {
  const [first, second, neighbour] = [await tab('ada', offline), await tab('ada'), await tab('bob', offline)];
  await add(first, 1);
  await add(neighbour, 5);
  assert.equal(await second.evaluate(() => window.db.logout().catch((error) => error.code)), 'unsynced');
  assert.equal(
    await second.evaluate(() => window.db.logout({ confirm: (work) => !(window.work = work) })),
    false,
  );
  assert.deepEqual(await second.evaluate(() => window.work), { unsynced: 1 });

  await first.evaluate(() => (window.db.setOnline(true), window.db.synced()));
  await until(() => status(second, 'unsynced'), 0);
  assert.equal(await second.evaluate(() => window.db.logout()), true);
  await until(() => status(first, 'storage'), 'logged_out');
  await assert.rejects(count(first), /logged out/);
  const left = await first.evaluate(async () => [
    ...(await indexedDB.databases()).map(({ name }) => name),
    ...Object.keys(localStorage),
  ]);
  assert.deepEqual(
    left.filter((name) => /ada|bob/.test(name)),
    ['syncline/test/bob', 'syncline/test/bob'],
  );
});

test("logout() removes the data although the keeper's tab is frozen", async () => {
  const [owner, other] = [await tab('asleep', offline), await tab('asleep')];
  await add(owner, 1);
  await whileFrozen(owner, async () => {
    assert.equal(await other.evaluate(() => window.db.logout({ confirm: () => true })), true);
    const values = await withJournal(other, 'asleep', (store) => store.getAll());
    assert.deepEqual(
      values.filter((value) => value !== 'fence'),
      [],
    );
  });
  await until(() => status(owner, 'storage'), 'logged_out');
  assert.equal(await count(await tab('asleep', offline)), undefined);
});

test("the keeper turns to another tab's token when its own tab's has expired", async () => {
  const stale = await tab('tokens', { token: site.hub.token('tokens', { seconds: -1 }) });
  await add(stale, 1);
  await until(() => status(stale, 'connection'), 'unauthorized');
  await tab('tokens');
  await stale.evaluate(() => window.db.synced());
  assert.equal(await site.hub.value('tokens', 'n'), 1);
});

test('a page renews its token on the open socket', async (t) => {
  const { login } = site;
  t.after(() => (site.login = login));
  const connectionsAtLogin = [];
  site.login = (user) => {
    connectionsAtLogin.push(site.connections);
    return site.hub.token(user, { seconds: 2 });
  };
  const page = await tab('renewal');
  // Three tokens in a row on one socket outlast the first of them.
  await until(() => connectionsAtLogin.length > 2 && connectionsAtLogin.at(-1) === connectionsAtLogin.at(-3));
  site.login = login;
  await add(page, 1, 'synced');
  assert.equal(await site.hub.value('renewal', 'n'), 1);
});

test('two tabs start over, see the list and drop a keyspace together', async () => {
  const pages = [await tab('aside'), await tab('aside')];
  const [first, second] = pages;
  const values = (page) => page.evaluate(() => window.db.setAside.list().map((item) => item.values));
  await add(first, 1, 'synced');
  await first.evaluate(() => {
    window.db.setOnline(false);
    const change = window.data.counter('n').add(10);
    window.outcome = change.synced().catch((error) => error.code);
    return change.saved(); // Otherwise this tab would keep its values in a second item.
  });
  await second.evaluate(() => window.db.startOver('aside'));
  assert.equal(await first.evaluate(() => window.outcome), 'denied');
  for (const page of pages) {
    assert.deepEqual([await values(page), await status(page, 'lost')], [[{ n: 11 }], null]);
    await page.evaluate(() => void (window.seen = window.data.loaded().then(() => window.data.get('n'))));
  }
  await first.evaluate(() => window.db.setOnline(true));
  for (const page of pages) assert.equal(await page.evaluate(() => window.seen), 1);
  await add(second, 100, 'synced');
  await first.evaluate(() => window.db.setAside.dismiss(1));
  await until(() => values(second), []);

  await first.evaluate(() => window.db.drop('aside'));
  for (const page of pages) {
    await until(() => status(page, 'keyspaces'), []);
    await assert.rejects(count(page), /was dropped/);
  }
  await first.close();
  await second.evaluate(async () => (window.data = await window.db.keyspace('aside')).loaded());
  await add(second, 1_000, 'synced');
  assert.deepEqual([await count(second), await status(second, 'lost')], [1_101, null]);
});

test('a tab gets rights from the hub, and still has them after it was closed', async () => {
  site.hub.command('add', 'seller', 'stock', '10', '--type', 'bounded_counter');
  const page = await tab('seller');
  const actor = await page.evaluate(async () => {
    await window.data.loaded();
    await window.data.requestRights('stock', 4);
    await window.data.boundedCounter('stock').add(-1).synced();
    return window.data.reserveActor();
  });
  await close(page);
  const next = await tab('seller', offline);
  const { available, holdings } = await next.evaluate(() => window.data.boundedCounter('stock').rights());
  assert.deepEqual([available, holdings[actor]], [3, 3]);
});
