// Installs the daemon's npm packages from their files. A shell stands in for the daemon, so that a test can tell it
// what to do. tests/packaging/npm_in_clean_root uses the real one.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';

import { checkout, scratchFolder } from '../browser/harness/programs.mjs';
import { newProject, npmPackages } from './project.mjs';

const version = readFileSync(join(checkout, 'version.txt'), 'utf8').trim();
const PLATFORM = `syncline-daemon-linux-${process.arch}`;
const LAUNCHER_FILE = `syncline-daemon-${version}.tgz`;
const PLATFORM_FILE = `${PLATFORM}-${version}.tgz`;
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

async function npm(made, ...words) {
  const { status, errors } = await finish(made, 'npm', ...words);
  assert.equal(status, 0, errors);
}

function emptyProject() {
  const made = newProject(undefined, {
    npm_config_registry: `http://127.0.0.1:${registry.address().port}`,
    npm_config_cache: scratchFolder(),
  });
  made.write('package.json', '{}');
  return made;
}

function copyOfProject() {
  const copy = emptyProject();
  cpSync(project.folder, copy.folder, { recursive: true, verbatimSymlinks: true });
  return copy;
}

const run = (words, options) =>
  spawnSync(COMMAND, words, { cwd: project.folder, encoding: 'utf8', ...options });

