// A keystroke pays nothing for closed keyspaces. These tests count work, and bench/closed-keyspaces.mjs takes the time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { launch } from './harness/chromium.mjs';
import { loadPackage, openTab, tryOpen } from './harness/plain.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';
import { openShop } from '../support/database.mjs';

const names = Array.from({ length: 30 }, (_, number) => `page/${number}`);
const states = (db) => db.status.deliveries.map(({ state }) => state).join();
const allAre = (state) => [...names, ''].map(() => state).join();

let site, browser;
before(async () => ([site, browser] = await Promise.all([startSite(), launch()])));
after(() => Promise.all([browser?.close(), site?.stop()]));

test('the keeper asks its module nothing about them', async (t) => {
  const { db, shop } = await openShop(t, { site });
  for (const name of names) (await db.keyspace(name)).counter('n').add(1);
  await Promise.all(names.map((name) => db.closeKeyspace(name)));
  await until(() => states(db), allAre('synced'));

  const [lists, reads, versions] = ['keeper_keyspaces', 'keeper_delivery', 'device_version'].map(
    (name) => t.mock.method(db.core.calls(), name).mock,
  );
  const shown = t.mock.method(db.workspace.board, 'delivery').mock;
  t.after(db.watchStatus(() => undefined));
  // The link may still have news of the first sync, so the test types until one keystroke is alone.
  const workOfKeystroke = async () => {
    for (const mock of [lists, reads, versions, shown]) mock.resetCalls();
    shop.text('note').insert(0, 'x');
    await db.synced();
    const keyspaces = new Set(shown.calls.map((call) => call.arguments[0]));
    return [lists.callCount(), reads.callCount() < names.length, versions.callCount(), [...keyspaces]];
  };
  await until(workOfKeystroke, [0, true, 1, ['shop']]);

  db.setOnline(false);
  await until(() => states(db), allAre('offline'));
  (await db.keyspace('page/7')).counter('n').add(1);
  await db.closeKeyspace('page/7');
  await until(() => db.status.deliveries.flatMap((each) => (each.waiting ? each.keyspace : [])), ['page/7']);
  db.setOnline(true);
  await db.synced();
  assert.equal(await site.hub.value('page/7', 'n'), 2);
  await until(() => [states(db), db.status.unsynced], [allAre('synced'), 0]);
});

test('the keeper tells a tab nothing about them', async () => {
  const page = await openTab(browser, site, 'ada');
  await page.evaluate(
    (names) => Promise.all(names.map((name) => window.db.keyspace(name).then(() => 0))),
    names,
  );
  await page.reload();
  await page.evaluate(() => {
    const post = BroadcastChannel.prototype.postMessage;
    BroadcastChannel.prototype.postMessage = function (message) {
      if (message.type === 'hello') window.line = message.line;
      post.call(this, message);
    };
  });
  await loadPackage(page);
  await tryOpen(page, 'ada');
  await until(() => page.evaluate(`(${states})(db)`), allAre('synced'));
  const namesInReports = await page.evaluate(async () => {
    const heard = new Set();
    const line = new BroadcastChannel(window.line);
    line.onmessage = ({ data }) => data.message.report?.work.forEach(({ keyspace }) => heard.add(keyspace));
    for (const letter of 'tea') await window.data.text('note').insert(0, letter).synced();
    return heard.size;
  });
  assert.equal(namesInReports, 1);
});
