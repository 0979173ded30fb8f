// Uses the example as a visitor does.

/** Opens the board in a new tab. `keyspace` also names the user, so that tests share nothing. */
export async function openBoard(browser, site, keyspace, { user = keyspace } = {}) {
  const query = new URLSearchParams({ user, board: keyspace, seed: 'no', sql: 'no' });
  const page = await browser.visit(`${site.url}/?${query}`);
  await page.getByTestId('board').waitFor();
  return page;
}

export async function addCard(page, title) {
  await page.getByTestId('new-card').fill(title);
  await page.getByTestId('new-card').press('Enter');
}

export const saved = (page) => page.evaluate(() => window.board.db.saved());
export const synced = (page) => page.evaluate(() => window.board.db.synced());
export const statusOf = (page) =>
  page.evaluate(() => ({ ...window.board.db.status, error: window.board.db.status.error?.code }));
export const writersOf = (page) => page.evaluate(() => window.board.keyspace.writers());

/** Waits until the page shows this part of the status, such as `connection`. */
export const shows = (page, part, value) =>
  page.locator(`[data-testid=status][data-${part}="${value}"]`).waitFor();

export function titlesIn(page) {
  return page.evaluate(() => {
    const { keyspace } = window.board;
    return keyspace
      .keys('card/')
      .map((key) => keyspace.get(key).title)
      .sort();
  });
}

export async function titlesAtHub(hub, keyspace) {
  const { keys = {} } = await hub.get(`/v1/data?${new URLSearchParams({ keyspace, prefix: 'card/' })}`);
  return Object.values(keys)
    .map(({ value }) => value.title)
    .sort();
}
