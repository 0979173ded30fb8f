// catchUp() without members, and the summary, with the real daemon: in Node, and in the tabs of a browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Keeper } from '../../dist/core/replication.js';
import { StatusBoard } from '../../dist/link/status.js';
import { open } from '../../dist/node/index.js';
import { launch } from '../browser/harness/chromium.mjs';
import { openTab } from '../browser/harness/plain.mjs';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { PATIENCE_MS, until } from '../browser/harness/until.mjs';

const POLICY = 'user:ada * write\nuser:bob * write\nuser:guest menu read';
const patient = { timeout: PATIENCE_MS };
let site;
before(async () => (site = await startSite({ policy: POLICY })));
after(() => site?.stop());

async function connect(t, user, name, options = {}) {
  const token = () => site.hub.token(user);
  const db = await open('shop', { user, token, hub: site.url, directory: scratchFolder(), ...options });
  t.after(() => db.close());
  return [db, await db.keyspace(name)];
}

const fill = (keyspace, prefix) =>
  keyspace
    .update((tx) => {
      for (let i = 0; i < 300; i++) tx.register(`${prefix}${i}`).set(crypto.randomUUID());
    })
    .synced();
const brief = ({ status: { summary } }) => [
  summary.safe,
  summary.current,
  ...summary.problems.map(({ kind, keyspace, cause }) => `${kind} ${keyspace} ${cause}`),
];

test('a returning device is current only with the new records, and knows offline when it last was', async (t) => {
  const [, written] = await connect(t, 'bob', 'returns');
  const options = { directory: scratchFolder(), online: false };
  const [first] = await connect(t, 'ada', 'returns', options);
  assert.equal(first.status.summary.currentAt, null);
  first.setOnline(true);
  await first.catchUp(patient);
  const { current, currentAt } = first.status.summary;
  assert.deepEqual([current, typeof currentAt], [true, 'number']);
  await first.close();
  await fill(written, 'new/');

  const [db, shop] = await connect(t, 'ada', 'returns', options);
  await until(() => brief(db), [true, false]);
  assert.equal(db.status.summary.currentAt, currentAt);
  const counts = new Set();
  db.watchStatus(({ summary }) => summary.current && counts.add(shop.keys('new/').length));
  const fresh = shop.catchUp(patient);
  db.setOnline(true);
  await fresh;
  assert.equal(shop.keys('new/').length, 300);
  await until(() => [...counts], [300]);
});

test('unsent changes, unsent files and work that was set aside are not safe', async (t) => {
  const [db, menu] = await connect(t, 'guest', 'menu', { online: false });
  const written = menu.counter('n').add(1);
  assert.deepEqual(brief(db), [false, false]);
  await written.saved();
  db.setOnline(true);
  await until(() => brief(db), [false, true, 'delivery menu read_only']);
  await db.startOver('menu');
  await until(() => brief(db), [false, true, 'set_aside menu null']);
  await db.setAside.dismiss(1);
  await until(() => brief(db), [true, true]);

  const [other, photos] = await connect(t, 'ada', 'photos');
  await other.catchUp(patient);
  other.setOnline(false);
  await photos.attach(new Blob(['photo']));
  await until(() => [other.status.unsynced, ...brief(other)], [0, false, false]);
});

test('catchUp() names why it fails, and ends with its keyspace', async (t) => {
  const [db, payroll] = await connect(t, 'guest', 'payroll');
  await assert.rejects(payroll.catchUp(patient), { code: 'denied' });
  await assert.rejects(payroll.catchUp({ timeout: -1 }), { code: 'invalid_argument' });
  db.setOnline(false);
  const closed = [payroll.catchUp(patient), db.catchUp(patient)].map((each) =>
    assert.rejects(each, { code: 'closed' }),
  );
  await db.closeKeyspace('payroll');
  await closed[0];
  await db.close();
  await closed[1];
  for (const alone of await connect(t, 'ada', 'alone', { hub: undefined, token: undefined }))
    await assert.rejects(alone.catchUp(), { code: 'invalid_argument', message: /the option `hub`/ });
});

test('each tab has the records before it is current, or has caught up', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const tabs = [await openTab(browser, site, 'ada'), await openTab(browser, site, 'ada')];
  const [, written] = await connect(t, 'bob', 'ada');
  const isCurrent = (tab) => tab.evaluate(() => window.db.status.summary.current);
  for (const tab of tabs) await until(() => isCurrent(tab), true);
  await tabs[0].evaluate(() => window.db.setOnline(false));
  for (const tab of tabs) await until(() => isCurrent(tab), false);
  const late = await tabs[1].evaluate(() => window.data.catchUp({ timeout: 0 }).catch(({ code }) => code));
  assert.equal(late, 'timeout');
  await fill(written, 'new/');

  const returns = (tab, subject) =>
    tab.evaluate(
      ([subject, options]) => {
        const count = () => window.data.keys('new/').length;
        const current = new Promise((resolve) =>
          window.db.watchStatus(({ summary }) => summary.current && resolve(count())),
        );
        window.counts = Promise.all([current, window[subject].catchUp(options).then(count)]);
      },
      [subject, patient],
    );
  await returns(tabs[0], 'db');
  await returns(tabs[1], 'data');
  await tabs[0].evaluate(() => window.db.setOnline(true));
  for (const tab of tabs) assert.deepEqual(await tab.evaluate(() => window.counts), [300, 300]);
});

test('an empty keyspace without access is a problem only in the tabs that have it open', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const problems = (tab) => tab.evaluate(() => window.db.status.summary.problems.map(({ cause }) => cause));
  const tabs = [await openTab(browser, site, 'guest'), await openTab(browser, site, 'guest')];
  for (const tab of tabs) await until(() => problems(tab), ['no_access']);
  await tabs[0].evaluate(() => window.db.closeKeyspace('guest'));
  assert.deepEqual(await Promise.all(tabs.map(problems)), [[], ['no_access']]);
});

test('a keyspace that is begun offline keeps the time of the others', async (t) => {
  const [db] = await connect(t, 'ada', 'old');
  await db.catchUp(patient);
  db.setOnline(false);
  const begun = await db.keyspace('begun');
  assert.equal(db.status.summary.currentAt, null);
  await begun.counter('n').add(1).saved();
  await until(() => typeof db.status.summary.currentAt, 'number');
});

test('a plain incoming edit builds no status, and a change of state shows at once', async (t) => {
  const [, written] = await connect(t, 'bob', 'plain');
  const [db, shop] = await connect(t, 'ada', 'plain');
  const arrive = async (value) => {
    written.register('r').set(value);
    await until(() => shop.get('r'), value);
  };
  await arrive(0);
  await db.catchUp(patient);
  const status = db.status;
  const [reads, calls] = ['delivery', 'call'].map((name) => t.mock.method(Keeper.prototype, name));
  const reports = t.mock.method(StatusBoard.prototype, 'setReport');
  const isAdas = ({ this: board }) => board.status === db.status;
  for (let value = 1; value <= 5; value++) await arrive(value);
  assert.equal(reports.mock.calls.filter(isAdas).length, 0);
  const others = new Set(reads.mock.calls.map((call) => call.this));
  assert.equal(others.size, 1, 'only the writer reads its delivery');
  assert.equal(calls.mock.calls.filter((call) => !others.has(call.this)).length, 0);
  assert.equal(db.status, status);

  db.setOnline(false);
  await shop.register('r').set(6).saved();
  assert.deepEqual([db.status.connection, db.status.unsynced, ...brief(db)], ['offline', 1, false, false]);
});
