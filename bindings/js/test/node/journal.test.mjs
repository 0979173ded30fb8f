// The database of Node on its disk.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { open as openFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';

import { isNewer, RELEASE } from '../../dist/browser/release.js';
import { folderOf } from '../../dist/node/file-journal.js';
import { erase, open } from '../../dist/node/index.js';
import { endProcess, scratchFolder } from '../browser/harness/programs.mjs';
import { until } from '../browser/harness/until.mjs';

const journalIn = (directory) => join(folderOf('shop', undefined, directory), 'journal');

/** Opens the database, adds to its counter, and closes it. Returns what it saw at the end. */
async function visit(directory, adds = [], options = {}) {
  const db = await open('shop', { directory, ...options });
  const shop = await db.keyspace('shop');
  for (const by of adds) await shop.counter('n').add(by).saved();
  const seen = { n: shop.get('n'), writers: shop.writers(), lost: db.status.lost };
  await db.close();
  return seen;
}

/** Returns the prototype of Node's file handles, on which tests simulate faults of the disk. */
async function fileHandles() {
  const handle = await openFile(new URL(import.meta.url));
  await handle.close();
  return Object.getPrototypeOf(handle);
}

const systemError = (code) => Object.assign(new Error(code), { code });

test('data survives closing, and each visit writes under the same actor', async () => {
  const directory = join(scratchFolder(), 'new', 'long'.repeat(40));
  await visit(directory, [1]);
  await visit(directory, [10]);
  assert.deepEqual(await visit(directory), { n: 11, writers: 1, lost: null });
});

test('the status counts a change at once, and close() saves it', async () => {
  const directory = scratchFolder();
  const db = await open('shop', { directory });
  const shop = await db.keyspace('shop');
  assert.equal(await db.keyspace('shop'), shop);
  const seen = [];
  db.watchStatus((status) => seen.push(status));
  const change = shop.counter('n').add(1);
  assert.deepEqual([db.status.unsaved, db.status.unsynced], [1, 1]);
  assert.equal(db.status, db.status);
  await assert.rejects(change.synced(), { code: 'no_peer' });
  assert.deepEqual([db.status.unsaved, db.status.unsynced, db.status.keyspaces], [0, 1, ['shop']]);

  shop.counter('n').add(10);
  await db.close();
  assert.equal(seen.at(-1).storage, 'closed');
  assert.throws(() => shop.get('n'), { code: 'closed' });
  await assert.rejects(db.keyspace('other'), { code: 'closed' });
  assert.equal((await visit(directory)).n, 11);
});

test('wrong options are refused before anything is stored', async () => {
  const directory = scratchFolder();
  const wrong = [
    { user: '' },
    { user: '\ud800' },
    { user: 'x'.repeat(256) },
    { token: 'a' },
    { user: 'a', token: 1 },
    { hub: 'hub.example:443' },
    { hub: '' },
    { cluster: '' },
    { storage: 'cloud' },
  ];
  for (const options of wrong)
    await assert.rejects(open('shop', { directory, ...options }), { code: 'invalid_argument' });
  await assert.rejects(open(undefined, { directory }), { code: 'invalid_argument' });
  assert.deepEqual(fs.readdirSync(directory), []);
});

test('each user has a journal inside the directory, and logout() removes only that one', async () => {
  const directory = scratchFolder();
  const users = ['ada', 'Ada', '../ada'];
  for (const [at, user] of users.entries()) await visit(directory, [at + 1], { user });
  assert.equal(fs.readdirSync(directory).length, 3);

  const db = await open('shop', { directory, user: 'ada' });
  await assert.rejects(db.logout(), { code: 'unsynced' });
  assert.equal(await db.logout({ confirm: ({ unsynced }) => unsynced === 1 }), true);
  assert.equal(db.status.storage, 'logged_out');
  await erase('shop', { directory, user: '../ada' });
  assert.equal(fs.readdirSync(directory).length, 1);
  assert.equal((await visit(directory, [], { user: 'Ada' })).n, 2);
});

