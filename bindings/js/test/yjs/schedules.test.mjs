// Three devices with two editors each edit, compact, sync, start over and restore at random, at the real daemon.
// Each edit types a letter that is unique, or deletes one. With each third seed, a device also erases the key.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';

import { stored } from '../../dist/yjs/index.js';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { Random } from '../support/random.mjs';
import { loaded, openDevice } from '../support/sharing.mjs';
import { openEditor } from './editor.mjs';

const SEEDS = process.env.SYNCLINE_TEST_SCALE === 'full' ? 60 : 6;
const STEPS = 60;
const OPTIONS = {
  limits: { editsMax: 5, editsSizeMax: 2400, snapshotSizeMin: 300 },
  words: { key: 'words', of: (doc) => doc.getText().toString().split('\n') },
};

let site;
before(async () => (site = await startSite()));
after(() => site?.stop());

/** Is offline, except in sync(). */
class Device {
  editors = [];
  /** The edits that no hub has, and those of each item that was set aside. */
  waiting = [];
  aside = new Map();

  constructor(db, keyspace) {
    Object.assign(this, { db, keyspace });
  }

  /** Returns the edits that have reached the hub. */
  async sync(witness) {
    this.db.setOnline(true);
    await this.keyspace.loaded();
    await this.db.synced();
    await until(() => this.keyspace.digest() === witness.digest());
    this.db.setOnline(false);
    await until(() => this.db.status.connection, 'offline');
    return this.waiting.splice(0);
  }

  async startOver() {
    await this.db.startOver(this.keyspace.name);
    const edits = this.waiting.splice(0);
    if (edits.length > 0) this.aside.set(this.db.setAside.list().at(-1).id, edits);
  }

  async restore() {
    for (const [id, edits] of this.aside) {
      await this.db.setAside.restore(id);
      this.waiting.push(...edits);
    }
    this.aside.clear();
  }
}

async function play(t, seed) {
  const random = new Random(seed);
  const join = async (number) => {
    const db = await openDevice(t, site, `${seed}-${number}`, { storage: 'memory' });
    return new Device(db, await loaded(db, `schedule/${seed}`));
  };
  const [{ keyspace: witness }, ...devices] = await Promise.all([0, 1, 2, 3].map(join));
  await witness.update((tx) => (tx.doc('body').put(stored()), tx.doc('words').put({}))).synced();
  const [delivered, editors] = [[], []];
  const open = (keyspace) => (editors.push(openEditor(t, keyspace, 'body', OPTIONS)), editors.at(-1));
  const sync = async (device) => delivered.push(...(await device.sync(witness)));
  let [nextLetter, isTyping, compactions] = [0x4e00, false, 0];

  function edit(device, { shared }) {
    if (shared.state !== 'editable') return;
    const text = shared.doc.getText();
    const at = Math.floor((random.below(1000) / 1000) * text.length);
    isTyping = true;
    if (random.below(4) === 0 && text.length > 0) {
      device.waiting.push({ deleted: text.toString()[at] });
      text.delete(at, 1);
    } else {
      const typed = String.fromCharCode(nextLetter++);
      device.waiting.push({ typed });
      text.insert(at, random.below(8) === 0 ? `${typed}\n` : typed);
    }
    isTyping = false;
  }

  for (const device of devices) {
    await sync(device);
    device.editors = [open(device.keyspace), open(device.keyspace)];
    device.keyspace.watch('body', ({ events }) => {
      compactions += isTyping && events[0].patch.some(({ op }) => op === 'remove');
    });
  }
  const erases = seed % 3 === 0;
  for (let step = 0; step < STEPS; ++step) {
    const [device, which, roll] = [random.pick(devices), random.below(2), random.below(100)];
    if (erases && step === 45) {
      await sync(device);
      device.keyspace.update((tx) => (tx.erase('body'), tx.erase('words')));
      await sync(device);
    } else if (roll < 68) {
      for (let left = random.below(12); left >= 0; --left) edit(device, device.editors[which]);
    } else if (roll < 84) {
      await sync(device);
    } else if (roll < 90) {
      device.editors[which].shared.destroy();
      device.editors[which] = open(device.keyspace);
    } else if (roll < 95) {
      await device.startOver();
      await sync(device);
    } else {
      await device.restore();
    }
  }
  for (const device of [...devices, ...devices]) await sync(device);

  const text = open(witness).read();
  for (const device of devices) for (const editor of device.editors) assert.equal(editor.read(), text);
  const lettersOf = (what) => delivered.map((each) => each[what]).filter(Boolean);
  const deleted = new Set(lettersOf('deleted'));
  const expected = erases ? [] : lettersOf('typed').filter((letter) => !deleted.has(letter));
  assert.deepEqual([...text.replaceAll('\n', '')].sort(), expected.sort());
  assert.ok(compactions > 10, `only ${compactions} compactions`);

  // Closing writes the words that wait, and nothing else.
  const body = witness.get('body');
  for (const { shared } of editors) shared.destroy();
  for (const device of devices) await sync(device);
  assert.deepEqual(witness.get('body'), body);
  assert.deepEqual(witness.keys(), erases ? [] : ['body', 'words']);
  const words = Object.values(witness.get('words') ?? {}).join('');
  assert.deepEqual(
    expected.filter((letter) => !words.includes(letter)),
    [],
  );
  assert.deepEqual(
    editors.flatMap(({ errors }) => errors),
    [],
  );
}

describe('random schedules lose no edit, and bring none back', { concurrency: 6 }, () => {
  for (let seed = 1; seed <= SEEDS; ++seed) test(`seed ${seed}`, (t) => play(t, seed));
});
