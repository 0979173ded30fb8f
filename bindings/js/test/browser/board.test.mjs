// Uses the example's own features, on the server that `make web-demo` starts.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';

import { build } from 'vite';

import { addCard, saved, shows, synced } from './harness/board.mjs';
import { launch } from './harness/chromium.mjs';
import { checkout, daemonProgram, endProcess, scratchFolder } from './harness/programs.mjs';
import { buildBoard } from './harness/site.mjs';
import { until } from './harness/until.mjs';

let server, url, browser, startServer;
before(async () => {
  const [site, outDir] = [await buildBoard(), scratchFolder()];
  await build({
    root: join(checkout, 'demos/board'),
    logLevel: 'error',
    build: { ssr: 'server/main.ts', outDir },
  });
  startServer = (port) => {
    const flags = ['--port', port, '--site', site, '--daemon', daemonProgram(), '--folder', scratchFolder()];
    const child = spawn(process.execPath, [join(outDir, 'main.mjs'), ...flags]);
    child.output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (child.output += text));
    return child;
  };
  server = startServer('0');
  url = await until(() => {
    assert.equal(server.exitCode, null, server.output);
    return /The board is at (\S+)/.exec(server.output)?.[1];
  });
  browser = await launch();
});
afterEach(() => browser?.closeTabs());
after(() => Promise.all([browser?.close(), server && endProcess(server)]));

/** Each user has separate data in the browser, so two users meet only at the daemon. */
async function visit(board, user, sql = 'no') {
  const page = await browser.visit(`${url}?${new URLSearchParams({ board: `board/${board}`, user, sql })}`);
  await page.getByTestId('card').first().waitFor();
  return page;
}

const card = (page, id) => page.locator(`.card[data-key="card/${id}"]`);
const idsIn = (page, column) =>
  page
    .getByTestId(`column-${column}`)
    .getByTestId('card')
    .evaluateAll((cards) => cards.map(({ dataset }) => dataset.key.slice(5)).join(' '));
const noteIn = (page) => page.evaluate(() => window.board.editor.state.doc.toString());

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const titleOf = (page, id) => card(page, id).locator('.title').allTextContents();
const hiddenWork = (page) => page.getByTestId('hidden-work').locator('p').allTextContents();
const boardsIn = (page) => page.locator('.boards nav button').allTextContents();

async function enter(page, label, text) {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

async function setOnline(page, online) {
  await page.getByTestId('offline').click();
  await shows(page, 'connection', online ? 'connected' : 'offline');
}

async function createBoard(page, title) {
  await enter(page, 'New board', title);
  const isOpen = () => window.board.keyspace.name === new URLSearchParams(location.search).get('board');
  await until(() => page.evaluate(isOpen));
}

async function deleteCard(page, id) {
  page.once('dialog', (question) => question.accept());
  await card(page, id).locator('.erase').click();
  await card(page, id).waitFor({ state: 'detached' });
}

/** Waits until `to` has all changes of `from`. */
async function pass(from, to) {
  await synced(from);
  await to.evaluate(() => window.board.keyspace.catchUp({ timeout: 120_000 }));
}

/** Waits until a logout has ended. A page that leaves earlier would interrupt it. */
async function loggedOut(page) {
  await page.getByTestId('login-guest-1').waitFor();
  await page.evaluate(() => window.board.db.close());
}

async function pointIn(locator, height = 0.5) {
  const box = await locator.boundingBox();
  return { x: box.x + box.width / 2, y: box.y + box.height * height };
}

test('cards move by mouse, keyboard and touch, and another guest sees it', async () => {
  const [other, page] = [await visit('moves', 'guest-2'), await visit('moves', 'guest-1')];
  await page.emulateMedia({ reducedMotion: 'reduce' });
  const [from, to] = [await pointIn(card(page, 1)), await pointIn(card(page, 5), 0.2)];
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 3 });
  await until(() => card(other, 1).locator('.holder').allTextContents(), ['Guest 1']);
  await page.mouse.up();
  await until(() => idsIn(other, 'doing'), '4 1 5');

  await card(page, 2).locator('.grip').focus();
  for (const key of ['ArrowRight', 'ArrowRight', 'ArrowRight', 'ArrowDown']) await page.keyboard.press(key);
  await until(() => idsIn(other, 'done'), '6 2 7');

  await page.setViewportSize({ width: 390, height: 844 });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), true);
  const screen = await page.context().newCDPSession(page);
  await screen.send('Emulation.setTouchEmulationEnabled', { enabled: true });
  const touch = (type, ...touchPoints) => screen.send('Input.dispatchTouchEvent', { type, touchPoints });
  await touch('touchStart', await pointIn(card(page, 4).locator('.grip')));
  await touch('touchMove', await pointIn(card(page, 3), 0.2));
  await page.locator('.ghost').waitFor();
  await touch('touchEnd');
  await until(() => idsIn(other, 'todo'), '4 3');
});

