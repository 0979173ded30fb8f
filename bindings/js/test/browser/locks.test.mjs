// A keyspace that the hub denies to its user is locked, in Node and in tabs.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { build } from 'vite';

import { openTables } from '../../dist/sql/index.js';
import { loaded, openDevice } from '../support/sharing.mjs';
import { launch } from './harness/chromium.mjs';
import { tryOpen } from './harness/plain.mjs';
import { scratchFolder } from './harness/programs.mjs';
import { startSite } from './harness/site.mjs';
import { until } from './harness/until.mjs';

/* global db, shop */
const OPEN = 'user:* board* write';
const rules = { 'shop/*': { sealed: ['log/{user}/*'] } };
const declaration = {
  keyspaces: 'shop/*',
  tables: { orders: { prefix: 'order/', columns: ['customer'] }, log: { prefix: 'log/', columns: ['by'] } },
};
let site, browser;
before(async () => {
  const root = scratchFolder();
  await build({
    root: fileURLToPath(new URL('tables', import.meta.url)),
    logLevel: 'error',
    build: { outDir: root },
  });
  [site, browser] = await Promise.all([startSite({ root, policy: OPEN, rules }), launch()]);
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), site?.stop()]));

function allow(lines = '') {
  site.hub.setPolicy(`${OPEN}\n${lines}`);
  site.hub.command('reload');
}

test('a lock hides tables and keeps unsent work, also after a restart, until access returns', async (t) => {
  const [name, directory] = ['shop/node', scratchFolder()];
  allow('user:* shop/* write');
  site.hub.command('doc', 'put', name, 'order/1', '{"customer":"Ada"}');
  let bob = await openDevice(t, site, 'bob', { directory });
  const shop = await loaded(bob, name);
  let tables = await openTables(bob, declaration);
  const rows = () => tables.query('SELECT customer FROM orders UNION ALL SELECT "by" FROM log').rows.flat();
  bob.setOnline(false);
  const key = shop.seal('log/bob/', { by: -1 });
  assert.deepEqual(rows(), ['Ada', -1]);

  allow();
  bob.setOnline(true);
  await until(() => bob.keyspaces(), []);
  assert.throws(() => shop.get('order/1'), { code: 'denied', message: /locked/ });
  assert.deepEqual(rows(), []);
  await bob.catchUp();
  await assert.rejects(bob.logout(), { code: 'unsynced' });
  await bob.close();

  bob = await openDevice(t, site, 'bob', { directory, online: false });
  await assert.rejects(bob.keyspace(name), { code: 'denied' });
  tables = await openTables(bob, declaration);
  assert.deepEqual([rows(), bob.status.summary.problems.map(({ keyspace }) => keyspace)], [[], [name]]);
  await bob.close();

  allow('user:* shop/* write');
  bob = await openDevice(t, site, 'bob', { directory });
  assert.deepEqual((await bob.keyspace(name)).get(key), { by: -1 });
  await bob.synced();
  assert.equal(site.hub.command('doc', 'get', name, key).trim(), '{"by":-1}');
});

test('all tabs lose a locked keyspace and its stored tables, and a removal evicts it', async () => {
  const name = 'shop/tabs';
  allow('user:* shop/* write');
  site.hub.command('doc', 'put', name, 'order/1', '{"customer":"Ada"}');
  const tabs = [await browser.visit(site.url), await browser.visit(site.url)];
  for (const tab of tabs) assert.equal(await tryOpen(tab, 'tina'), 'opened');
  const openShop = (name) =>
    db.keyspace(name).then(async (each) => (await (window.shop = each).loaded(), shop.keys()));
  const customers = async (declaration) => {
    const tables = await window.openTables(db, declaration);
    const { rows } = tables.query('SELECT customer FROM orders');
    tables.close();
    return rows.flat();
  };
  for (const tab of tabs) assert.deepEqual(await tab.evaluate(openShop, name), ['order/1']);
  assert.deepEqual(await tabs[0].evaluate(customers, declaration), ['Ada']);

  allow();
  for (const tab of tabs) {
    await until(() => tab.evaluate(() => db.keyspaces('shop/')), []);
    await assert.rejects(
      tab.evaluate(() => shop.keys()),
      /locked/,
    );
    await assert.rejects(tab.evaluate(openShop, name), /locked/);
    assert.deepEqual(await tab.evaluate(customers, declaration), []);
  }

  allow('user:* shop/* write');
  for (const tab of tabs) {
    await until(() => tab.evaluate(() => db.keyspaces('shop/')), [name]);
    assert.deepEqual(await tab.evaluate(customers, declaration), ['Ada']);
  }

  allow();
  site.hub.command('grant', name, 'tina', 'none');
  const isStored = (name) => db.status.deliveries.some(({ keyspace }) => keyspace === name);
  for (const tab of tabs) await until(() => tab.evaluate(isStored, name), false);
});
