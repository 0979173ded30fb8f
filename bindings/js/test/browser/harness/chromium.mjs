// Headless Chromium with a profile on disk, and the faults that tests inflict on it.
import { once } from 'node:events';
import { existsSync } from 'node:fs';

import { chromium } from 'playwright-core';

import { findProgram, scratchFolder } from './programs.mjs';
import { PATIENCE_MS } from './until.mjs';

// The shell is the same engine without windows and toolbars, which take a third of the time of a test.
// Debian's script on the PATH would stay its parent, and kill() needs a browser that leads its process group.
const SHELL = '/usr/lib/chromium/chromium-headless-shell';

function browserProgram() {
  if (!process.env.CHROMIUM && existsSync(SHELL)) return SHELL;
  return findProgram('CHROMIUM', 'chromium', 'chromium-browser', 'google-chrome');
}

/** Starts a browser. With the `profile` of an earlier one, it has that one's data. */
export async function launch({ profile = scratchFolder(), args = [], serviceWorkers = 'block' } = {}) {
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: browserProgram(),
    args: ['--disable-gpu', '--disable-quic', ...args],
    serviceWorkers,
    timeout: PATIENCE_MS,
  });
  context.setDefaultTimeout(PATIENCE_MS);
  const kept = new Set(context.pages());
  const errors = [];
  context.on('weberror', (error) => errors.push(error.error().stack));

  return {
    profile,
    context,
    async visit(url) {
      const page = await context.newPage();
      await page.goto(url);
      return page;
    },
    /** Closes the tabs of a test, and throws if one of them had an uncaught error. */
    async closeTabs() {
      await Promise.all(context.pages().map((page) => kept.has(page) || page.close()));
      if (errors.length > 0) throw new Error(`uncaught in a page: ${errors.splice(0).join('\n')}`);
    },
    close: () => context.close(),
    /** Kills all processes of this browser at once. */
    async kill() {
      const session = await context.browser().newBrowserCDPSession();
      const { processInfo } = await session.send('SystemInfo.getProcessInfo');
      const closed = new Promise((resolve) => context.once('close', resolve));
      // Playwright starts the browser as the leader of a new process group.
      process.kill(-processInfo.find(({ type }) => type === 'browser').id, 'SIGKILL');
      await closed;
    },
  };
}

export async function command(page, method, parameters) {
  return (await page.context().newCDPSession(page)).send(method, parameters);
}

// Only a trace names the process of a tab.
export async function processOf(page) {
  const session = await page.context().newCDPSession(page);
  const events = [];
  session.on('Tracing.dataCollected', ({ value }) => events.push(...value));
  await session.send('Tracing.start', {
    traceConfig: { includedCategories: ['disabled-by-default-devtools.timeline'] },
  });
  await Promise.all([once(session, 'Tracing.tracingComplete'), session.send('Tracing.end')]);
  return events.find(({ name }) => name === 'TracingStartedInBrowser').args.data.frames[0].processId;
}

/** Crashes the tab's process, so that neither the page nor its worker can tidy up. */
export async function crash(page) {
  const crashed = page.waitForEvent('crash');
  command(page, 'Page.crash').catch(() => undefined); // A crashed page doesn't answer.
  await crashed;
  await page.close();
}

/** Stops the tab's whole process while `meanwhile` runs, as a phone does with a tab in the background. */
export async function whileFrozen(page, meanwhile) {
  const id = await processOf(page);
  process.kill(id, 'SIGSTOP');
  try {
    await meanwhile();
  } finally {
    process.kill(id, 'SIGCONT');
  }
}

/** Returns whether this tab runs the keeper. Locks name only their holder's id, so it takes one to compare. */
export function runsKeeper(page) {
  return page.evaluate(() =>
    navigator.locks.request('probe', async () => {
      const { held } = await navigator.locks.query();
      const own = held.find(({ name }) => name === 'probe').clientId;
      return held.some(({ name, clientId }) => name.endsWith('/keeper') && clientId === own);
    }),
  );
}