/** Starts a program in a group of its own. `output` resolves when no process has that pipe open. */
async function startWaiting(t, program, ...words) {
  const child = spawn(program, words, {
    cwd: project.folder,
    env: { ...project.env, WAITING },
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

/** Like `startWaiting()`, but for an npm script, in which "$WAITING" is the stand-in's program. */
function startScript(t, hub) {
  const manifest = JSON.parse(readFileSync(join(project.folder, 'package.json')));
  project.write('package.json', JSON.stringify({ ...manifest, scripts: { hub } }));
  return startWaiting(t, 'npm', 'run', '--offline', '--silent', 'hub');
}

/** Waits for as long as the launcher takes to look for npm three times. */
const assertStaysOpen = async (output) =>
  assert.equal(await Promise.race([output, setTimeout(600, 'open')]), 'open');

before(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const shell = join(scratchFolder(), 'syncline');
  copyFileSync('/bin/sh', shell);
  packages = npmPackages(shell);
  project = emptyProject();
  await npm(project, 'install', join(packages, LAUNCHER_FILE));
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
    const { child } = await startWaiting(t, COMMAND, '-c', WAITING);
    child.kill(signal);
    assert.deepEqual(await once(child, 'close'), [status, null]);
  });
}

test('the daemon ends if the launcher is killed', { timeout: 60_000 }, async (t) => {
  const { child, output } = await startWaiting(t, COMMAND, '-c', WAITING);
  child.kill('SIGQUIT');
  await once(child.stdout, 'data'); // The launcher has finished its start.
  child.kill('SIGKILL');
  assert.equal(await output, 'ready\nagain\nended\n');
});

for (const signal of ['SIGTERM', 'SIGKILL']) {
  test(`the daemon ends if only npx gets ${signal}`, { timeout: 20_000 }, async (t) => {
    const { child, output } = await startWaiting(t, 'npx', '--offline', 'syncline', '-c', WAITING);
    child.kill(signal);
    assert.equal(await output, 'ready\nended\n');
  });
}

for (const [signal, script] of [
  ['SIGTERM', 'syncline -c "$WAITING"'],
  ['SIGHUP', 'true & cd . && A=1 syncline -c "$WAITING" 2>&1 && true'],
  ['SIGKILL', `exec ${COMMAND} -c "$WAITING"`],
]) {
  test(`the daemon ends if only npm gets ${signal} in: ${script}`, { timeout: 20_000 }, async (t) => {
    const { child, output } = await startScript(t, script);
    child.kill(signal);
    assert.equal(await output, 'ready\nended\n');
  });
}

for (const script of [
  'syncline -c "$WAITING" & read -r _',
  'nohup syncline -c "$WAITING"',
  'syncline -c true; sh manager',
]) {
  test(`the daemon outlives npm in: ${script}`, { timeout: 20_000 }, async (t) => {
    project.write('manager', 'syncline -c "$WAITING" & exec cat');
    const { child, output } = await startScript(t, script);
    child.kill('SIGTERM');
    await once(child, 'exit'); // This closes the input, for which the scripts wait.
    await assertStaysOpen(output);
  });
}

test(
  'the daemon outlives a hangup that ends npm without a terminal, as under nohup',
  { timeout: 20_000 },
  async (t) => {
    const reloading = 'trap : HUP; echo ready; while :; do sleep 0.05; done';
    const { child, output } = await startScript(t, `syncline -c '${reloading}'`);
    process.kill(-child.pid, 'SIGHUP');
    await once(child, 'exit');
    await assertStaysOpen(output);
  },
);

test("if a file is left out, the launcher's advice repairs the project for all systems", async () => {
  const partial = emptyProject();
  const supply = (file) => cpSync(join(packages, file), join(partial.folder, "ada's files", file));
  supply(LAUNCHER_FILE);
  await npm(partial, 'install', '--offline', '--save-dev', `./ada's files/${LAUNCHER_FILE}`);
  const manifest = readFileSync(join(partial.folder, 'package.json'), 'utf8');
  const { status, errors } = await finish(partial, COMMAND);
  assert.equal(status, 1);
  assert.match(errors, RegExp(`isn't installed.*Put ${PLATFORM_FILE} .*\`npm install '/`, 's'));

  supply(PLATFORM_FILE);
  partial.run(`${/`(npm install .*)`/.exec(errors)[1]} --offline`);
  assert.equal(partial.run(`${COMMAND} -c 'echo runs'`), 'runs\n');
  assert.equal(readFileSync(join(partial.folder, 'package.json'), 'utf8'), manifest);
  await npm(partial, 'ci', '--offline', '--os=darwin');
  assert.ok(!readdirSync(join(partial.folder, 'node_modules')).includes(PLATFORM));
});

test('no registry is asked for a file that is left out', async () => {
  const [partial, alone] = [emptyProject(), join(scratchFolder(), LAUNCHER_FILE)];
  copyFileSync(join(packages, LAUNCHER_FILE), alone);
  await npm(partial, 'install', alone);
  rmSync(join(partial.folder, 'node_modules'), { recursive: true });
  const bare = { ...partial, env: { ...partial.env, npm_config_prefix: scratchFolder() } };
  assert.match((await finish(bare, 'npx', '--offline', 'syncline')).errors, /ENOTCACHED/);
  assert.deepEqual(requests, []);
});

test('the launcher refuses another version, and says what to install', () => {
  const copy = copyOfProject();
  copy.write(`node_modules/${PLATFORM}/package.json`, '{ "version": "0.0.1" }');
  rmSync(join(copy.folder, 'package.json')); // As after a global installation.
  const { status, stderr } = run([], { cwd: copy.folder });
  assert.equal(status, 1);
  assert.match(stderr, RegExp(`has version 0.0.1, but syncline-daemon has ${version}`));
  assert.match(stderr, RegExp(`npm install /PATH/TO/${LAUNCHER_FILE}`));
});

test('the launcher says what to do about a truncated program', () => {
  const cwd = copyOfProject().folder;
  const program = join(cwd, 'node_modules', PLATFORM, 'bin/syncline');
  const bytes = readFileSync(program);
  // Keeps the ELF header and the program headers, but not the loader's name.
  truncateSync(program, Number(bytes.readBigUInt64LE(32)) + bytes.readUInt16LE(54) * bytes.readUInt16LE(56));
  const { status, stderr } = run([], { cwd });
  assert.equal(status, 1);
  assert.match(stderr, /^syncline: .* can't be run \(EIO\).\nsyncline: Delete node_modules.*\n$/);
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
