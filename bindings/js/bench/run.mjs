// node bench/run.mjs [--rounds N] [--only PATTERN] [--trace FILE]: compares the package with Yjs and Loro in one
// page of Chromium. Counts the processor time of the page's thread, and takes the best round of each library.
// The case `records` is a large database. It takes [--records COUNT] and [--csv FILE].
// The case `provider` counts the bytes of a Y.Doc's first sync.
// The case `closed` types beside many closed keyspaces. It takes [--keyspaces COUNT].
// The case `photos` uploads a backlog of photos. It takes [--photos COUNT].
// Ends with the status 1 if a figure misses its limit.
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { build, preview } from 'vite';

import { launch } from '../test/browser/harness/chromium.mjs';
import { scratchFolder } from '../test/browser/harness/programs.mjs';
import { compareClosedKeyspaces } from './closed-keyspaces.mjs';
import { comparePhotos } from './photos.mjs';
import { compareFirstSync } from './provider.mjs';
import { compareRecords } from './records/compare.mjs';
import { judge, printRow } from './report.mjs';
import { downloadBytes, downloadBytesMax } from './size.mjs';
import { madeUpTyping, recordedTyping } from './typing.mjs';

const libraries = ['Syncline', 'Yjs', 'Loro'];
// Returns the longest time that Syncline may take, from those of the others.
const limitOf = (name, times) => (name.startsWith('opening') ? 1.5 * times.Yjs : times.Loro);

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
    trace: { type: 'string' },
    records: { type: 'string', default: '50000' },
    keyspaces: { type: 'string', default: '5000' },
    photos: { type: 'string', default: '3000' },
    csv: { type: 'string' },
  },
});

async function serve() {
  const config = {
    root: fileURLToPath(new URL('.', import.meta.url)),
    logLevel: 'error',
    resolve: { alias: [{ find: /^loro-crdt$/, replacement: 'loro-crdt/web' }] },
    build: { outDir: scratchFolder() },
    preview: { host: '127.0.0.1', port: 0 },
  };
  await build(config);
  return preview(config);
}

async function measure(page, session, name) {
  const threadTime = async () =>
    (await session.send('Performance.getMetrics')).metrics.find((each) => each.name === 'ThreadTime').value;
  const times = {};
  for (let round = 0; round < Number(options.rounds); ++round) {
    for (const library of libraries) {
      await page.evaluate((words) => window.bench.prepare(...words), [name, library]);
      const begin = await threadTime();
      await page.evaluate(() => window.bench.work());
      times[library] = Math.min(times[library] ?? Infinity, (await threadTime()) - begin);
      if (!(await page.evaluate(() => window.bench.check())))
        throw new Error(`${library}, ${name}: wrong result`);
    }
  }
  return times;
}

const typing = options.trace ? recordedTyping(options.trace) : madeUpTyping(100_000);
const server = await serve();
const browser = await launch({ args: ['--js-flags=--expose-gc'] });
try {
  const page = await browser.visit(server.resolvedUrls.local[0]);
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  await page.waitForFunction(() => window.bench);
  const keystrokes = JSON.stringify(typing);
  const cases = await page.evaluate((json) => window.bench.begin(JSON.parse(json)), keystrokes);

  printRow('thousands a second', [...libraries, 'to Yjs', 'to Loro']);
  for (const [name, count] of cases.filter(([each]) => each.match(options.only))) {
    const times = await measure(page, session, name);
    const rates = libraries.map((library) => Math.round(count / times[library] / 1000));
    const ratios = [times.Yjs, times.Loro].map((time) => (time / times.Syncline).toFixed(2));
    printRow(name, [...rates, ...ratios], judge(times.Syncline <= limitOf(name, times)));
  }
} finally {
  await Promise.all([browser.close(), server.close()]);
}

if ('records'.match(options.only))
  await compareRecords({ count: Number(options.records), file: options.csv, rounds: Number(options.rounds) });

if ('provider'.match(options.only)) await compareFirstSync(typing.slice(0, 30_000));

if ('closed'.match(options.only))
  await compareClosedKeyspaces({ count: Number(options.keyspaces), rounds: Number(options.rounds) });

if ('photos'.match(options.only))
  await comparePhotos({ count: Number(options.photos), rounds: Number(options.rounds) });

const { module, scripts, total } = await downloadBytes();
printRow('kB with brotli', ['module', 'scripts', 'total']);
printRow(
  '',
  [module, scripts, total].map((bytes) => Math.round(bytes / 1000)),
  judge(total <= downloadBytesMax),
);
