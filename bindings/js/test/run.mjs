// node test/run.mjs [--skip FILE]... [FILE...]
// Runs the given test files, or else lint and every *.test.mjs under test/ that isn't skipped.
// Ends with the numbers of passed, failed and skipped tests, and with the status 1 unless all is well.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { scratchFolder } from './browser/harness/programs.mjs';

const folder = fileURLToPath(new URL('.', import.meta.url));
const { values, positionals } = parseArgs({
  options: { skip: { type: 'string', multiple: true, default: [] } },
  allowPositionals: true,
});
const named = positionals.map((file) => resolve(file));
const all = () =>
  readdirSync(folder, { recursive: true })
    .filter((file) => file.endsWith('.test.mjs'))
    .sort()
    .map((file) => join(folder, file))
    .filter((file) => !values.skip.some((each) => resolve(each) === file));

const counts = { passed: 0, failed: 0, skipped: values.skip.length };
// Readers of a long log often get only its end.
const remarks = values.skip.map((file) => `skipped: ${file}: named by --skip`);
// Many tests wait for timers, so lint runs beside them.
const linting = ['-n', '19', 'npm', 'run', '--silent', 'lint'];
const lint =
  named.length === 0 && once(spawn('nice', linting, { cwd: join(folder, '..'), stdio: 'inherit' }), 'exit');
// The first test that needs the example builds it there, for all others.
process.env.SYNCLINE_TEST_BOARD = scratchFolder();

// A suite counts only if it fails by itself, as when one of its hooks throws.
const tests = run({ files: named.length > 0 ? named : all(), concurrency: 1, timeout: 20 * 60_000 });
tests.on('test:pass', ({ name, details, skip, todo }) => {
  if (skip || todo) remarks.push(`skipped: ${name}: ${skip || todo}`);
  if (details.type !== 'suite') ++counts[skip || todo ? 'skipped' : 'passed'];
});
tests.on('test:fail', ({ name, details }) => {
  if (details.type === 'suite' && details.error.failureType === 'subtestsFailed') return;
  ++counts.failed;
  remarks.push(`failed check: ${name}: ${details.error.message.replace(/\s+/g, ' ').slice(0, 400)}`);
});
await pipeline(tests, new spec(), process.stdout, { end: false });
if (lint) {
  const [status] = await lint;
  console.log(status === 0 ? '✔ lint' : '✖ lint');
  ++counts[status === 0 ? 'passed' : 'failed'];
}

for (const line of remarks) console.log(line);
console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
process.exitCode = counts.failed > 0 || counts.passed === 0 ? 1 : 0;