test('offline work merges, the defaults exist once, and the list follows', async () => {
  const [other, page] = [await visit('merges', 'guest-2'), await visit('merges', 'guest-1', 'yes')];
  const results = () => page.getByTestId('result').locator('.title').allTextContents();
  await until(
    () => page.getByTestId('person').locator('.unseen').allTextContents(),
    ['Guest 1 (you)', 'Guest 2'],
  );
  await page.getByTestId('offline').click();
  await until(() => page.getByTestId('person').count(), 1);

  const title = '<img src=x onerror=alert(1)> 100%';
  await addCard(page, title);
  await page.getByTestId('filter').fill('%');
  await until(results, [title]);
  await page.getByTestId('filter').fill('');
  for (const each of [page, page, other, other]) await card(each, 1).locator('.votes').click();
  await until(() => page.getByTestId('status').textContent(), 'Saved here, 3 to sync');
  assert.match(await page.getByTestId('age').textContent(), /^As of /);

  await page.getByTestId('sync-now').click();
  await until(() => page.getByTestId('age').textContent(), 'Up to date');
  await until(async () => (await results())[0], 'Open a second window');
  for (const each of [page, other]) {
    await until(() => card(each, 1).locator('.votes').textContent(), '7');
    await until(() => each.getByTestId('card').count(), 8);
    assert.equal(await each.locator('main img').count(), 0);
    assert.equal((await noteIn(each)).split('Everyone').length, 2);
  }
});

test('the note shows cursors, keeps CRLF, and undoes only own edits', async () => {
  const [other, page] = [await visit('note', 'guest-2'), await visit('note', 'guest-1')];
  await other.evaluate(() => void window.board.keyspace.text('note').assign('tea\r\njam'));
  await until(() => noteIn(page), 'tea\r\njam');
  await page.locator('.cm-line').first().click();
  await page.keyboard.press('End');
  await page.keyboard.insertText(' 🍵');
  await other.locator('.cm-syncline-caret[data-label="Guest 1"]').waitFor({ state: 'attached' });
  await until(() => noteIn(other), 'tea 🍵\r\njam');

  await other.evaluate(() => void window.board.keyspace.text('note').insert(0, 'iced '));
  await until(() => noteIn(page), 'iced tea 🍵\r\njam');
  await page.keyboard.press('Control+z');
  await until(() => noteIn(other), 'iced tea\r\njam');
  for (const key of ['ArrowDown', 'End', 'ArrowUp', 'End', 'End', 'ArrowRight', 'Backspace'])
    await page.keyboard.press(key);
  await until(() => noteIn(other), 'iced teajam');
});

test('logging out warns of unsynced work, and removes it', async () => {
  const page = await browser.visit(`${url}?board=board/logout&sql=no`);
  async function logIn() {
    await page.getByTestId('login-guest-3').click();
    // The page may be connected before its board is open.
    await page.getByTestId('card').first().waitFor();
    await shows(page, 'connection', 'connected');
    await synced(page);
  }
  await logIn();
  await page.getByTestId('logout').click();
  assert.equal(await page.getByTestId('logout-warning').count(), 0);
  await page.getByTestId('logout-cancel').click();

  await page.getByTestId('offline').click();
  await shows(page, 'connection', 'offline');
  await addCard(page, 'Never synced');
  await page.getByTestId('logout').click();
  assert.match(
    await page.getByTestId('logout-warning').textContent(),
    /^1 change has not reached the server/,
  );
  await page.getByTestId('logout-confirm').click();
  await loggedOut(page);
  await logIn();
  assert.equal(await page.getByTestId('card').count(), 7);
});

