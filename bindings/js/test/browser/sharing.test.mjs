// Grants, rules and files in several tabs, and what IndexedDB has of them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, test } from 'node:test';

import { loaded, openDevice, policy, rules } from '../support/sharing.mjs';
import { command, launch, runsKeeper } from './harness/chromium.mjs';
import { blankTab, openTab, status, tryOpen } from './harness/plain.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';

/* global db, data, syncline, team */
let site, browser;
before(async () => {
  const users = ['ada', 'bob', 'carl', 'dora', 'eve', 'full', 'gilded', 'golden', 'judy', 'tina'];
  const own = users.map((user) => `user:${user} {user} write`);
  site = await startSite({ policy: [policy, ...own].join('\n'), rules });
  browser = await launch();
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), site?.stop()]));

const databasesOf = async (page, user) =>
  (await page.evaluate(() => indexedDB.databases()))
    .map(({ name }) => name)
    .filter((name) => name.split('/')[2] === user);
const textOf = (page, reference) =>
  page.evaluate(async (reference) => (await data.file(reference).blob()).text(), reference);

test('tabs record edits under their user, and a tab without the option judged gets no such keyspace', async () => {
  const options = { judged: ['judy'], online: false };
  const tabs = [await openTab(browser, site, 'judy', options), await openTab(browser, site, 'judy', options)];
  await tabs[0].evaluate(() => data.watchEdits(() => (window.by = data.waitingEdits()[0]?.by)) && true);
  await tabs[1].evaluate(() => data.doc('invoice/1').put({ total: 1 }).saved());
  assert.equal(await until(() => tabs[0].evaluate(() => window.by)), 'user:judy');
  assert.equal(await tryOpen(await blankTab(browser, site), 'judy'), 'invalid_argument');
});

test('all tabs follow the rules and the role, and lose the keyspace together', async (t) => {
  const [ada, name] = [await openDevice(t, site, 'ada'), 'team/ada/tabs'];
  await (await loaded(ada, name)).doc('card/1').put({ title: 'Plan' }).synced();
  // The hub is another origin here.
  const first = await openTab(browser, site, 'bob', { hub: `http://${site.hub.address}` });
  await first.evaluate((code) => db.grants.accept(code), await ada.grants.invite(name, 'editor'));
  await first.evaluate(async (name) => (await db.keyspace(name)).loaded(), name);
  const tabs = [first, await openTab(browser, site, 'bob', { online: false })];
  for (const tab of tabs) {
    const write = async (name) => (window.team = await db.keyspace(name)).doc('card/1').put({ title: 17 });
    await assert.rejects(tab.evaluate(write, name), /must be a string \(rule "card\/\*"\)/);
  }

  await first.evaluate(() => db.setOnline(true));
  for (const [role, mayWrite, mayRemove] of [
    ['owner', true, true],
    ['viewer', false, false],
  ]) {
    await ada.grants.set(name, 'bob', role);
    const rights = () => [db.grants.mine()[0].role, team.mayWrite('card/1'), team.mayRemove('comment/ada/1')];
    for (const tab of tabs) await until(() => tab.evaluate(rights), [role, mayWrite, mayRemove]);
  }

  await first.evaluate((name) => db.grants.set(name, 'bob', null), name);
  for (const tab of tabs) {
    await until(() => tab.evaluate(() => db.grants.mine()), []);
    await assert.rejects(
      tab.evaluate(() => team.get('card/1')),
      /was removed/,
    );
    assert.equal(await tab.evaluate((name) => db.keyspace(name).catch(({ code }) => code), name), 'denied');
    await tab.evaluate(() => data.counter('n').add(1).synced());
  }
  assert.deepEqual(await databasesOf(first, 'bob'), ['syncline/test/bob']);
});

test('each edit that a tab makes during its removal reaches the hub, or is set aside', async (t) => {
  const [ada, name] = [await openDevice(t, site, 'ada'), 'team/ada/typing'];
  const adas = await loaded(ada, name);
  await ada.grants.set(name, 'tina', 'editor');
  await openTab(browser, site, 'tina');
  const tab = await openTab(browser, site, 'tina');
  await tab.evaluate(async (name) => (window.team = await db.keyspace(name)).loaded(), name);
  const typed = tab.evaluate(async () => {
    for (const keys = []; ; keys.push(`card/${keys.length}`)) {
      try {
        team.doc(`card/${keys.length}`).put({ title: 'Mine' });
      } catch {
        return keys;
      }
      await new Promise((resolve) => setTimeout(resolve));
    }
  });
  await until(() => adas.has('card/0'));
  await ada.grants.set(name, 'tina', null);
  const keys = await typed;
  await until(async () => {
    const aside = await tab.evaluate(() => db.setAside.list().flatMap(({ values }) => Object.keys(values)));
    return keys.filter((key) => !adas.has(key) && !aside.includes(key));
  }, []);
});

