// The worker of a tab. It runs a keeper whenever its tab has won the election, and is idle otherwise.
import { discard } from '../core/buffers.js';
import { instantiate } from '../core/load.js';
import { IndexedFiles } from '../files/indexed-store.js';
import { KeeperFiles } from '../files/keeper-files.js';
import { openKeeper } from '../link/open-keeper.js';
import { errorOf, type Problem, problemOf } from '../link/problem.js';
import { IndexedJournal } from './indexed-journal.js';
import { KeeperService } from './keeper-service.js';
import type { FromWorker, KeeperSettings, ToWorker } from './messages.js';
import { QuotaGuard, type Shortage } from './quota-guard.js';

// The pause grows with each restart, in case a browser finds room for a trial and then refuses the entry.
const RETRY_MS = { first: 1_000, max: 10_000 };

let term: AbortController | undefined;
let retryMs = RETRY_MS.first;
/** Why the last keeper has asked for a restart. */
let lastShortage: Shortage | undefined;

function tell(message: FromWorker): void {
  postMessage(message);
}

function whenAborted(signal: AbortSignal, cleanUp: () => unknown): void {
  if (signal.aborted) cleanUp();
  else signal.addEventListener('abort', cleanUp);
  signal.throwIfAborted();
}

/** Takes the journal over. If there is no room for the fence, only reads it. */
async function readJournal(journal: IndexedJournal): Promise<{ entries: Uint8Array[]; shortage?: Shortage }> {
  try {
    return { entries: await journal.takeOver() };
  } catch (thrown) {
    const problem = problemOf(thrown, 'storage');
    if (problem.code !== 'disk_full') throw thrown;
    return { entries: await journal.read(), shortage: { problem, retryMs: RETRY_MS.first } };
  }
}

async function keep(id: string, settings: KeeperSettings, own: AbortController): Promise<void> {
  const { signal } = own;
  const fail = (problem: Problem): void => {
    if (signal.aborted) return;
    own.abort();
    tell({ type: 'failed', keeper: id, problem });
  };
  const restart = (problem: Problem, unfit: Uint8Array): void => {
    if (signal.aborted) return;
    own.abort();
    lastShortage = { problem, unfit, retryMs };
    retryMs = Math.min(2 * retryMs, RETRY_MS.max);
    tell({ type: 'full', keeper: id });
  };
  const inherited = lastShortage;
  lastShortage = undefined;
  try {
    const core = await instantiate(settings.module);
    signal.throwIfAborted();
    const journal = await IndexedJournal.open(settings.key, (error) => {
      fail(problemOf(error, 'storage'));
    });
    let files: KeeperFiles | undefined = undefined;
    // A logout waits for the journal, and must also wait for the last write of a file.
    whenAborted(signal, () => Promise.resolve(files?.stop()).then(() => journal.close()));
    const store = new IndexedFiles(settings.key);
    const [{ entries, shortage }, stored] = await Promise.all([readJournal(journal), store.load()]);
    signal.throwIfAborted();
    const isNew = entries.length === 0;
    const keeper = openKeeper(core, entries, { salvage: settings.recover }, settings.identity);
    discard(entries);
    files = new KeeperFiles(keeper, store, stored);
    const guard = new QuotaGuard(journal, files, { restart, fail }, inherited ?? shortage);
    whenAborted(signal, guard.stop.bind(guard));
    await guard.start();
    signal.throwIfAborted();
    // Tabs would take the next new store for an eviction of this one.
    if (isNew && guard.problem) throw errorOf(guard.problem);
    const renew = (): void => tell({ type: 'grown', keeper: id });
    const service = new KeeperService({ id, settings, keeper, journal: guard, files, renew, fail });
    whenAborted(signal, service.stop.bind(service));
    tell({ type: 'ready', keeper: id });
  } catch (thrown) {
    fail(problemOf(thrown, 'storage'));
  }
}

addEventListener('message', ({ data }: MessageEvent<ToWorker>) => {
  term?.abort();
  term = undefined;
  if (data.type === 'start') void keep(data.keeper, data.settings, (term = new AbortController()));
});
tell({ type: 'loaded', keeper: '' });
