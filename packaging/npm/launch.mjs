// Runs a program of the package for this platform, as if the caller had started that program itself.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';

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

/** Returns the path of the file from which the project has installed the launcher, as a word for a shell. */
function launcherFile() {
  const project = fileURLToPath(new URL('../..', import.meta.url));
  try {
    const { dependencies, devDependencies, optionalDependencies } = require(join(project, 'package.json'));
    const source = { ...dependencies, ...devDependencies, ...optionalDependencies }[launcher.name];
    const file = resolve(project, /^file:(.*)/.exec(source)[1]);
    return /^[\w./-]+$/.test(file) ? file : `'${file.replaceAll("'", "'\\''")}'`;
  } catch {
    return `/PATH/TO/${launcher.name}-${launcher.version}.tgz`;
  }
}

/**
 * Advises installing the launcher again, which also repairs a lock file that lacks the platform's package.
 * A plain `npm install` doesn't, and naming that package would make other systems require it.
 */
const installAdvice = (name) =>
  `Put ${name}-${launcher.version}.tgz from \`make dist\` beside the file of ${launcher.name}. ` +
  `Then run \`npm install ${launcherFile()}\`, which also repairs package-lock.json.`;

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

  let manifest;
  try {
    manifest = require.resolve(`${name}/package.json`);
  } catch {
    fail(`the package ${name} with the daemon for this system isn't installed.`, installAdvice(name));
  }
  const { version, glibcMin } = require(manifest);
  if (version !== launcher.version)
    fail(
      `${name} has version ${version}, but ${launcher.name} has ${launcher.version}.`,
      installAdvice(name),
    );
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

/** Returns a file of /proc, or '' if the process is gone or belongs to another user. */
function readProcess(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

const parentOf = (pid) => /^PPid:\s*(\d+)/m.exec(readProcess(pid, 'status'))?.[1];

/** Returns whether a command of the script begins with the program's name, and no `&` follows. */
function runsInForeground(script, name) {
  const command = RegExp(`(?:^|[;&|\n])\\s*(?:\\w+=\\S*\\s+|exec\\s+)*['"]?(?:\\S*/)?${name}['"]?(?!\\S)`);
  const found = command.exec(script);
  return found !== null && !/(?<![&<>])&(?!&)/.test(script.slice(found.index + found[0].length));
}

/**
 * Returns a function that tells whether npm, npx or their shell has ended while waiting for us. They may end
 * without passing a signal on. Returns undefined if the program may be meant to outlive them.
 */
function npmEndCheck(name) {
  const script = process.env.npm_lifecycle_script;
  if (!script || !runsInForeground(script, name)) return undefined;
  const isOrphan = () => process.ppid !== parent;
  // Only npm's descendants have the variable. So the shell has replaced itself with us, and npm is our parent.
  if (!readProcess(parent, 'environ').includes(`npm_lifecycle_script=${script}\0`)) return isOrphan;
  if (!readProcess(parent, 'cmdline').includes(`\0-c\0${script}`)) return undefined;
  const npm = parentOf(parent);
  return () => isOrphan() || parentOf(parent) !== npm;
}

function endWithNpm(child, hasNpmEnded) {
  let isWatching = true;
  // nohup takes the terminal away, but can't protect npm from a hangup, because Node resets that signal.
  if (![0, 1, 2].some(isatty)) process.once('SIGHUP', () => (isWatching = false));
  const timer = setInterval(() => {
    if (!hasNpmEnded()) return;
    clearInterval(timer);
    setImmediate(() => isWatching && child.kill('SIGTERM')); // Node handles a pending SIGHUP first.
  }, PARENT_CHECK_MS).unref();
}

/** Ends the process if the program can't start. Node throws some of these errors, and emits the others. */
function start(program) {
  const refuse = ({ code }) =>
    fail(`${program} can't be run (${code}).`, 'Delete node_modules, and run `npm install` again.');
  try {
    return spawn(program, process.argv.slice(2), { stdio: 'inherit' }).on('error', refuse);
  } catch (error) {
    return refuse(error);
  }
}

export function launch(name) {
  const hasNpmEnded = npmEndCheck(name);
  const program = join(findPrograms(), name);
  for (const signal of SIGNALS) process.on(signal, () => child.kill(signal));
  const child = start(program);
  if (child.pid === undefined) return;

  const guard = startGuard(child);
  if (hasNpmEnded) endWithNpm(child, hasNpmEnded);
  child.on('exit', (status, signal) => {
    guard.kill('SIGKILL');
    // Ends by the same signal. For those that Node ignores or uses itself, the status is that of a shell.
    if (signal && !['SIGPIPE', 'SIGUSR1'].includes(signal))
      process.removeAllListeners(signal).kill(process.pid, signal);
    process.exit(status ?? 128 + constants.signals[signal]);
  });
}