test('a tab of a user without access says that no key may be written or erased', async () => {
  const tab = await openTab(browser, site, 'dora');
  await tab.evaluate(async () => void (window.team = await db.keyspace('ada')));
  await until(() => tab.evaluate(() => team.delivery.access), 'none');
  assert.deepEqual(await tab.evaluate(() => [team.mayWrite('card/1'), team.mayRemove('card/1')]), [
    false,
    false,
  ]);
});

test("tabs share files, and transfers outlive the keeper's tab", async (t) => {
  const remote = await loaded(await openDevice(t, site, 'carl'), 'carl');
  const pages = [
    await openTab(browser, site, 'carl', { online: false }),
    await openTab(browser, site, 'carl'),
  ];
  const [keeper, other] = (await runsKeeper(pages[0])) ? pages : pages.reverse();
  const [sent, received] = ['up ', 'down '].map((word) => word.repeat(400_000));
  const own = await keeper.evaluate(() => data.attach(new Blob(['up '.repeat(400_000)])));
  await until(() => status(other, 'unsentFiles'), 1);
  const range = async (own) => new TextDecoder().decode(await data.file(own).read(2 ** 20 - 1, 5));
  assert.equal(await other.evaluate(range, own), 'up up');

  const foreign = await remote.attach(new Blob([received]));
  const fetched = textOf(other, foreign);
  await until(() => other.evaluate((reference) => data.file(reference).state(), foreign), 'fetching');
  await keeper.close();
  await other.evaluate(() => (db.setOnline(true), data.uploaded()));
  assert.ok((await fetched) === received);
  assert.ok((await (await remote.file(own).blob()).text()) === sent);
});

test('a URL has only a type that can run no script', async () => {
  const page = await openTab(browser, site, 'dora');
  const shown = (type) =>
    page.evaluate(async (type) => {
      const url = await data.file(await data.attach(new Blob(['<svg/>']), type)).url();
      return [url.split(':')[0], (await fetch(url)).headers.get('content-type')];
    }, type);
  assert.deepEqual(await shown('image/png'), ['blob', 'image/png']);
  for (const type of ['image/svg+xml', 'text/html', 'image/png,text/html', 'application/pdf', ''])
    assert.deepEqual(await shown(type), ['blob', 'application/octet-stream'], type);
});

test('anonymous files move to the user, and logging out counts them and deletes both databases', async () => {
  const page = await blankTab(browser, site);
  const reference = await page.evaluate(async () => {
    const reference = await (
      await (await syncline.open('test')).keyspace('eve')
    ).attach(new Blob(['sketch']));
    await (await import('/package/login/index.js')).keepAnonymousWork('test', { user: 'eve' });
    return reference;
  });
  await tryOpen(page, 'eve', { online: false });
  assert.equal(await textOf(page, reference), 'sketch');
  assert.deepEqual([(await databasesOf(page, 'eve')).length, await databasesOf(page, '')], [2, []]);
  await page.evaluate(() => db.logout({ confirm: (work) => Boolean((window.work = work)) }));
  assert.deepEqual(await page.evaluate(() => window.work), { unsynced: 1, files: 1 });
  assert.deepEqual(await databasesOf(page, 'eve'), []);
});

for (const [file, user] of [
  ['file.json', 'golden'],
  ['file-in-bytes.json', 'gilded'],
])
  test(`the stored format of ${file} opens`, async () => {
    const golden = JSON.parse(readFileSync(new URL(`../golden/${file}`, import.meta.url)));
    const page = await openTab(browser, site, user, { online: false });
    await page.evaluate(
      async ({ user, name, content, record, chunk }) => {
        await db.close();
        const opening = indexedDB.open(`syncline/test/${user}/files`, 1);
        opening.onupgradeneeded = () => {
          const store = opening.result.createObjectStore('journal');
          store.put({ name, body: 'b', size: content.length, time: 0 }, `head/${name}`);
          store.put(chunk === 'Uint8Array' ? new TextEncoder().encode(content) : new Blob([content]), [
            'b',
            0,
          ]);
          store.put([name, record], `record/${name}`);
        };
        await new Promise((done) => (opening.onsuccess = done));
      },
      { ...golden, user },
    );
    await tryOpen(page, user, { online: false });
    assert.equal(await textOf(page, JSON.parse(golden.record)[2]), golden.content);
    assert.equal(await status(page, 'unsentFiles'), 0);
  });

test('a file beyond the quota fails with disk_full, and edits go on', async () => {
  // Chromium remembers the room that an origin had, so this needs a new one.
  const origin = site.url.replace('127.0.0.1', 'localhost');
  const page = await blankTab(browser, { url: origin });
  await command(page, 'Storage.overrideQuotaForOrigin', { origin, quotaSize: 1_500_000 });
  await tryOpen(page, 'full', { online: false });
  assert.equal(
    await page.evaluate(() => data.attach(new Uint8Array(5e6)).catch(({ code }) => code)),
    'disk_full',
  );
  assert.equal(await status(page, 'unsentFiles'), 0);
  await page.evaluate(() => data.counter('n').add(1).saved());
});
