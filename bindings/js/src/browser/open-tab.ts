// Opens a database in a tab: takes its locks, starts its front, and waits for a keeper.
import type { Core } from '../core/core.js';
import { Front } from '../core/replication.js';
import type { Identity, OpenOptions } from '../link/options.js';
import type { Workspace } from '../link/workspace.js';
import { storageError } from './indexed-journal.js';
import { hold, lockNames, type Release, takeSlot } from './locks.js';
import { Tab } from './tab.js';

export interface TabRequest {
  readonly key: string;
  readonly core: Core;
  readonly module: WebAssembly.Module;
  readonly identity: Identity;
  readonly options: OpenOptions;
  readonly workspace: Workspace;
}

// Firefox asks the user first, so nothing waits for the answer.
async function notePersistence({ options, workspace }: TabRequest): Promise<void> {
  const { storage } = navigator;
  const isPersistent =
    (await storage.persisted()) || (options.persist !== false && (await storage.persist()));
  workspace.board.setPersistent(isPersistent);
}

export async function openTab(request: TabRequest): Promise<Tab> {
  const { key, core, workspace } = request;
  const id = crypto.randomUUID();
  const held: Release[] = [];
  const releaseLocks = async (): Promise<void> => {
    await Promise.all(held.map((release) => release()));
  };
  let tab: Tab | undefined;
  const handleLogout = (): void => {
    workspace.end('logged_out');
    void tab?.stop(false);
  };
  try {
    held.push(await hold(lockNames.session(key), { mode: 'shared' }, handleLogout));
    held.push(await hold(lockNames.tab(key, id)));
    const { slot, release } = await takeSlot(key);
    held.push(release);
    if (workspace.ending) throw workspace.ending;
    tab = new Tab({ ...request, id, slot, front: Front.open(core), releaseLocks });
    await tab.served;
  } catch (thrown) {
    await (tab ? tab.stop(false) : releaseLocks());
    throw storageError(thrown);
  }
  notePersistence(request).catch(() => undefined); // Without these calls, `persistent` stays false.
  return tab;
}
