// Judged keyspaces with the real daemon. tests/scenarios has their verdicts.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { open } from '../../dist/node/index.js';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';

let site;
before(async () => (site = await startSite({ more: ['--judged', 'shop/'] })));
after(() => site?.stop());

async function connect(t, user, name, options = { judged: ['shop/'] }) {
  const token = () => site.hub.token(user);
  const db = await open('shop', { user, token, hub: site.url, directory: scratchFolder(), ...options });
  t.after(() => db.close());
  return [db, await db.keyspace(name)];
}

test('an offline edit has its writer and its rows, also after a restart', async (t) => {
  const options = { judged: ['shop/'], online: false, directory: scratchFolder() };
  const [db, shop] = await connect(t, 'ada', 'shop/1', options);
  let heard = 0;
  shop.watchEdits(() => ++heard);
  assert.deepEqual(shop.waitingEdits(), []);
  const change = shop.doc('invoice/1').put({ total: 2n ** 60n });
  const rows = [{ key: 'invoice/1', old: null, new: { total: 2n ** 60n } }];
  const [edit] = shop.waitingEdits();
  assert.deepEqual(edit, { key: edit.key, by: 'user:ada', rows });
  assert.equal(shop.waitingEdits(), shop.waitingEdits());
  assert.deepEqual(shop.keys(), ['invoice/1']);
  await until(() => heard > 0);
  await assert.rejects(change.judged({ timeout: 0 }), { code: 'timeout' });
  assert.equal(await shop.update(() => undefined).judged(), null);
  assert.throws(() => shop.counter('n').add(1), { code: 'wrong_type' });
  assert.throws(() => shop.dismissRejection('none'), { code: 'invalid_argument' });
  const ended = assert.rejects(change.judged(), { code: 'closed' });
  await db.close();
  await ended;

  const [, again] = await connect(t, 'ada', 'shop/1', options);
  assert.deepEqual(again.waitingEdits(), [edit]);
});

test('an edit that was given up is not accepted', async (t) => {
  const [db, shop] = await connect(t, 'ada', 'shop/2', { judged: ['shop/'], online: false });
  const change = shop.doc('invoice/1').put({});
  await db.startOver('shop/2');
  await assert.rejects(change.judged(), { code: 'aborted' });
  assert.deepEqual([shop.waitingEdits(), db.setAside.list()[0].values], [[], { 'invoice/1': {} }]);
});

test('without the option, a device only reads, and hears why', async (t) => {
  const [, shop] = await connect(t, 'bob', 'shop/3', {});
  const change = shop.doc('invoice/1').put({});
  await assert.rejects(change.synced(), /option judged/);
  assert.equal(shop.delivery.cause, 'needs_judged');
  assert.throws(() => shop.erase('invoice/1'), /open the replica with the option judged/);
  assert.throws(() => shop.rejections(), /isn't judged/);
  await assert.rejects(change.judged(), /isn't judged/);
});

test('open() refuses wrong prefixes', async () => {
  for (const judged of ['shop/', [1], ['agreed/']])
    await assert.rejects(open('shop', { storage: 'memory', judged }), { code: 'invalid_argument' });
});
