// Installs the packed package as a user does: outside the checkout, and without any configuration.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { downloadBytes, downloadBytesMax } from '../../bench/size.mjs';
import { launch } from '../browser/harness/chromium.mjs';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { packedTarball } from './project.mjs';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const { devDependencies } = JSON.parse(readFileSync(join(packageFolder, 'package.json')));
const app = scratchFolder();
const run = (program, words, cwd = app) => execFileSync(program, words, { cwd, encoding: 'utf8' });

before(() => {
  cpSync(fileURLToPath(new URL('app', import.meta.url)), app, { recursive: true });
  writeFileSync(join(app, 'package.json'), '{ "private": true, "type": "module" }');
  const options = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  run('npm', ['install', ...options, packedTarball(), `vite@${devDependencies.vite}`]);
});

test('the package has its licences, and no sources or tests', () => {
  const files = readdirSync(join(app, 'node_modules/syncline')).sort();
  assert.deepEqual(files, ['LICENSE', 'README.md', 'THIRD-PARTY.txt', 'dist', 'package.json']);
});

test('each entry is in the package, and Yjs is installed only on request', () => {
  const installed = join(app, 'node_modules');
  const { exports, typesVersions } = JSON.parse(readFileSync(join(installed, 'syncline/package.json')));
  const files = JSON.stringify([exports, typesVersions]).match(/dist\/[^"]+/g);
  assert.ok(files.includes('dist/yjs/react.d.ts'));
  assert.deepEqual(
    files.filter((file) => !existsSync(join(installed, 'syncline', file))),
    [],
  );
  assert.deepEqual(
    ['yjs', 'y-protocols'].filter((name) => existsSync(join(installed, name))),
    [],
  );
});

test('a Node script keeps its data from one run to the next', () => {
  const outputs = [1, 2].map(() => run(process.execPath, ['script.mjs']));
  assert.deepEqual(outputs, ['{"runs":1}\n', '{"runs":2}\n']);
});

test('the types accept a typed app, and refuse its mistakes', () => {
  const tsc = join(packageFolder, 'node_modules/typescript/bin/tsc');
  for (const modules of [
    '--module nodenext',
    '--module esnext --moduleResolution bundler',
    '--module esnext --moduleResolution node10 --skipLibCheck',
  ]) {
    const options = `--noEmit --strict --skipDefaultLibCheck --target es2022 ${modules}`.split(' ');
    assert.equal(run(process.execPath, [tsc, ...options, 'typed.ts']), '');
  }
});

test('the script and the typed app of release 0.8 still work', () => {
  const older = join(app, 'older');
  cpSync(join(packageFolder, '../../tests/releases/79eb2261/js/app'), older, { recursive: true });
  assert.equal(run(process.execPath, ['script.mjs'], older), '{"runs":1}\n');
  const tsc = join(packageFolder, 'node_modules/typescript/bin/tsc');
  const options = '--noEmit --strict --skipLibCheck --target es2022 --module nodenext'.split(' ');
  assert.equal(run(process.execPath, [tsc, ...options, 'typed.ts'], older), '');
});

const servers = {
  'serves the app while it is developed': async (vite, options) =>
    (await vite.createServer(options)).listen(),
  'builds the app': async (vite, options) => (await vite.build(options), vite.preview(options)),
};
for (const [claim, serve] of Object.entries(servers)) {
  test(`Vite ${claim}, and its data survives a reload`, async (t) => {
    const vite = await import(pathToFileURL(join(app, 'node_modules/vite/dist/node/index.js')));
    const address = { host: '127.0.0.1', port: 0 };
    const server = await serve(vite, { root: app, logLevel: 'error', server: address, preview: address });
    t.after(() => server.close());
    const browser = await launch();
    t.after(() => browser.close());

    const page = await browser.visit(server.resolvedUrls.local[0]);
    await page.getByText('{"visits":1}').waitFor();
    await page.reload();
    await page.getByText('{"visits":2}').waitFor();
    await browser.closeTabs();
  });
}

test('a page downloads at most 900 kB with brotli', async () => {
  const { total } = await downloadBytes();
  assert.ok(total <= downloadBytesMax, `it takes ${total} bytes`);
});
