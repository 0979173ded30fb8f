// Runs the examples of the pages on data types and on building apps, each page with a hub of its own.
// In a line `expression; // → value`, the two must be equal.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { open } from '../../dist/node/index.js';
import { startHub } from '../browser/harness/hub.mjs';
import { checkout, scratchFolder } from '../browser/harness/programs.mjs';

process.setMaxListeners(30); // Each hub ends with the process.

const PLACE = '// Paste an example here.';
const ONE_DEVICE = `
  const db = await open('app', { ...devLogin('ada', 'http://127.0.0.1:7947'), directory: 'ada' });
  const shop = await db.keyspace('shop');
  ${PLACE}`;

function blocksOf(name, language = 'js') {
  const page = readFileSync(join(checkout, 'docs', name), 'utf8');
  return [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)]
    .filter(([, kind]) => kind === language)
    .map(([, , block]) => block);
}

/** Runs the blocks inside a program. `hub` has the settings of the hub, and `prepare` gets the hub first. */
async function check(t, program, blocks, { hub: settings, prepare } = {}) {
  const hub = await startHub(settings);
  t.after(() => hub.stop());
  prepare?.(hub);
  const code = program
    .replace(PLACE, () => blocks.join(''))
    .replaceAll('127.0.0.1:7947', hub.address)
    .replace(/^import (.*) from '(.*)';$/gm, "const $1 = await load('$2');")
    .replace(/^(.*); \/\/ → (.*)$/gm, 'pairs.push([$1, $2]);');

  // The page's databases get scratch folders and the tokens of this hub, and close even after a failure.
  const opened = [];
  t.after(() => Promise.all(opened.map((db) => db.close({ discard: true }))));
  const ours = {
    async open(name, options) {
      opened.push(await open(name, { ...options, ...(options.directory && { directory: scratchFolder() }) }));
      return opened.at(-1);
    },
    devLogin: (user, url) => ({ user, hub: url, token: () => hub.token(user) }),
  };
  const load = async (name) => ({
    ...(await import(`../../dist/${name.split('/')[1] ?? 'node'}/index.js`)),
    ...ours,
  });
  const pairs = [];
  const context = {
    ...ours,
    load,
    pairs,
    process: { env: { TOKEN: hub.token('ada') } },
    console: { log() {} },
  };
  const source = `export default async ({ ${Object.keys(context)} }) => {{ ${code}\n}}`;
  const { default: example } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
  await example(context);

  assert.ok(pairs.length > 0, 'the page has results to compare');
  for (const [actual, expected] of pairs) assert.deepEqual(actual, expected);
}

const types = readdirSync(join(checkout, 'docs/types')).filter((name) => name !== 'examples.md');
for (const name of ['apps/presence.md', ...types.map((each) => `types/${each}`)]) {
  test(`the examples of ${name} do what they say`, (t) =>
    check(t, blocksOf('types/examples.md')[0], blocksOf(name)));
}

for (const name of ['apps/attachments.md', 'apps/queries.md'])
  test(`the examples of ${name} do what they say`, (t) => check(t, ONE_DEVICE, blocksOf(name)));

test('the examples of apps/agreed.md do what they say', (t) =>
  check(t, ONE_DEVICE, blocksOf('apps/agreed.md'), {
    prepare: (hub) => hub.command('voters', 'agreed/registry', '--found'),
  }));

test('the examples of apps/delivery.md do what they say', (t) => {
  const [program, ...blocks] = blocksOf('apps/delivery.md');
  return check(t, program, blocks, { hub: { policy: blocksOf('apps/delivery.md', 'text')[0] } });
});
