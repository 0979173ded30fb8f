// Attached files in Node, with the real daemon.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';

import { keepAnonymousWork } from '../../dist/login/node.js';
import { folderOf } from '../../dist/node/file-journal.js';
import { open } from '../../dist/node/index.js';
import { scratchFolder } from '../browser/harness/programs.mjs';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { loaded, openDevice } from '../support/sharing.mjs';

const MiB = 1 << 20;
const bytesOf = (size) => createHash('shake128', { outputLength: size }).digest();
const hashOf = (bytes) => createHash('sha256').update(bytes).digest('hex');
const filesIn = (directory) => join(folderOf('test', 'ada', directory), 'files');

let site;
before(async () => (site = await startSite({ more: ['--files-size-mib', '8', '--files-free-mib', '1'] })));
after(() => site?.stop());

async function device(t, name, { directory = scratchFolder(), ...options } = {}) {
  const db = await openDevice(t, site, 'ada', { directory, ...options });
  return { db, directory, data: await db.keyspace(name) };
}

for (const storage of ['disk', 'memory'])
  test(`each kind of source gives the same reference and bytes, with the storage ${storage}`, async (t) => {
    const { data } = await device(t, 'sources', { storage, hub: undefined });
    for (const size of [0, MiB, MiB + 5]) {
      const bytes = bytesOf(size);
      const reference = `syncline-file:${hashOf(bytes)}:${size}:image/png`;
      const blob = new Blob([bytes], { type: 'image/png' });
      assert.equal(await data.attach(blob), reference);
      for (const source of [bytes, blob.stream(), Readable.from([bytes.subarray(0, 7), bytes.subarray(7)])])
        assert.equal(await data.attach(source, 'image/png'), reference);
      assert.equal(hashOf(await data.file(reference).read()), hashOf(bytes));
      assert.deepEqual([...(await data.file(reference).read(MiB - 2, 99))], [...bytes.subarray(MiB - 2)]);
    }
    await assert.rejects(data.uploaded(), { code: 'no_peer' });
  });

test('bad input fails, and leaves nothing behind', async (t) => {
  const { data, directory } = await device(t, 'bad', { online: false });
  for (const source of ['text', null, [1], Readable.from(['text'])])
    await assert.rejects(data.attach(source), { code: 'invalid_argument' });
  await assert.rejects(data.attach(bytesOf(1), 'a\nb'), { code: 'invalid_argument' });
  await assert.rejects(data.attach(new Uint8Array(2 ** 30 + 1)), { code: 'too_large' });
  for (const reference of [17, 'photo.png', 'syncline-file:../a:1:a/b'])
    assert.throws(() => data.file(reference), { code: 'invalid_argument' });
  assert.equal(existsSync(filesIn(directory)), false);
  async function* breaking() {
    yield bytesOf(MiB + 1);
    throw new Error('the camera is gone');
  }
  await assert.rejects(data.attach(breaking()), /camera/);
  assert.deepEqual(readdirSync(filesIn(directory)), []);
});

test('synced() of the database fails while the hub refuses a file', async (t) => {
  const { db, data } = await device(t, 'covered');
  await data.attach(bytesOf(10));
  await db.synced();
  await data.attach(bytesOf(9 * MiB));
  await assert.rejects(db.synced(), { code: 'too_large' });
});

