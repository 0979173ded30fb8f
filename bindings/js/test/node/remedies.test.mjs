// Each kind of problem in the summary ends if the user follows its remedy. The daemon is real.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { loaded, openDevice, policy, rules } from '../support/sharing.mjs';

let site;
before(async () => (site = await startSite({ policy, rules, more: ['--files-size-mib', '1'] })));
after(() => site?.stop());

const kindsOf = (db) => db.status.summary.problems.map(({ kind }) => kind);
const isWell = (db) => until(() => [db.status.summary.safe, ...kindsOf(db)], [true]);

/** Waits for the only problem, and returns its remedy. */
async function remedyFor(db, kind) {
  await until(() => kindsOf(db), [kind]);
  return db.status.summary.problems[0].remedy;
}

/** Returns a keyspace of Ada, in which another user has a role. */
async function share(t, user, role) {
  const name = `team/ada/${user}`;
  const [ada, db] = [await openDevice(t, site, 'ada'), await openDevice(t, site, user)];
  const adas = await ada.keyspace(name);
  await adas.doc('card/1').put({ title: 'Plan' }).synced();
  await db.grants.accept(await ada.grants.invite(name, role));
  return { name, ada, adas, db, shared: await loaded(db, name) };
}

test('storage: a database whose folder has gone works when it is opened again', async (t) => {
  const directory = scratchFolder();
  const db = await openDevice(t, site, 'sam', { directory });
  const notes = await loaded(db, 'open/storage');
  rmSync(directory, { recursive: true });
  await assert.rejects(notes.counter('n').add(1).saved(), { code: 'storage' });
  assert.match(await remedyFor(db, 'storage'), /open the database again/);
  await db.close({ discard: true });
  const again = await openDevice(t, site, 'sam', { directory });
  await (await again.keyspace('open/storage')).counter('n').add(1).synced();
  await isWell(again);
});

test('login: a new token ends the problem, and a logout is one', async (t) => {
  let seconds = -1;
  const db = await openDevice(t, site, 'lea', { token: () => site.hub.token('lea', { seconds }) });
  assert.match(await remedyFor(db, 'login'), /log in again/);
  seconds = 3_600;
  await isWell(db);
  await db.logout();
  assert.match(await remedyFor(db, 'login'), /log in, and open/);
});

for (const way of ['access', 'drop', 'close'])
  test(`delivery: a keyspace without access recovers by the way "${way}"`, async (t) => {
    const [name, user] = [`team/ada/${way}`, `user-${way}`];
    const [ada, db] = [await openDevice(t, site, 'ada'), await openDevice(t, site, user)];
    await (await ada.keyspace(name)).doc('card/1').put({ title: 'Plan' }).synced();
    await db.keyspace(name);
    assert.match(await remedyFor(db, 'delivery'), /give the device access, or drop/);
    if (way === 'access') await ada.grants.set(name, user, 'viewer');
    else await (way === 'drop' ? db.drop(name) : db.closeKeyspace(name));
    await isWell(db);
  });

test('files: the remedy names a refused file, which the user evicts or stops referring to', async (t) => {
  const db = await openDevice(t, site, 'fay');
  const notes = await loaded(db, 'open/files');
  const unused = await notes.attach(new Uint8Array(2 << 20));
  await until(async () => (await remedyFor(db, 'files')).endsWith(`evict the file ${unused}`), true);
  await notes.file(unused).evict();
  await isWell(db);

  const used = await notes.attach(new Uint8Array(3 << 20));
  await notes.register('photo').set(used).synced();
  await until(async () => (await remedyFor(db, 'files')).endsWith(`reference to the file ${used}`), true);
  notes.erase('photo');
  await isWell(db);
});

for (const way of ['role', 'dismiss'])
  test(`set_aside: the work of a user without the keyspace ends by the way "${way}"`, async (t) => {
    const { name, ada, db, shared } = await share(t, way, 'editor');
    db.setOnline(false);
    await shared.doc('card/2').put({ title: 'Mine' }).saved();
    await (way === 'role' ? ada.grants.set(name, way, null) : ada.grants.deleteKeyspace(name));
    db.setOnline(true);
    assert.match(await remedyFor(db, 'set_aside'), /dismiss them; or restore them with a new role/);
    const [{ id, reason }] = db.setAside.list();
    assert.match(reason, /was deleted, or the user was removed/);
    await assert.rejects(db.setAside.restore(id), { code: 'no_peer', message: /deleted.*dismiss/ });
    if (way === 'role') {
      await ada.grants.set(name, way, 'editor');
      await until(() => db.grants.mine().length, 1);
      await loaded(db, name);
    }
    await (way === 'role' ? db.setAside.restore(id) : db.setAside.dismiss(id));
    await isWell(db);
  });

// This is the last test, because it restores the hub.
test("files: a viewer's last copy is neither safe nor evicted, until she may write or drops it", async (t) => {
  const { name, ada, adas, db: eve } = await share(t, 'eve', 'viewer');
  const photo = await adas.attach(new Blob(['X-ray']));
  await adas.doc('card/1').put({ title: photo }).synced();
  await ada.uploaded();
  const other = await openDevice(t, site, 'eve');
  for (const db of [eve, other]) await (await loaded(db, name)).file(photo).fetch();
  await ada.logout();
  const backup = join(scratchFolder(), 'backup.db');
  site.hub.command('backup', backup, '--without-files');
  await site.hub.wipe({ backup });
  site.hub.command('restored', '--confirm-roles');

  for (const db of [eve, other])
    assert.match(await remedyFor(db, 'files'), /write access; or drop the keyspace/);
  assert.equal(eve.status.summary.safe, false);
  await assert.rejects((await eve.keyspace(name)).file(photo).evict(), { message: /write access/ });
  assert.match((await eve.lastCopies())[0].remedy, /write access/);
  await assert.rejects(eve.logout(), { code: 'unsynced', message: /write access/ });

  await other.drop(name);
  await remedyFor(other, 'set_aside');
  assert.deepEqual(other.setAside.list()[0].files, [photo]);
  await other.close();
  const owner = await openDevice(t, site, 'ada');
  await owner.grants.set(name, 'eve', 'editor');
  await isWell(eve);
  await (await loaded(owner, name)).file(photo).fetch();
});
