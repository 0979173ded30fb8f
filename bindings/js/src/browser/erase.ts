// Removes a user's data from the browser, and ends the database in all tabs.
import { IndexedFiles } from '../files/indexed-store.js';
import { deleteJournal, IndexedJournal, storageError } from './indexed-journal.js';
import { hold, lockNames } from './locks.js';
import { removeMarkers } from './marker.js';

const FROZEN_AFTER_MS = 3_000;

async function clearJournal(key: string): Promise<void> {
  const journal = await IndexedJournal.open(key);
  try {
    await journal.takeOver();
    await journal.clear();
  } finally {
    await journal.close();
  }
}

async function removeJournal(key: string): Promise<void> {
  const signal = AbortSignal.timeout(FROZEN_AFTER_MS);
  const release = await hold(lockNames.journal(key), { signal }).catch(() => undefined);
  // A frozen keeper's connection would block the deletion, and all later logins behind it.
  if (release) await deleteJournal(key).finally(release);
  else await clearJournal(key);
}

export async function eraseStorage(key: string): Promise<void> {
  try {
    // Tabs end when they lose this lock, and new ones wait for it.
    const release = await hold(lockNames.session(key), { steal: true });
    removeMarkers(key);
    await removeJournal(key)
      .finally(() => new IndexedFiles(key).erase())
      .finally(release);
  } catch (thrown) {
    throw storageError(thrown);
  }
}