test('a file is attached offline, uploaded after a restart, and downloaded on request', async (t) => {
  const first = await device(t, 'trip', { online: false });
  const reference = await first.data.attach(bytesOf(300_000));
  await assert.rejects(first.data.file(reference).evict(), { code: 'no_peer' });
  await assert.rejects(first.data.uploaded({ timeout: 1 }), { code: 'timeout' });
  await first.db.close();

  const file = (await device(t, 'trip')).data.file(reference);
  await assert.rejects(file.fetch({ signal: AbortSignal.abort() }), { name: 'AbortError' });
  assert.equal(file.state(), 'elsewhere');
  await assert.rejects(file.read(), { code: 'no_peer' });
  const fetched = file.fetch();
  await until(() => file.state(), 'missing');

  const db = await openDevice(t, site, 'ada', { directory: first.directory });
  assert.equal(db.status.unsentFiles, 1);
  await Promise.all([db.uploaded(), fetched]);
  assert.deepEqual([db.status.unsentFiles, file.state()], [0, 'here']);
  assert.equal(hashOf(await file.read()), hashOf(bytesOf(300_000)));
  await file.evict();
  assert.equal(file.state(), 'elsewhere');
});

test('transfers show progress, and a pinned download resumes after a restart', async (t) => {
  const [{ data }, second] = [await device(t, 'resume'), await device(t, 'resume')];
  const stepsOf = (file, steps = []) => (
    file.watch(({ bytesDone }) => bytesDone && steps.push(bytesDone)),
    steps
  );
  const reference = await data.attach(bytesOf(8 * MiB));
  const sent = stepsOf(data.file(reference));
  await data.uploaded();
  assert.ok(sent[0] < 8 * MiB && sent.at(-1) === 8 * MiB, String(sent));

  const begun = second.data.file(reference);
  // At most 4 MiB are asked for and unwritten.
  const closed = new Promise((done) =>
    begun.watch(({ bytesDone }) => bytesDone > 5 * MiB && done(second.db.close())),
  );
  await Promise.all([begun.pin(), closed]);
  const file = (await device(t, 'resume', { directory: second.directory })).data.file(reference);
  const received = stepsOf(file);
  await until(() => file.state(), 'here');
  assert.ok(received[0] >= MiB, String(received));
  assert.equal(hashOf(await file.read()), hashOf(bytesOf(8 * MiB)));
});

test('a file that the hub refuses has a clear state, and the device keeps it', async (t) => {
  const { data } = await device(t, 'refused');
  const file = data.file(await data.attach(bytesOf(8 * MiB + 1)));
  await assert.rejects(data.uploaded(), { code: 'too_large' });
  const { state, obstacle, readable } = file.status();
  assert.deepEqual([state, obstacle, readable], ['refused', 'too_large', true]);
  await file.evict();
  await data.uploaded();
});

test('a file that was erased offline waits for no upload, also after a restart', async (t) => {
  const first = await device(t, 'erased', { online: false });
  const reference = await first.data.attach(new Blob(['voice']), 'Audio/WebM; codecs=opus');
  await first.data.register('note').set(reference).saved();
  assert.equal((await first.data.file(reference).blob()).type, 'audio/webm');
  first.data.register('note').set('');
  await until(() => first.db.status.unsentFiles, 0);
  await first.db.close();
  const { db, data } = await device(t, 'erased', { directory: first.directory, online: false });
  await until(() => db.status.unsentFiles, 0);
  data.register('note').set(reference);
  await until(() => db.status.unsentFiles, 1);
});

test('a wait ends when its last file is erased, and ignores later files and other keyspaces', async (t) => {
  const { db, data } = await device(t, 'retaken', { online: false });
  const [first, second] = [await data.attach(bytesOf(1)), await data.attach(bytesOf(2))];
  await (await db.keyspace('other')).attach(bytesOf(3));
  const uploaded = data.uploaded();
  await data.attach(bytesOf(4));
  await data.doc('check').put({ first, second }).saved();
  data.doc('check').at('/first').erase();
  await until(() => db.status.unsentFiles, 3);
  await assert.rejects(data.uploaded({ timeout: 0 }), { code: 'timeout', message: /2 of the files/ });
  data.doc('check').erase();
  await uploaded;
});