test('an empty board counts as work, and no tab keeps its address or its user after a logout', async () => {
  const page = await visit('leaves', 'lea');
  await synced(page);
  await setOnline(page, false);
  await createBoard(page, 'Secret');
  await saved(page);
  const second = await browser.visit(page.url());
  await second.getByTestId('board').waitFor();
  await page.getByTestId('logout').click();
  await page.getByTestId('logout-warning').getByText('1 change has not reached').waitFor();
  await page.getByTestId('logout-confirm').click();
  for (const each of [page, second]) {
    await until(() => each.evaluate(() => location.search), '?sql=no');
    assert.equal(await each.getByTestId('login-guest-1').getAttribute('href'), '/?sql=no&user=guest-1');
  }
  await loggedOut(page);
});

test('edits and comments that a deletion has hidden show, and bring their card back', async () => {
  const [other, page] = [await visit('hidden', 'hal'), await visit('hidden', 'hera')];
  await synced(page);
  await setOnline(page, false);
  for (const id of [1, 3]) {
    await card(page, id).locator('.title').click();
    await enter(page, 'Title', `Renamed ${id}`);
  }
  await card(page, 2).locator('.details').click();
  await enter(page, 'Write a comment', 'Keep this');
  await press(page, 'Close');
  other.once('dialog', (question) => question.dismiss());
  await card(other, 4).locator('.erase').click();
  for (const id of [1, 2, 3]) await deleteCard(other, id);
  await synced(other);

  await setOnline(page, true);
  const edits = [1, 3].map(
    (id) => `The card “Renamed ${id}” was deleted, with an edit made at the same time.`,
  );
  const comment = 'The card “Go offline, and keep working” was deleted, with your comments.Keep this';
  await until(() => hiddenWork(page), [edits[0], comment, edits[1]]);
  await until(() => hiddenWork(other), edits);
  const choose = (words, choice) =>
    page.getByTestId('hidden-work').filter({ hasText: words }).getByRole('button', { name: choice }).click();
  await choose('Keep this', 'Bring it back');
  await choose('Renamed 3', 'Discard');
  await saved(page);
  await page.reload(); // The page then knows only the hidden edit.
  await choose('Renamed 1', 'Bring it back');

  await until(() => titleOf(other, 1), ['Renamed 1']);
  for (const each of [page, other]) await until(() => hiddenWork(each), []);
  assert.deepEqual([await idsIn(other, 'todo'), await idsIn(other, 'doing')], ['1 2', '4 5']);
  assert.deepEqual(await card(other, 2).locator('.details, .votes').allTextContents(), ['1', '5']);
});

test('what a user is typing stays while another user moves or deletes the card', async () => {
  const [other, page] = [await visit('typing', 'tom'), await visit('typing', 'tia')];
  async function typeAround(interruption) {
    await page.keyboard.insertText('Plant ');
    await interruption();
    await pass(other, page);
    await page.keyboard.insertText('roses');
    await page.keyboard.press('Enter');
  }
  async function rename(id) {
    await card(page, id).locator('.title').click();
    await page.getByLabel('Title', { exact: true }).clear();
  }
  await rename(1);
  await typeAround(() => card(other, 1).locator('.grip').press('ArrowRight'));
  await until(() => titleOf(other, 1), ['Plant roses']);
  await until(() => idsIn(page, 'doing'), '1 4 5');

  await rename(2);
  await typeAround(() => deleteCard(other, 2));
  await page.getByTestId('hidden-work').getByText('“Plant roses” was deleted').waitFor();

  await card(page, 3).locator('.details').click();
  await until(() => page.evaluate(() => document.activeElement.ariaLabel), 'Write a comment');
  await typeAround(() => deleteCard(other, 3));
  await press(page, 'Close');
  await page.getByTestId('hidden-work').locator('q').getByText('Plant roses').waitFor();
});

