// Uses the example's own features, on the server that `make web-demo` starts.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { get } from 'node:http';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';

import { build } from 'vite';

import { addCard, shows, synced } from './harness/board.mjs';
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
  await page.waitForURL((address) => !address.searchParams.has('user'));
  await logIn();
  assert.equal(await page.getByTestId('card').count(), 7);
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
  await endProcess(own);

  await page.goto(`${address}?user=ada`);
  await page.locator('.search').getByText('Kept').waitFor();
  await addCard(page, 'Later');
  await page.getByText('Saved here, 1 to sync').waitFor();
  await caching.closeTabs();
});
