// A hub loses the vote of an agreed keyspace, and recovers it. Node and the tabs of a browser must follow.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { open } from '../../dist/node/index.js';
import { launch } from '../browser/harness/chromium.mjs';
import { openTab } from '../browser/harness/plain.mjs';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';

// The functions with the parameter `app` also run in a page, where that is the window.

/** Returns false if the voters can't be asked yet. */
const decide = (app, key) =>
  app.names
    .agree((tx) => tx.register(key).set(true))
    .then(
      () => true,
      (error) =>
        ['invalid_argument', 'no_peer', 'timeout', 'closed'].includes(error.code)
          ? false
          : Promise.reject(error),
    );
const shown = (app) => ['kept', 'undone', 'new'].filter((key) => app.names.get(key));
const setAside = (app) => app.db.setAside.list().map(({ keyspace, cause }) => [keyspace, cause]);

/** `run(action, argument)` calls `action(app, argument)` where the database is. */
async function followRecovery({ hub }, run) {
  const backup = join(scratchFolder(), 'backup.db');
  hub.command('voters', 'agreed/names', '--found');
  await run(async (app) => void (app.names = await app.db.keyspace('agreed/names')));
  await until(() => run(decide, 'kept'));
  hub.command('backup', backup);
  await until(() => run(decide, 'undone'));

  await run((app) => app.db.setOnline(false));
  await hub.wipe({ backup });
  hub.command('recover', 'agreed/names', '--really', 'agreed/names', '--timeout', '100ms');
  await run((app) => app.db.setOnline(true));

  await until(() => run(shown), ['kept']);
  await until(() => run(setAside), [['agreed/names', 'hub_lost_data']]);
  await until(() => run(decide, 'new'));
  assert.deepEqual(await run(shown), ['kept', 'new']);
  assert.equal(await hub.value('agreed/names', 'new'), true);
}

test('a database in Node sets its copy aside, and decides in the new order', async (t) => {
  const site = await startSite();
  t.after(() => site.stop());
  const token = () => site.hub.token('ada');
  const app = { db: await open('shop', { user: 'ada', token, hub: site.url, directory: scratchFolder() }) };
  t.after(() => app.db.close());
  await followRecovery(site, (action, argument) => action(app, argument));
});

test('a tab sets its copy aside, and decides in the new order', async (t) => {
  const site = await startSite();
  t.after(() => site.stop());
  const browser = await launch();
  t.after(() => browser.close());
  const page = await openTab(browser, site, 'ada');
  await followRecovery(site, (action, argument) =>
    page.evaluate(`(${action})(window, ${JSON.stringify(argument)})`),
  );
});