test('a second process is locked out, and a killed one loses no saved change', async (t) => {
  const directory = scratchFolder();
  const script = `import { open } from '${new URL('../../dist/node/index.js', import.meta.url)}';
    const shop = await (await open('shop', { directory: process.argv[1] })).keyspace('shop');
    for (let n = 1; ; ++n) await shop.counter('n').add(1).saved(), console.log(n);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script, directory], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => endProcess(child));
  let saved = 0;
  createInterface(child.stdout).on('line', (line) => (saved = Number(line)));
  await until(() => saved > 10);
  await assert.rejects(open('shop', { directory }), { code: 'locked' });
  child.kill('SIGKILL');
  await once(child, 'close');
  const { n, lost } = await visit(directory);
  assert.ok(n >= saved, `${saved} changes were saved, and ${n} are left`);
  assert.equal(lost, null);
});

test('never do two of many simultaneous calls open the database', async () => {
  const directory = scratchFolder();
  const outcomes = await Promise.allSettled(Array.from({ length: 6 }, () => open('shop', { directory })));
  const opened = outcomes.filter(({ value }) => value);
  assert.ok(opened.length <= 1);
  for (const { value, reason } of outcomes)
    await (value ? value.close() : assert.equal(reason.code, 'locked'));
  assert.equal((await visit(directory, [1])).n, 1);
});

test('a torn end is dropped, but a file that lacks saved bytes is damaged', async () => {
  const directory = scratchFolder();
  const path = journalIn(directory);
  await visit(directory, [1]);
  const before = fs.readFileSync(path);
  await visit(directory, [10]);
  const after = fs.readFileSync(path);
  const entry = after.subarray(before.length);
  assert.ok(entry.length > 20);

  for (const end of [
    entry.subarray(0, 1),
    entry.subarray(0, 20),
    entry.subarray(0, -1),
    Buffer.alloc(entry.length),
  ]) {
    fs.writeFileSync(path, Buffer.concat([before, end]));
    const { n, lost } = await visit(directory, [100]);
    assert.deepEqual([n, lost], [101, null]);
    assert.equal((await visit(directory)).n, 101);
  }
  for (const length of [0, 10, 32, before.length, after.length - 1]) {
    fs.writeFileSync(path, after.subarray(0, length));
    await assert.rejects(visit(directory), { code: 'damaged' });
    const { n, lost } = await visit(directory, [], { recover: true });
    assert.deepEqual([n, lost], [length < before.length ? undefined : 1, 'damaged']);
    assert.equal((await visit(directory)).lost, null);
  }
});

test('a changed byte is noticed anywhere, and leaves the file as it is', async () => {
  const directory = scratchFolder();
  await visit(directory, [1, 10]);
  const intact = fs.readFileSync(journalIn(directory));
  const inBody = Array.from({ length: 16 }, (_, at) => 32 + Math.floor(((intact.length - 33) * at) / 15));
  for (const at of [0, 4, 8, 16, ...inBody]) {
    const changed = Buffer.from(intact);
    changed[at] ^= 2;
    fs.writeFileSync(journalIn(directory), changed);
    await assert.rejects(visit(directory), { code: /damaged|unsupported/ }, `byte ${at}`);
    assert.deepEqual(fs.readFileSync(journalIn(directory)), changed);
  }
});

test('a copy of the folder writes under another actor', async () => {
  const [directory, copy] = [scratchFolder(), scratchFolder()];
  await visit(directory, [1]);
  fs.cpSync(directory, copy, { recursive: true });
  await visit(copy, [10]);
  assert.deepEqual(await visit(copy, [100]), { n: 111, writers: 2, lost: null });
});

test('a change counts as saved only after the sync of the file', async (t) => {
  const db = await open('shop', { directory: scratchFolder() });
  const shop = await db.keyspace('shop');
  await shop.counter('n').add(1).saved();
  let finish;
  const sync = t.mock.method(
    await fileHandles(),
    'datasync',
    () => new Promise((resolve) => (finish = resolve)),
  );
  shop.counter('n').add(1);
  await until(() => finish);
  assert.equal(db.status.unsaved, 1);
  sync.mock.restore();
  finish();
  await db.close();
});

test('a full disk is reported, and the change is saved when there is room again', async (t) => {
  const directory = scratchFolder();
  const db = await open('shop', { directory });
  const shop = await db.keyspace('shop');
  await shop.counter('n').add(1).saved();
  const write = t.mock.method(await fileHandles(), 'write', () => Promise.reject(systemError('ENOSPC')));
  await assert.rejects(shop.counter('n').add(10).saved(), { code: 'disk_full' });
  assert.deepEqual([db.status.storage, db.status.unsaved, db.status.error.code], ['full', 1, 'disk_full']);
  write.mock.restore();
  await until(() => db.status.storage, 'ok');
  await db.close();
  assert.equal((await visit(directory)).n, 11);
});

test('a failed sync ends the database, which then opens again', async (t) => {
  const directory = scratchFolder();
  const db = await open('shop', { directory });
  const shop = await db.keyspace('shop');
  await shop.counter('n').add(1).saved();
  const sync = t.mock.method(await fileHandles(), 'datasync', () => Promise.reject(systemError('EIO')));
  await assert.rejects(shop.counter('other').add(1).saved(), { code: 'storage' });
  assert.equal(db.status.storage, 'failed');
  assert.throws(() => shop.counter('n').add(1), { code: 'storage' });
  sync.mock.restore();
  await db.close();
  assert.equal((await visit(directory)).n, 1);
});

// Each takes the directory of an open database, and a copy from before its last change.
const ACCIDENTS = {
  removed: (directory) => fs.rmSync(directory, { recursive: true }),
  'replaced by a copy': (directory) => {
    fs.copyFileSync(journalIn(directory), join(directory, 'copy'));
    fs.renameSync(join(directory, 'copy'), journalIn(directory));
  },
  'overwritten by an older copy': (directory, older) => fs.writeFileSync(journalIn(directory), older),
};
for (const [what, accident] of Object.entries(ACCIDENTS)) {
  test(`no change counts as saved in a journal that was ${what}`, async () => {
    const directory = scratchFolder();
    const db = await open('shop', { directory });
    const shop = await db.keyspace('shop');
    await shop.counter('n').add(1).saved();
    const older = fs.readFileSync(journalIn(directory));
    await shop.counter('n').add(10).saved();
    accident(directory, older);
    const refusal = { code: 'storage', message: /was removed or replaced while the database was open/ };
    await assert.rejects(shop.counter('n').add(100).saved(), refusal);
    assert.equal(db.status.storage, 'failed');
    await db.close();
    const left = { removed: undefined, 'replaced by a copy': 11, 'overwritten by an older copy': 1 };
    assert.equal((await visit(directory)).n, left[what]);
  });
}

test('a journal that is removed during its sync saves nothing', async (t) => {
  const directory = scratchFolder();
  const db = await open('shop', { directory });
  const shop = await db.keyspace('shop');
  await shop.counter('n').add(1).saved();
  t.mock.method(await fileHandles(), 'datasync', async () => fs.rmSync(journalIn(directory)));
  await assert.rejects(shop.counter('n').add(10).saved(), { code: 'storage' });
  await db.close();
});

test('the release that tabs compare is the version of the package', () => {
  const { version } = JSON.parse(fs.readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  assert.equal(RELEASE, `syncline@${version}`);
  assert.ok(isNewer('syncline@0.10.0', 'syncline@0.9.1'));
  assert.ok(!isNewer(RELEASE, RELEASE));
});