test('the offline switch outlives a reload, and a board that never loaded says so', async () => {
  const laptop = await launch();
  try {
    const first = await laptop.visit(`${url}?user=olga&sql=no`);
    await first.getByTestId('board').waitFor();
    await createBoard(first, 'Garden');
    await addCard(first, 'Dig');
    await synced(first);
  } finally {
    await laptop.close();
  }
  const page = await visit('switch', 'olga');
  await until(() => boardsIn(page), ['Everyone', 'Garden']);
  await synced(page);
  await setOnline(page, false);
  await addCard(page, 'Not yet');
  await saved(page);
  await page.reload();
  await page.getByText('Saved here, 1 to sync').waitFor();
  assert.equal(await page.getByTestId('offline').getAttribute('aria-checked'), 'true');

  await press(page, 'Garden');
  await page.getByTestId('no-board').getByText("isn't in this browser yet").waitFor();
  assert.equal(await page.getByTestId('board').count(), 0);
  await setOnline(page, true);
  await page.getByTestId('card').getByText('Dig').waitFor();
});

test('a board has any title, and errors name it in words for users', async () => {
  const page = await visit('titles', 'nina');
  const titles = ['C++', 'C#', '🎉🎉', 'a_b/c 100%2f "d"*', '庭'.repeat(40)];
  for (const title of titles) await createBoard(page, title);
  await synced(page);
  const roles = () => page.evaluate(() => window.board.db.grants.mine().length);
  await until(roles, titles.length);
  assert.deepEqual((await boardsIn(page)).sort(), ['Everyone', ...titles].sort());

  await press(page, 'C#');
  await press(page, 'Share');
  await page.getByTestId('member').waitFor();
  page.once('dialog', (question) => question.accept());
  await press(page, 'Leave'); // The last owner can't.
  const problems = () => page.locator('[open] .problem').allTextContents();
  const [refusal] = await until(problems, (all) => all.length > 0);
  assert.doesNotMatch(refusal, /team\/|keyspace/);
  await page.route('**/v1/grants/invite*', (route) => route.abort());
  await press(page, 'Invite a viewer');
  await until(problems, [refusal, "the server can't be reached: check the connection, and try again"]);
});

test('the search knows all scripts, ignores outer spaces, and shows each match', async () => {
  const page = await visit('search', 'sam', 'yes');
  await page.evaluate(() => {
    const titles = ['Äpfel kaufen', 'Привет мир', ...Array(15).fill('More')];
    titles.forEach((title, at) => window.board.keyspace.doc(`card/new-${at}`).put({ title }));
  });
  await until(() => page.getByTestId('result').count(), 24);
  for (const [typed, found] of Object.entries({
    äpfel: 'Äpfel kaufen',
    привет: 'Привет мир',
    'kaufen ': 'Äpfel kaufen',
  })) {
    await page.getByTestId('filter').fill(typed);
    await until(() => page.getByTestId('result').locator('.title').allTextContents(), [found]);
  }
});

test('a file that is no picture gets a message', async () => {
  const page = await visit('photos', 'pia');
  await card(page, 1).locator('.details').click();
  const attach = (buffer) =>
    page.locator('[type=file]').setInputFiles({ name: 'a.png', mimeType: 'image/png', buffer });
  await attach(Buffer.from('Only text'));
  await page.getByText("a.png isn't a picture").waitFor();
  assert.equal(await page.getByTestId('photo').count(), 0);
  await attach(readFileSync(join(checkout, 'docs/board.png')));
  await card(page, 1).locator('img').waitFor();

  await page.evaluate(async () => {
    const { keyspace } = window.board;
    keyspace.doc('card/2').merge({ photo: await keyspace.attach(new Blob(['Only text']), 'image/png') });
  });
  await card(page, 2).getByText('Not a picture').waitFor();
});

