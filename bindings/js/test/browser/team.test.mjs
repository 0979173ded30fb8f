// The life of one board in the example. Ada, Bob and Carl each use another of three real hubs.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { loaded, openDevice, policy, rules } from '../support/sharing.mjs';
import { addCard, shows, titlesAtHub } from './harness/board.mjs';
import { launch } from './harness/chromium.mjs';
import { checkout, scratchFolder } from './harness/programs.mjs';
import { buildBoard, startSite } from './harness/site.mjs';
import { forgetTables, placesWith } from './harness/stored.mjs';
import { until } from './harness/until.mjs';

const png = Buffer.concat([readFileSync(join(checkout, 'docs/board.png')), Buffer.from('Secret photo')]);
const backup = join(scratchFolder(), 'backup.db');
const sites = [];
let browser, ada, bob, carl, name, links;

before(async () => {
  const root = await buildBoard();
  const facts = ({ hub }, ...words) => JSON.parse(hub.command(...words, '--json'));
  const secret = join(scratchFolder(), 'secret');
  writeFileSync(secret, randomBytes(32).toString('hex'), { mode: 0o600 });
  const linked = ['--secret', secret, '--listen', '127.0.0.1:0'];
  sites.push(await startSite({ root, policy, rules, more: linked }));
  const more = [...linked, '--join', facts(sites[0], 'status').address];
  while (sites.length < 3) sites.push(await startSite({ root, policy, rules, more }));
  sites[0].hub.command('voters', 'agreed/grants', '--found');
  for (const site of sites) await until(async () => (await ask(site, 'ada', '/v1/grants')).status, 200);
  const voters = sites.map((site) => facts(site, 'voters', 'agreed/grants').self);
  sites[0].hub.command('voters', 'agreed/grants', ...voters, '--timeout', '100s');
  browser = await launch();
});
after(() => Promise.all([browser?.close(), ...sites.map((site) => site.stop())]));

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const ask = ({ hub }, user, path) =>
  fetch(`http://${hub.address}${path}`, { headers: { authorization: `Bearer ${hub.token(user)}` } });
const statusFor = async (site, user, keyspace = name) =>
  (await ask(site, user, `/v1/data?keyspace=${keyspace}&prefix=`)).status;

async function enter(page, label, text) {
  await page.getByLabel(label).fill(text);
  await page.keyboard.press('Enter');
}

async function setOnline(page, online) {
  await page.getByTestId('offline').click();
  await shows(page, 'connection', online ? 'connected' : 'offline');
}

/** Waits until the page shows this. */
function sees(page, expected) {
  const look = () => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const texts = (selector) => all(selector).map((each) => each.textContent);
    return {
      status: texts('.status').join(),
      boards: texts('.boards nav button').slice(1),
      role: texts('[data-testid=role]').join(),
      cards: texts('.card .title'),
      mayAdd: all('[data-testid=new-card]').length > 0,
      photos: all('.card .photo').map((each) =>
        each.querySelector('img')?.naturalWidth ? each.dataset.state : 'blank',
      ),
      setAside: texts('[data-testid=set-aside] q'),
      problems: texts(':is(.page, main, [open]) > .problem, [data-testid=no-board]'),
    };
  };
  const usual = {
    status: expected.setAside?.length ? 'Work set aside' : 'Saved and synced',
    boards: ['Garden'],
    cards: ['Secret plan'],
    photos: [],
    setAside: [],
    problems: [],
  };
  return until(() => page.evaluate(look), {
    ...usual,
    mayAdd: ['owner', 'editor'].includes(expected.role),
    ...expected,
  });
}

const [owner, editor, viewer] = ['owner', 'editor', 'viewer'].map((role) => ({ role, photos: ['here'] }));
const outside = {
  role: '',
  boards: [],
  cards: [],
  problems: ['You are not a member of this board, or it was deleted.'],
};
const removed = { ...outside, setAside: ['Offline idea'] };
const cards = ['Secret plan', 'After the restore'];

