// Follows the tutorial in an empty folder, with two browsers. Only the ports and the packages' place differ.
// `make web-test-bundlers` runs it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { launch } from '../browser/harness/chromium.mjs';
import { checkout, daemonProgram, freePort } from '../browser/harness/programs.mjs';
import { until } from '../browser/harness/until.mjs';
import { newProject, npmPackages } from './project.mjs';

const started = (page) => page.getByText('to sync').waitFor();
const actions = {
  open: (page, url) => page.goto(url).then(() => started(page)),
  add: (page, task) => page.getByLabel('Task').pressSequentially(`${task}\n`),
  press: (page, task, name) => page.locator('li', { hasText: task }).getByRole('button', { name }).click(),
  async reload(page) {
    // A reader is slower than the disk.
    await page.waitForFunction(() => dispatchEvent(new Event('beforeunload', { cancelable: true })));
    await page.reload();
    await started(page);
  },
};
const shownIn = (page) =>
  page
    .locator('li, output')
    .evaluateAll((all) => all.map((each) => `${each.firstChild.data.trim()}\n`).join(''));

test('the tutorial leads to two browsers that sync, go offline and converge', async (t) => {
  const [project, hub, port] = [newProject(t), `127.0.0.1:${await freePort()}`, await freePort()];
  const replacements = { '127.0.0.1:7947': hub, 5173: port, '~/syncline': npmPackages(daemonProgram()) };
  const text = readFileSync(join(checkout, 'docs/tutorials/web.md'), 'utf8')
    .split(/## Write the program|## Next steps/)[1]
    .replace(new RegExp(Object.keys(replacements).join('|'), 'g'), (shown) => replacements[shown]);
  const browsers = [await launch(), await launch()];
  t.after(() => Promise.all(browsers.map((browser) => browser.close())));
  const [Ada, Bob] = await Promise.all(browsers.map(({ context }) => context.newPage()));
  const viewers = { Ada: [Ada], Bob: [Bob], both: [Ada, Bob] };
  let stopHub;
  let views = 0;
  for (const [, prose, language, block] of text.matchAll(/(.*?)```(\w+)\n(.*?)```/gs)) {
    if (prose.includes('Stop the hub')) await stopHub();
    for (const [, user, verb, rest] of prose.matchAll(/^- As (\w+), (\w+) (.*)/gm))
      await actions[verb](viewers[user][0], rest.split('`')[1], rest.split(' ')[0]);
    const file = /this as `(.+)`:\s*$/.exec(prose)?.[1];
    if (file) project.write(file, block);
    else if (block.startsWith('npx vite')) await project.serve(block, `http://localhost:${port}`);
    else if (block.startsWith('npx --offline syncline serve'))
      stopHub = await project.serve(
        `${block.trim()} --http ${hub} --listen 127.0.0.1:0`,
        `http://${hub}/readyz`,
      );
    else if (language === 'sh') project.run(block);
    else {
      for (const page of viewers[/(\w+) sees?:\s*$/.exec(prose)[1]]) await until(() => shownIn(page), block);
      ++views;
    }
  }
  assert.equal(views, 4);
  for (const browser of browsers) await browser.closeTabs();
});
