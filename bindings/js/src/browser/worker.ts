// The worker of a tab. It runs a keeper whenever its tab has won the election, and is idle otherwise.
import { discard } from '../core/buffers.js';
import { instantiate } from '../core/load.js';
import { IndexedFiles } from '../files/indexed-store.js';
import { KeeperFiles } from '../files/keeper-files.js';
import { openKeeper } from '../link/open-keeper.js';
import { type Problem, problemOf } from '../link/problem.js';
import { IndexedJournal } from './indexed-journal.js';
import { KeeperService } from './keeper-service.js';
import type { FromWorker, KeeperSettings, ToWorker } from './messages.js';

let term: AbortController | undefined;

function tell(message: FromWorker): void {
  postMessage(message);
}

function whenAborted(signal: AbortSignal, cleanUp: () => unknown): void {
  if (signal.aborted) cleanUp();
  else signal.addEventListener('abort', cleanUp);
  signal.throwIfAborted();
}

async function keep(id: string, settings: KeeperSettings, own: AbortController): Promise<void> {
  const { signal } = own;
  const fail = (problem: Problem): void => {
    if (signal.aborted) return;
    own.abort();
    tell({ type: 'failed', keeper: id, problem });
  };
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
    const [entries, stored] = await Promise.all([journal.takeOver(), store.load()]);
    signal.throwIfAborted();
    const keeper = openKeeper(core, entries, { salvage: settings.recover }, settings.identity);
    discard(entries);
    files = new KeeperFiles(keeper, store, stored);
    const renew = (): void => tell({ type: 'grown', keeper: id });
    const service = new KeeperService({ id, settings, keeper, journal, files, renew, fail });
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
