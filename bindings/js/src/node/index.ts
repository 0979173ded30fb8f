// The package's entry for Node: one replica, with its journal in a file.
import { readFile } from 'node:fs/promises';

import { checkedModule, compile, instantiate, moduleUrl } from '../core/load.js';
import { Keeper } from '../core/replication.js';
import { FolderFiles } from '../files/folder-store.js';
import { KeeperFiles } from '../files/keeper-files.js';
import { filesInMemory } from '../files/memory-store.js';
import { Database } from '../link/database.js';
import { checkOptions, identityOf, type OpenOptions, tokenFetcher } from '../link/options.js';
import { NO_JOURNAL, SingleReplica } from '../link/single-replica.js';
import { Workspace } from '../link/workspace.js';
import { Connector } from './connector.js';
import { dial } from './dial.js';
import { FileJournal, folderOf } from './file-journal.js';
import { loadJournalFile } from './file-format.js';

export * from '../link/public.js';

let compiled: WebAssembly.Module | undefined;

async function loadModule({ wasmModule, wasmUrl }: OpenOptions): Promise<WebAssembly.Module> {
  if (wasmModule !== undefined) return checkedModule(wasmModule);
  if (wasmUrl !== undefined) return compile(await readFile(wasmUrl));
  return (compiled ??= await compile(await readFile(moduleUrl())));
}

/**
 * Opens a user's database, and creates it if it is new. Doesn't wait for the hub. A database with a hub keeps the
 * process running until it is closed or offline.
 *
 * Rejects with `locked` if the database is open already, in any process. Also rejects with `invalid_argument`,
 * `damaged` (see the option `recover`), `unsupported` for data of a newer package, `disk_full` or `storage`.
 */
export async function open(name: string, options: OpenOptions = {}): Promise<Database> {
  checkOptions(options);
  const folder = folderOf(name, options.user, options.directory);
  const identity = identityOf(options);
  const access = {
    identity,
    fetchToken: tokenFetcher(options),
    dial: dial.bind(undefined, new Connector()),
  };
  const core = await instantiate(await loadModule(options));
  const journal = options.storage === 'memory' ? undefined : await FileJournal.open(folder);
  try {
    const file = await journal?.read();
    const { keeper, hasLoss } = file
      ? loadJournalFile(core, file, options.recover ?? false, identity)
      : { keeper: Keeper.open(core, [], {}, identity), hasLoss: false };
    const workspace = new Workspace();
    if (hasLoss) workspace.board.setLost('damaged');
    const store = journal ? new FolderFiles(folder) : filesInMemory();
    const files = new KeeperFiles(keeper, store, await store.load());
    const backend = new SingleReplica(keeper, journal ?? NO_JOURNAL, files, access, workspace);
    backend.setOnline(options.online ?? true);
    return new Database(name, options.user, workspace, backend, access);
  } catch (thrown) {
    await journal?.close(false);
    throw thrown;
  }
}

/**
 * Removes a user's data without opening it, and without a warning about unsynced changes. Prefer
 * `Database.logout()`. Rejects with `locked` if the database is open.
 */
export async function erase(
  name: string,
  options: Pick<OpenOptions, 'user' | 'directory'> = {},
): Promise<void> {
  checkOptions(options);
  const journal = await FileJournal.open(folderOf(name, options.user, options.directory));
  await journal.close(true);
}
