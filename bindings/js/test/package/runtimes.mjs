// Runs the packed package in Deno, Bun and workerd with a real hub, as the manual says.
// `make web-test-runtimes` runs it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { delimiter, join } from 'node:path';
import { after, before, test } from 'node:test';

import { build } from 'vite';

import { checkout, freePort, scratchFolder } from '../browser/harness/programs.mjs';
import { startDaemon } from '../support/daemon.mjs';
import { newProject, packedTarball } from './project.mjs';

// The makers' packages for one platform have only the program, so no script of theirs needs to run.
const PACKAGES = {
  x64: { deno: '@deno/linux-x64-glibc', bun: '@oven/bun-linux-x64', workerd: '@cloudflare/workerd-linux-64' },
  arm64: {
    deno: '@deno/linux-arm64-glibc',
    bun: '@oven/bun-linux-aarch64',
    workerd: '@cloudflare/workerd-linux-arm64',
  },
}[process.arch];
const VERSIONS = { deno: '2.9.6', bun: '1.5.0', workerd: '1.20261217.1' };
const QUIET = {
  DENO_NO_UPDATE_CHECK: '1',
  DENO_NO_PROMPT: '1',
  DO_NOT_TRACK: '1',
  BUN_ENABLE_CRASH_REPORTING: '0',
};

const section = readFileSync(join(checkout, 'docs/web.md'), 'utf8').split('## Deno, Bun and workers')[1];
const blockOf = (language) => RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(section)[1];

const SCRIPT = `import { open } from 'syncline';
  import { devLogin } from 'syncline/login';

  const { HUB, NAME } = process.env;
  const options = { ...devLogin('ada', HUB), directory: NAME.repeat(40) }; // Too long for a socket.
  const db = await open('shop', options);
  const shop = await db.keyspace(NAME);
  await shop.loaded({ timeout: 60_000 });
  await shop.counter('likes').add(1).synced();
  const second = await open('shop', options).catch(({ code }) => code);
  await db.close();
  const offline = await open('shop', { ...options, online: false });
  console.log(second + ' ' + (await offline.keyspace(NAME)).get('likes'));
  await offline.close();`;

// The worker can reach only the hub, and the test's own server through the binding TEST.
const configuration = (hub, port, testPort) => `using Workerd = import "/workerd/workerd.capnp";
  const config :Workerd.Config = (
    services = [
      (name = "main", worker = (
        modules = [
          (name = "worker.js", esModule = embed "worker.js"),
          (name = "syncline/syncline.wasm", wasm = embed "syncline.wasm")],
        bindings = [(name = "HUB", text = "http://${hub}"), (name = "TEST", service = "test")],
        compatibilityDate = "2026-12-01",
        globalOutbound = "hub")),
      (name = "test", external = (address = "127.0.0.1:${testPort}", http = ())),
      (name = "hub", external = (address = "${hub}", http = ()))],
    sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "main")]);`;

let hub;
before(async () => (hub = await startDaemon('--dev')));
after(() => hub?.stop());

async function install(t, runtime) {
  const variables = { ...QUIET, DENO_DIR: scratchFolder(), HUB: `http://${hub.address}`, NAME: runtime };
  const project = newProject(t, variables);
  project.write('package.json', '{ "private": true, "type": "module" }');
  project.run(`npm install --ignore-scripts ${packedTarball()} ${PACKAGES[runtime]}@${VERSIONS[runtime]}`);
  const folder = join(project.folder, 'node_modules', PACKAGES[runtime]);
  project.run(`find ${folder} -type f -name ${runtime} -exec chmod +x {} +`);
  project.env.PATH = [folder, join(folder, 'bin'), project.env.PATH].join(delimiter);
  return project;
}

for (const runtime of ['deno', 'bun']) {
  test(`${runtime} syncs, locks its database, and reads it again from the disk`, async (t) => {
    const project = await install(t, runtime);
    await hub.update(runtime, [{ counter: 'likes', add: 10 }]);
    project.write('main.mjs', SCRIPT);
    const command = RegExp(`^${runtime} .*`, 'm').exec(blockOf('sh'))[0];
    assert.equal(project.run(`timeout 120 ${command}`), 'locked 11\n');
    assert.equal(await hub.value(runtime, 'likes'), 11);
  });
}

/** Returns the worker's address. `onCall` runs when the worker calls `env.TEST.fetch()`. */
async function startWorker(t, source, onCall) {
  const server = createServer((request, answer) => (onCall(), answer.end())).unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const [project, port] = [await install(t, 'workerd'), await freePort()];
  project.write('main.js', source);
  await build({
    root: project.folder,
    logLevel: 'error',
    build: {
      rolldownOptions: {
        input: join(project.folder, 'main.js'),
        external: ['syncline/syncline.wasm'],
        preserveEntrySignatures: 'strict',
        output: { entryFileNames: 'worker.js' },
      },
    },
  });
  const wasm = join(project.folder, 'node_modules/syncline/dist/syncline.wasm');
  copyFileSync(wasm, join(project.folder, 'dist/syncline.wasm'));
  project.write('dist/workerd.capnp', configuration(hub.address, port, server.address().port));
  const url = `http://127.0.0.1:${port}`;
  await project.serve('workerd serve dist/workerd.capnp', url);
  return url;
}

test("the manual's worker reads and writes at a hub, also in requests that overlap", async (t) => {
  const url = await startWorker(t, blockOf('js'));
  const ask = async (method) => (await fetch(url, { method })).text();
  assert.equal(await ask('GET'), '{"likes":0}');
  await hub.update('shop', [{ counter: 'likes', add: 10 }]);
  assert.equal(await ask('POST'), '{"likes":11}');
  await Promise.all([ask('POST'), ask('POST'), ask('POST')]);
  assert.equal(await ask('GET'), '{"likes":14}');
  assert.equal(await hub.value('shop', 'likes'), 14);
});

test("the manual's worker answers that the outcome is unknown if the hub stalls before a write", async (t) => {
  const hook = "$& if (request.method === 'POST') await env.TEST.fetch('http://test/');";
  const source = blockOf('js').replace(/await shop.loaded.*/, hook);
  const url = await startWorker(t, source, () => hub.signal('SIGSTOP'));
  try {
    const answer = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(30_000) });
    assert.deepEqual([answer.status, await answer.json()], [504, { outcome: 'unknown' }]);
  } finally {
    hub.signal('SIGCONT');
  }
});