test('a wait fails if its file is set aside', async (t) => {
  for (const giveUp of ['drop', 'startOver']) {
    const { db, data } = await device(t, giveUp);
    await data.loaded();
    db.setOnline(false);
    const reference = await data.attach(bytesOf(5));
    const failed = assert.rejects(db.uploaded(), { code: 'denied', message: /setAside/ });
    await db[giveUp](data.name);
    await failed;
    assert.deepEqual(db.setAside.list()[0].files, [reference]);
  }
});

test('a signal also ends the calls on a file that is here', async (t) => {
  const { db, data } = await device(t, 'signals', { online: false });
  const [file, other] = [data.file(await data.attach(bytesOf(2 * MiB))), await db.keyspace('copies')];
  const controller = new AbortController();
  const calls = [file.blob(controller), file.url(controller), other.copyFile(file, controller)];
  controller.abort();
  await Promise.all(calls.map((call) => assert.rejects(call, { name: 'AbortError' })));
});

test('changed bytes are never uploaded, and lost ones come again', async (t) => {
  const { db, data, directory } = await device(t, 'damage', { online: false });
  const file = data.file(await data.attach(new Blob(['right'])));
  const path = join(filesIn(directory), readdirSync(filesIn(directory)).sort()[0]);
  writeFileSync(path, 'wrong');
  db.setOnline(true);
  await assert.rejects(data.uploaded(), { code: 'damaged' });
  await until(() => file.status().readable, false);
  await data.attach(new Blob(['right']));
  await data.uploaded();
  rmSync(path);
  await assert.rejects(file.read(), { code: 'damaged' });
  assert.equal(await (await file.blob()).text(), 'right');
});

test('bytes belong to one keyspace until they are copied', async (t) => {
  const { db, data } = await device(t, 'from');
  const [reference, other] = [await data.attach(bytesOf(9), 'text/plain'), await loaded(db, 'to')];
  await data.uploaded();
  await assert.rejects(other.file(reference).fetch({ timeout: 0 }), { code: 'timeout' });
  await until(() => other.file(reference).state(), 'missing');
  await other.copyFile(data.file(reference));
  await other.uploaded();
  assert.equal(other.file(reference).state(), 'here');
});

test('the stored format opens, and a file with a torn record counts as unsent', async (t) => {
  const { name, content, record } = JSON.parse(readFileSync(new URL('../golden/file.json', import.meta.url)));
  const { db, data, directory } = await device(t, 'golden', { online: false });
  data.register('photo').set(JSON.parse(record)[2]);
  await db.close();
  mkdirSync(filesIn(directory));
  writeFileSync(join(filesIn(directory), name), content);
  for (const [stored, expected] of [
    [record, ['here', 2, true]],
    [record.slice(0, 9), ['unsent', 0, false]],
  ]) {
    writeFileSync(join(filesIn(directory), `${name}.json`), stored);
    const { db, data } = await device(t, 'golden', { directory, online: false });
    const file = data.file(JSON.parse(record)[2]);
    assert.deepEqual([file.state(), file.status().copies, file.status().pinned], expected);
    assert.equal(await (await file.blob()).text(), content);
    await db.close();
  }
});

test('anonymous files move to the user, and logging out counts and removes them', async (t) => {
  const directory = scratchFolder();
  const guest = await open('test', { directory });
  const reference = await (await guest.keyspace('notes')).attach(new Blob(['sketch']));
  await guest.close();
  assert.equal(await keepAnonymousWork('test', { user: 'ada', directory }), 'moved');
  const { db, data } = await device(t, 'notes', { directory, online: false });
  assert.equal(await (await data.file(reference).blob()).text(), 'sketch');

  await assert.rejects(db.logout(), { code: 'unsynced', message: /uploaded\(\)/ });
  const ended = assert.rejects(data.uploaded(), { code: 'closed' });
  const asked = [];
  await db.logout({ confirm: (work) => asked.push(work) > 0 });
  await ended;
  assert.deepEqual([asked, readdirSync(directory)], [[{ unsynced: 1, files: 1 }], []]);
});
