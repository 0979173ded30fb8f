// Runs a program of the package for this platform, as if the caller had started that program itself.
import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';

const require = createRequire(import.meta.url);
const launcher = require('./package.json');
const parent = process.ppid;

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
const PARENT_CHECK_MS = 200;
const BUILD_ADVICE =
  'Run the hub on another machine or in a container, or build it from its sources: see docs/start/install.md.';

function fail(...lines) {
  for (const line of lines) console.error(`syncline: ${line}`);
  process.exit(1);
}

/** Returns a version such as 2.36, or undefined for another C library. */
function glibcVersion() {
  process.report.excludeNetwork = true; // Otherwise the report looks up the names of peers.
  return process.report.getReport().header.glibcVersionRuntime;
}

/** Returns the folder with the programs. Ends the process if it has none that can run here. */
function findPrograms() {
  const glibc = glibcVersion();
  const isMusl = process.platform === 'linux' && !glibc;
  const platform = `${process.platform}-${process.arch}${isMusl ? '-musl' : ''}`;
  const name = `${launcher.name}-${platform}`;
  if (!(name in launcher.optionalDependencies)) {
    const built = Object.keys(launcher.optionalDependencies).join(', ').replaceAll(`${launcher.name}-`, '');
    fail(`this system is ${platform}, but the daemon is packaged only for ${built}.`, BUILD_ADVICE);
  }

  const remedy = `Run \`npm install FOLDER/${name}-${launcher.version}.tgz\` with the file that \`make dist\` made.`;
  let manifest;
  try {
    manifest = require.resolve(`${name}/package.json`);
  } catch {
    fail(`the package ${name} with the daemon for this system isn't installed.`, remedy);
  }
  const { version, glibcMin } = require(manifest);
  if (version !== launcher.version)
    fail(`${name} has version ${version}, but ${launcher.name} has ${launcher.version}.`, remedy);
  if (glibc.localeCompare(glibcMin, 'en', { numeric: true }) < 0)
    fail(`this system has glibc ${glibc}, but the daemon needs ${glibcMin} or later.`, BUILD_ADVICE);
  return join(dirname(manifest), 'bin');
}

/** Starts a shell that ends the child if we are killed, because its input then closes. */
function startGuard(child) {
  const script = 'read -r _; kill -TERM "$0"';
  const guard = spawn('/bin/sh', ['-c', script, String(child.pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  return guard.on('error', () => undefined); // The program also works without a guard.
}

/** npx passes a signal only to the shell between itself and us. That shell may end without passing it on. */
function endWithNpx(child) {
  if (process.env.npm_lifecycle_event !== 'npx') return;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    child.kill('SIGTERM');
  }, PARENT_CHECK_MS).unref();
}

export function launch(name) {
  const program = join(findPrograms(), name);
  for (const signal of SIGNALS) process.on(signal, () => child.kill(signal));
  const child = spawn(program, process.argv.slice(2), { stdio: 'inherit' });
  child.on('error', ({ code }) =>
    fail(`${program} can't be run (${code}).`, 'Delete node_modules, and run `npm install` again.'),
  );
  if (child.pid === undefined) return;

  const guard = startGuard(child);
  endWithNpx(child);
  child.on('exit', (status, signal) => {
    guard.kill('SIGKILL');
    // Ends by the same signal. For those that Node ignores or uses itself, the status is that of a shell.
    if (signal && !['SIGPIPE', 'SIGUSR1'].includes(signal))
      process.removeAllListeners(signal).kill(process.pid, signal);
    process.exit(status ?? 128 + constants.signals[signal]);
  });
}