test('a refused name shows the reason of the server', async () => {
  const page = await browser.visit(`${url}?user=a+b&sql=no`);
  await page.getByTestId('problem').getByText('1 to 40 letters').waitFor();
});

test('the status fits a phone with large text', async () => {
  const page = await visit('large', 'lars');
  await page.setViewportSize({ width: 320, height: 640 });
  await page.addStyleTag({ content: '.link, .link * { font-size: 26px !important }' });
  await page.getByText('Saved and synced').waitFor();
  const overflowing = (all) =>
    all
      .filter((each) => each.scrollWidth > each.clientWidth + 1 || each.scrollHeight > each.clientHeight + 4)
      .map((each) => each.className);
  assert.deepEqual(await page.locator('.link, .link > *').evaluateAll(overflowing), []);
});

test('cards with other JSON, and ranks without room between them, do no harm', async () => {
  const page = await visit('odd', 'guest-4', 'yes');
  await page.evaluate(() => {
    const { keyspace } = window.board;
    keyspace.doc('card/a').put({ title: { html: '<b>' }, column: 'constructor', rank: 'first', votes: [] });
    keyspace.text('card/b').assign('not a document');
  });
  await until(() => idsIn(page, 'todo'), '1 a 2 3');
  await card(page, 1).locator('.grip').focus();
  await page.keyboard.press('ArrowDown');
  await until(() => idsIn(page, 'todo'), 'a 1 2 3');
  await until(() => page.getByTestId('result').count(), 8);
});

test('a link invites a guest who has yet to log in, and works once', async () => {
  const owner = await visit('invites', 'guest-1');
  await owner.getByLabel('New board').fill('Plans & ideas');
  await owner.keyboard.press('Enter');
  await owner.getByTestId('share').click();
  await owner.getByText('Invite a viewer').click();
  const link = (await owner.getByLabel('This link').inputValue()).replace('#', '?sql=no#');
  for (const [guest, outcome] of [
    ['guest-2', '[data-testid=role]'],
    ['guest-3', '.page > .problem'],
  ]) {
    const page = await browser.visit(link);
    await page.getByTestId(`login-${guest}`).click();
    await page.getByText('Accept').click();
    await page.locator(outcome).waitFor();
  }
  await until(() => owner.getByTestId('member').locator('b').allTextContents(), ['Guest 1', 'Guest 2']);
});

test('the server gives tokens only to its own pages, and says if its port is taken', async () => {
  const statusOf = async (path, headers) =>
    (await once(get(url + path, { headers }), 'response'))[0].resume().statusCode;
  assert.equal(await statusOf('token?user=guest-1'), 200);
  assert.equal(await statusOf('token?user=guest-1', { host: 'other.example' }), 403);
  assert.equal(await statusOf('token?user=a%20b'), 400);
  const second = startServer(new URL(url).port);
  assert.deepEqual(await once(second, 'close'), [2, null]);
  assert.match(second.output, /choose another port/);
});

test('the board reloads without a network, with its cards and its search', async (t) => {
  const [own, caching] = [startServer('0'), await launch({ serviceWorkers: 'allow' })];
  t.after(() => Promise.all([caching.close(), endProcess(own)]));
  const address = await until(() => /The board is at (\S+)/.exec(own.output)?.[1]);
  const page = await caching.visit(`${address}?user=ada&sql=no`);
  await addCard(page, 'Kept');
  await synced(page);
  await page.evaluate(() => navigator.serviceWorker.ready);
  // The system accepts connections for a stopped server, which then never answers.
  own.kill('SIGSTOP');
  try {
    await page.reload({ waitUntil: 'commit' });
    await page.getByTestId('card').getByText('Kept').waitFor();
  } finally {
    own.kill('SIGCONT');
  }
  await endProcess(own);

  await page.goto(`${address}?user=ada`);
  await page.locator('.search').getByText('Kept').waitFor();
  await addCard(page, 'Later');
  await page.getByText('Saved here, 1 to sync').waitFor();
  await caching.closeTabs();
});
