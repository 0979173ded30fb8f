// Installs the daemon's npm packages from their files. A shell stands in for the daemon, so that a test can tell it
// what to do. tests/packaging/npm_in_clean_root uses the real one.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { checkout, scratchFolder } from '../browser/harness/programs.mjs';
import { newProject, npmPackages } from './project.mjs';

const version = readFileSync(join(checkout, 'version.txt'), 'utf8').trim();
const PLATFORM = `syncline-daemon-linux-${process.arch}`;
const LAUNCHER_FILE = `syncline-daemon-${version}.tgz`;
const COMMAND = 'node_modules/.bin/syncline';
// Ends with a status for each signal but SIGQUIT. It keeps its output open until then.
const WAITING = `trap 'exit 11' HUP; trap 'exit 12' INT; trap 'echo ended; exit 13' TERM
  trap 'echo again' QUIT; echo ready; while :; do sleep 0.05; done`;

const requests = [];
const registry = createServer((request, answer) => {
  requests.push(request.url);
  answer.writeHead(404).end();
});
let packages, project;

/** Runs a program without blocking the registry. */
async function finish({ folder, env }, program, ...words) {
  const child = spawn(program, words, { cwd: folder, env, stdio: ['ignore', 'ignore', 'pipe'] });
  let errors = '';
  child.stderr.on('data', (text) => (errors += text));
  const [status] = await once(child, 'close');
  return { status, errors };
}

async function install(...files) {
  const made = newProject(undefined, {
    npm_config_registry: `http://127.0.0.1:${registry.address().port}`,
    npm_config_cache: scratchFolder(),
  });
  made.write('package.json', '{}');
  const { status, errors } = await finish(made, 'npm', 'install', ...files);
  assert.equal(status, 0, errors);
  return made;
}

const run = (words, options) =>
  spawnSync(COMMAND, words, { cwd: project.folder, encoding: 'utf8', ...options });

/** Starts a program in a group of its own. `output` resolves when no process has that pipe open. */
async function startWaiting(t, program, ...words) {
  const child = spawn(program, [...words, '-c', WAITING], {
    cwd: project.folder,
    env: project.env,
    detached: true,
  });
  let printed = '';
  const output = once(
    child.stdout.on('data', (text) => (printed += text)),
    'end',
  ).then(() => printed);
  t.after(() => child.stdout.readableEnded || process.kill(-child.pid, 'SIGKILL'));
  await once(child.stdout, 'data');
  return { child, output };
}

before(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const shell = join(scratchFolder(), 'syncline');
  copyFileSync('/bin/sh', shell);
  packages = npmPackages(shell);
  project = await install(join(packages, LAUNCHER_FILE));
});
after(() => registry.close());

test('npm takes the package for this platform from the folder of the launcher', () => {
  const installed = join(project.folder, 'node_modules', PLATFORM);
  const { os, cpu, libc } = JSON.parse(readFileSync(join(installed, 'package.json')));
  assert.deepEqual([os, cpu, libc], [['linux'], [process.arch], ['glibc']]);
  assert.ok(readdirSync(join(installed, 'licenses')).includes('BUNDLED.txt'));
  assert.deepEqual(requests, []);
});

test('the launcher passes on arguments, input, output and the way of ending', () => {
  const words = ['-c', 'cat; printf "[%s]" "$@"; echo bad >&2; exit 7', 'name', 'a b', '', '$HOME', '--help'];
  const { status, stdout, stderr } = run(words, { input: 'typed' });
  assert.deepEqual([status, stdout, stderr], [7, 'typed[a b][][$HOME][--help]', 'bad\n']);
  assert.equal(run(['-c', 'kill -TERM $$']).signal, 'SIGTERM');
  assert.equal(run(['-c', 'kill -KILL $$']).signal, 'SIGKILL');
  assert.equal(run(['-c', 'kill -PIPE $$']).status, 141);
});

for (const [signal, status] of Object.entries({ SIGHUP: 11, SIGINT: 12, SIGTERM: 13 })) {
  test(`the launcher passes on ${signal}`, { timeout: 60_000 }, async (t) => {
    const { child } = await startWaiting(t, COMMAND);
    child.kill(signal);
    assert.deepEqual(await once(child, 'close'), [status, null]);
  });
}

test('the daemon ends if the launcher is killed', { timeout: 60_000 }, async (t) => {
  const { child, output } = await startWaiting(t, COMMAND);
  child.kill('SIGQUIT');
  await once(child.stdout, 'data'); // The launcher has finished its start.
  child.kill('SIGKILL');
  assert.equal(await output, 'ready\nagain\nended\n');
});

test('the daemon ends if only npx gets SIGTERM', { timeout: 60_000 }, async (t) => {
  const { child, output } = await startWaiting(t, 'npx', '--offline', 'syncline');
  child.kill('SIGTERM');
  assert.equal(await output, 'ready\nended\n');
});

test('a file that is left out gives an error, and no registry is asked for it', async () => {
  const alone = join(scratchFolder(), LAUNCHER_FILE);
  copyFileSync(join(packages, LAUNCHER_FILE), alone);
  const partial = await install(alone);
  const { status, errors } = await finish(partial, 'npx', '--offline', 'syncline');
  assert.equal(status, 1);
  assert.match(errors, RegExp(`isn't installed.*npm install FOLDER/${PLATFORM}-${version}.tgz`, 's'));

  rmSync(join(partial.folder, 'node_modules'), { recursive: true });
  const bare = { ...partial, env: { ...partial.env, npm_config_prefix: scratchFolder() } };
  assert.match((await finish(bare, 'npx', '--offline', 'syncline')).errors, /ENOTCACHED/);
  assert.deepEqual(requests, []);
});

test('the launcher refuses another version, and says what to install', () => {
  const cwd = scratchFolder();
  cpSync(project.folder, cwd, { recursive: true, verbatimSymlinks: true });
  writeFileSync(join(cwd, 'node_modules', PLATFORM, 'package.json'), '{ "version": "0.0.1" }');
  const { status, stderr } = run([], { cwd });
  assert.equal(status, 1);
  assert.match(stderr, RegExp(`has version 0.0.1, but syncline-daemon has ${version}.*npm install`, 's'));
});

const withGlibc = (given) =>
  `process.report.getReport = () => ({ header: { glibcVersionRuntime: ${given} } })`;
for (const [reason, disguise] of Object.entries({
  'is darwin-': `Object.defineProperty(process, 'platform', { value: 'darwin' })`,
  '-musl, but': withGlibc('undefined'),
  'has glibc 2.4, but': withGlibc("'2.4'"),
})) {
  test(`the launcher names a way out if it says "${reason}"`, () => {
    const env = {
      ...process.env,
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(disguise)}`,
    };
    const { status, stderr } = run([], { env });
    assert.equal(status, 1);
    assert.match(stderr, RegExp(`${reason}.*another machine`, 's'));
  });
}
