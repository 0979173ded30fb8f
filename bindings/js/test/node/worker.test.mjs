// The entry for browsers on a host like workerd, which has no `location` and imports the compiled module.
// test/package/runtimes.mjs uses the real workerd.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import WebSocket from 'ws';

import { moduleUrl } from '../../dist/core/load.js';
import * as forBrowsers from '../../dist/index.js';
import * as forNode from '../../dist/node/index.js';
import { startHub } from '../browser/harness/hub.mjs';

globalThis.WebSocket ??= WebSocket;
const wasmModule = new WebAssembly.Module(readFileSync(moduleUrl()));

for (const [entry, { open }] of Object.entries({ browsers: forBrowsers, Node: forNode })) {
  test(`the entry for ${entry} syncs with a compiled module, and without a page`, async (t) => {
    const hub = await startHub();
    t.after(hub.stop);
    const login = { user: 'ada', hub: `http://${hub.address}`, token: hub.token('ada') };
    const db = await open('shop', { ...login, storage: 'memory', wasmModule, wasmUrl: '/absent.wasm' });
    t.after(() => db.close({ discard: true }));
    await (await db.keyspace('shop')).doc('order/7').put({ status: 'open' }).synced();
    assert.deepEqual(await hub.value('shop', 'order/7'), { status: 'open' });
  });

  test(`the entry for ${entry} refuses a module that isn't compiled`, () =>
    assert.rejects(open('shop', { storage: 'memory', wasmModule: '/syncline.wasm' }), {
      code: 'invalid_argument',
      message: /WebAssembly.Module as the option `wasmModule`, but got "\/syncline.wasm"/,
    }));
}

test('without a page, errors name the options that such a host needs', async () => {
  const { open } = forBrowsers;
  await assert.rejects(open('shop', { wasmModule }), { code: 'unsupported', message: /storage: 'memory'/ });
  await assert.rejects(open('shop', { storage: 'memory' }), { code: 'network', message: /`wasmModule`/ });
  await assert.rejects(open('shop', { storage: 'memory', hub: '/v1/peer' }), { code: 'invalid_argument' });
});
