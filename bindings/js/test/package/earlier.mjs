// Today's package together with the real one of release 0.8, at the daemons of both.
// tests/releases/earlier_daemons builds those, and runs this.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';

import { checkout, daemonProgram, scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { loaded } from '../support/sharing.mjs';

const { SYNCLINE_EARLIER, SYNCLINE_EARLIER_PACKAGE } = process.env;
assert.ok(SYNCLINE_EARLIER && SYNCLINE_EARLIER_PACKAGE, 'run this with `make test-earlier`');

async function packageIn(folder) {
  const load = (entry) => import(pathToFileURL(join(folder, 'dist', entry, 'index.js')));
  return { ...(await load('node')), ...(await load('yjs')) };
}

const [library, unpacked] = [join(checkout, 'bindings/js'), scratchFolder()];
execFileSync('tar', ['-xzf', SYNCLINE_EARLIER_PACKAGE], { cwd: unpacked });
symlinkSync(join(library, 'node_modules'), join(unpacked, 'node_modules'));
const [earlier, today] = [await packageIn(join(unpacked, 'package')), await packageIn(library)];
const builds = { "today's": dirname(dirname(daemonProgram())), 'an earlier': dirname(SYNCLINE_EARLIER) };

async function siteOf(t, build) {
  process.env.SYNCLINE_BUILD = build;
  const site = await startSite();
  t.after(() => site.stop());
  return site;
}

async function openApp(t, { open, SharedDoc }, site, user, directory = scratchFolder()) {
  const db = await open('app', { user, hub: site.url, token: () => site.hub.token(user), directory });
  t.after(() => db.close());
  const [wiki, errors] = [await loaded(db, 'wiki'), []];
  function edit(options) {
    const shared = new SharedDoc(wiki, 'body', { onError: (error) => errors.push(error), ...options });
    t.after(() => shared.destroy());
    return shared;
  }
  return { db, wiki, errors, edit, directory };
}

/** Makes one edit for each letter, so that 100 of them become a pack. */
function type(shared, letters) {
  for (const letter of letters) shared.doc.getText().insert(shared.doc.getText().length, letter);
}

for (const [which, build] of Object.entries(builds)) {
  test(`both packages merge offline work and share files at ${which} hub`, async (t) => {
    const site = await siteOf(t, build);
    const apps = [await openApp(t, earlier, site, 'ada'), await openApp(t, today, site, 'bob')];
    apps[0].wiki.update((tx) => {
      tx.doc('body').put(earlier.stored());
      tx.doc('page').put({ title: 'Garden' });
    });
    await until(() => apps[1].wiki.has('page'));
    const editors = apps.map(({ edit }) => edit());
    for (const [number, { db, wiki }] of apps.entries()) {
      db.setOnline(false);
      type(editors[number], String(number).repeat(120));
      wiki.doc('page').merge({ [number]: await wiki.attach(new Blob([`file ${number}`])) });
      wiki.counter('visits').add(1);
    }
    for (const { db } of apps) db.setOnline(true);
    for (const [number, { wiki, errors }] of apps.entries()) {
      await until(() => wiki.get('visits'), 2);
      assert.match(editors[number].doc.getText().toString(), /^(0{120}1{120}|1{120}0{120})$/);
      const theirs = await wiki.file(wiki.get('page')[1 - number]).blob();
      assert.deepEqual([await theirs.text(), errors], [`file ${1 - number}`, []]);
    }
    assert.deepEqual(apps[0].wiki.toJson(), apps[1].wiki.toJson());
  });
}

test("today's package opens the folder of the earlier one, and delivers its work once", async (t) => {
  const site = await siteOf(t, builds["today's"]);
  const before = await openApp(t, earlier, site, 'ada');
  await before.wiki.counter('visits').add(1).synced();
  before.db.setOnline(false);
  before.wiki.counter('visits').add(10);
  await before.db.close();
  const after = await openApp(t, today, site, 'ada', before.directory);
  await after.db.synced();
  assert.deepEqual([after.wiki.get('visits'), await site.hub.value('wiki', 'visits')], [11, 11]);
});

test('the earlier package reads a Y.Doc with a version, and keeps that in its snapshots', async (t) => {
  const site = await siteOf(t, builds['an earlier']);
  const [old, now] = [await openApp(t, earlier, site, 'ada'), await openApp(t, today, site, 'bob')];
  now.wiki.doc('body').put(today.stored());
  const newer = now.edit({ version: 2 });
  type(newer, 'new');
  const older = old.edit({ version: 2 });
  await until(() => older.doc.getText().toString(), 'new');
  type(older, ['!'.repeat(100_000)]);
  await until(() => newer.doc.getText().length, 100_003);
  await until(() => Object.keys(now.wiki.get('body')).length, 2); // Only the origin and a snapshot are left.
  assert.deepEqual([now.edit({ version: 1 }).state, old.errors, now.errors], ['read_only', [], []]);
});

test("today's hub finds the image that the earlier package puts into a Y.Doc", async (t) => {
  const site = await siteOf(t, builds["today's"]);
  const { wiki, edit } = await openApp(t, earlier, site, 'ada');
  wiki.doc('body').put(earlier.stored());
  const image = await wiki.attach(new Blob(['pixels']));
  edit().doc.getText().insertEmbed(0, { image });
  // Users can list only the files that have a reference.
  await until(async () => Object.keys((await site.hub.get('/v1/files?keyspace=wiki')).files), [image]);
});
