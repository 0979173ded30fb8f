// The package's entry for browsers and edge workers. src/README.md explains how tabs share one journal.
import { dialFromBrowser } from './browser/dial.js';
import { eraseStorage } from './browser/erase.js';
import { NO_STORAGE_ADVICE } from './browser/indexed-journal.js';
import { openTab } from './browser/open-tab.js';
import { SynclineError } from './core/errors.js';
import { checkedModule, compile, instantiate, pageUrl } from './core/load.js';
import { Keeper } from './core/replication.js';
import { KeeperFiles } from './files/keeper-files.js';
import { filesInMemory } from './files/memory-store.js';
import { Database } from './link/database.js';
import { checkOptions, identityOf, type OpenOptions, storageKey, tokenFetcher } from './link/options.js';
import { NO_JOURNAL, SingleReplica } from './link/single-replica.js';
import { Workspace } from './link/workspace.js';

export * from './link/public.js';

let compiled: WebAssembly.Module | undefined;

async function loadModule({ wasmModule, wasmUrl }: OpenOptions): Promise<WebAssembly.Module> {
  if (wasmModule !== undefined) return checkedModule(wasmModule);
  return wasmUrl === undefined ? (compiled ??= await compile()) : compile(wasmUrl);
}

function checkBrowser(): void {
  if (pageUrl() === undefined)
    throw new SynclineError(
      'unsupported',
      "this host has no storage for a database: use `storage: 'memory'`",
    );
  if (!isSecureContext)
    throw new SynclineError(
      'unsupported',
      'storing data needs a secure context: serve the page by HTTPS, or from localhost',
    );
  const { indexedDB, navigator } = globalThis as { indexedDB?: unknown; navigator?: { locks?: unknown } };
  if (!indexedDB || !navigator?.locks) throw new SynclineError('unsupported', NO_STORAGE_ADVICE);
}

/**
 * Opens a user's database, and creates it if it is new. Any number of tabs may have it open. Doesn't wait for the
 * hub.
 *
 * Rejects with `unsupported` if the page may not store data (see the option `storage`), or if a newer release wrote
 * the data. Also rejects with `invalid_argument`, `damaged` (see the option `recover`), `disk_full` or `storage`.
 * Rejects with `network` if the module or the worker can't be loaded.
 * In Node, only one process can have a database open, and others get `locked`.
 */
export async function open(name: string, options: OpenOptions = {}): Promise<Database> {
  checkOptions(options);
  const key = storageKey(name, options.user);
  const identity = identityOf(options, pageUrl());
  if (options.storage !== 'memory') checkBrowser();
  const module = await loadModule(options);
  const core = await instantiate(module);
  const workspace = new Workspace();
  const access = { identity, fetchToken: tokenFetcher(options), dial: dialFromBrowser };
  if (options.storage !== 'memory') {
    const tab = await openTab({ key, core, module, identity, options, workspace });
    return new Database(name, options.user, workspace, tab, access);
  }
  const [keeper, store] = [Keeper.open(core, [], {}, identity), filesInMemory()];
  const files = new KeeperFiles(keeper, store, await store.load());
  const backend = new SingleReplica(keeper, NO_JOURNAL, files, access, workspace);
  backend.setOnline(options.online ?? true);
  return new Database(name, options.user, workspace, backend, access);
}

/**
 * Removes a user's data without opening it, and without a warning about unsynced changes. Tabs that have it open are
 * logged out. Prefer `Database.logout()`.
 */
export async function erase(
  name: string,
  options: Pick<OpenOptions, 'user' | 'directory'> = {},
): Promise<void> {
  checkOptions(options);
  const key = storageKey(name, options.user);
  checkBrowser();
  await eraseStorage(key);
}
