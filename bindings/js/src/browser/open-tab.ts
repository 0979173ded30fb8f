// Opens a database in a tab: starts its front, and waits for a keeper.
import type { Core } from '../core/core.js';
import { Front } from '../core/replication.js';
import type { Identity, OpenOptions } from '../link/options.js';
import type { Workspace } from '../link/workspace.js';
import { storageError } from './indexed-journal.js';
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
  let tab: Tab | undefined;
  try {
    tab = new Tab({ ...request, id: crypto.randomUUID(), front: Front.open(request.core, request.identity) });
    await tab.served;
  } catch (thrown) {
    await tab?.stop(false);
    throw storageError(thrown);
  }
  notePersistence(request).catch(() => undefined); // Without these calls, `persistent` stays false.
  return tab;
}