const steps = {
  async 'Ada creates a board offline'() {
    ada = await browser.visit(`${sites[0].url}/?user=ada&sql=no&seed=no`);
    await shows(ada, 'connection', 'connected');
    await setOnline(ada, false);
    await enter(ada, 'New board', 'Garden');
    name = new URL(ada.url()).searchParams.get('board');
    await ada.getByTestId('role').waitFor();
    await addCard(ada, 'Secret plan');
    await sees(ada, { role: 'owner', status: 'Saved here, 2 to sync' });
    await setOnline(ada, true);
    await sees(ada, { role: 'owner' });
    for (const site of sites) await until(() => statusFor(site, 'ada'), 200);
  },

  async 'she invites, and a board stays closed without the link'() {
    await press(ada, 'Share');
    links = [];
    for (const button of ['Invite an editor', 'Invite a viewer']) {
      await press(ada, button);
      links.push(new URL(await ada.getByLabel('This link').inputValue()).hash);
    }
    await press(ada, 'Close');
    carl = await browser.visit(`${sites[2].url}/?user=carl&sql=no&seed=no&board=${name}${links[1]}`);
    await sees(carl, outside);
  },

  async 'Bob and Carl accept'() {
    bob = await browser.visit(`${sites[1].url}/?user=bob&seed=no${links[0]}`);
    for (const page of [bob, carl]) await press(page, 'Accept');
    await sees(bob, { role: 'editor' });
    await sees(carl, { role: 'viewer' });
    await sees(ada, { role: 'owner' });
  },

  async 'only its author edits a comment'() {
    for (const page of [ada, bob, carl]) await press(page, 'Comments and photo: Secret plan');
    await enter(bob, 'Write a comment', 'Roses');
    await press(bob, 'Edit the comment');
    await enter(bob, 'Your comment', 'Tulips');
    for (const [page, controls] of [
      [ada, ['Delete the comment']],
      [carl, []],
    ]) {
      const comment = page.getByTestId('comment');
      await comment.getByText('Tulips').waitFor();
      assert.deepEqual(
        await comment.locator('button').evaluateAll((all) => all.map((each) => each.ariaLabel)),
        controls,
      );
    }
    await ada.getByText('Last change by bob').waitFor();
    for (const page of [ada, bob, carl]) await press(page, 'Close');
    sites[1].hub.command('backup', backup);
  },

  async 'Bob attaches a photo offline'() {
    await setOnline(bob, false);
    await press(bob, 'Comments and photo: Secret plan');
    await bob.locator('[type=file]').setInputFiles({ name: 'bed.png', mimeType: 'image/png', buffer: png });
    await press(bob, 'Close');
    await sees(bob, { role: 'editor', photos: ['unsent'], status: 'Saved here, 2 to sync' });
    await sees(ada, { role: 'owner' });
    await setOnline(bob, true);
    await Promise.all([sees(ada, owner), sees(bob, editor), sees(carl, viewer)]);
  },

  async 'Ada demotes Bob, who has an offline edit'() {
    await setOnline(bob, false);
    await addCard(bob, 'Offline idea');
    await press(ada, 'Share');
    await ada.getByLabel('Role of bob').selectOption('viewer');
    await until(
      async () => (await (await ask(sites[1], 'bob', '/v1/grants')).json()).grants[0].role,
      'viewer',
    );
    await sees(bob, { ...editor, cards: ['Secret plan', 'Offline idea'], status: 'Saved here, 1 to sync' });
    await setOnline(bob, true);
    await sees(bob, { ...viewer, setAside: ['Offline idea'] });
    assert.deepEqual(await bob.getByTestId('set-aside').getByRole('button').allTextContents(), ['Discard']);
    assert.doesNotMatch(await bob.getByTestId('set-aside').textContent(), /hub|device/);
    await press(bob, 'Log out');
    assert.equal(
      await bob.getByTestId('logout-warning').textContent(),
      'Your set-aside changes to Garden would be lost.',
    );
    await press(bob, 'Stay');
    await Promise.all([sees(ada, owner), sees(carl, viewer)]);
  },

  async 'she removes him, and his browser keeps nothing of the board'() {
    const places = () => placesWith(bob, 'syncline/board/bob', 'Secret p');
    // On a slow machine, the tables were stored while the board started over. The next save is minutes away.
    await forgetTables(bob, 'syncline/board/bob');
    await bob.reload();
    await until(places, ['files', 'journal', 'tables']);
    await press(ada, 'Remove bob');
    await until(() => ada.getByTestId('member').locator('b').allTextContents(), ['ada', 'carl']);
    await press(ada, 'Close');
    await Promise.all([sees(ada, owner), sees(bob, removed), sees(carl, viewer)]);
    await until(places, []);
  },

  async "Bob's hub returns from a backup in which he is an editor"(t) {
    const others = [sites[0].hub, sites[2].hub];
    for (const hub of others) hub.signal('SIGSTOP');
    await sites[1].hub.wipe({ backup });
    assert.equal(await statusFor(sites[1], 'bob'), 503);
    await bob.reload();
    await sees(bob, removed);
    for (const hub of others) hub.signal('SIGCONT');

    await addCard(ada, 'After the restore');
    await until(() => statusFor(sites[1], 'bob'), 403);
    await until(() => titlesAtHub(sites[1].hub, name), cards.toSorted());
    const phone = await loaded(await openDevice(t, sites[1], 'ada'), name);
    const { photo } = phone
      .keys('card/')
      .map((key) => phone.get(key))
      .find((card) => card.photo);
    await phone.file(photo).fetch();
    assert.ok(png.equals(await phone.file(photo).read()));
    await Promise.all([sees(ada, { ...owner, cards }), sees(bob, removed), sees(carl, { ...viewer, cards })]);

    sites[1].hub.command('restored', '--done');
    await until(() => sites[0].hub.command('restored').includes('holds deletions back'), false);
  },

  async "the operator deletes Carl's account, with the board that only he has"() {
    await enter(carl, 'New board', 'Diary');
    const diary = new URL(carl.url()).searchParams.get('board');
    await addCard(carl, 'Secret page');
    await sees(carl, { role: 'owner', boards: ['Diary', 'Garden'], cards: ['Secret page'] });
    for (const { hub } of sites) await until(() => titlesAtHub(hub, diary), ['Secret page']);

    sites[0].hub.command('delete-user', 'carl', '--really', 'carl');
    await Promise.all([sees(ada, { ...owner, cards }), sees(bob, removed), sees(carl, outside)]);
    await until(() => placesWith(carl, 'syncline/board/carl', 'Secret p'), []);
    for (const site of sites) {
      await until(() => statusFor(site, 'carl'), 403);
      await until(() => site.hub.command('keyspaces').includes(diary), false);
    }
  },

  async 'Bob returns, and restores his edit'(t) {
    const laptop = await openDevice(t, sites[0], 'ada');
    await (await openDevice(t, sites[1], 'bob')).grants.accept(await laptop.grants.invite(name, 'editor'));
    await bob.getByRole('button', { name: 'Garden' }).waitFor();
    await bob.getByRole('button', { name: 'Restore', exact: true }).dblclick();
    await until(() => titlesAtHub(sites[0].hub, name), [...cards, 'Offline idea'].toSorted());
    await until(() => bob.getByTestId('set-aside').count(), 0);
    assert.deepEqual(await bob.locator('.page > .problem').allTextContents(), []);
    await browser.closeTabs();
  },
};

test('a team shares a board through three hubs', async (t) => {
  for (const [claim, step] of Object.entries(steps)) {
    let hasPassed = false;
    await t.test(claim, (own) => step(own).then(() => (hasPassed = true)));
    if (!hasPassed) break; // Each step builds on the last.
  }
});
