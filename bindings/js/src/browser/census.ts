// Counts the unsynced changes of all tabs. The keeper can't, because it doesn't know the unsaved ones.
import { Deferred } from '../link/deferred.js';
import { countHolders, lockNames } from './locks.js';
import { Channel, type LobbyMessage } from './messages.js';

const FROZEN_AFTER_MS = 3_000;

/** Asks all tabs, including the caller's. A frozen tab doesn't answer, and only its saved changes count. */
export async function countUnsynced(key: string): Promise<number> {
  const [id, done] = [crypto.randomUUID(), new Deferred()];
  let missing = await countHolders(lockNames.session(key));
  let [unsaved, saved] = [0, 0];
  const lobby = new Channel<LobbyMessage>(key, (message) => {
    if (message.type !== 'count' || message.id !== id) return;
    unsaved += message.unsaved;
    saved = Math.max(saved, message.unsynced - message.unsaved);
    if (--missing <= 0) done.resolve();
  });
  const timer = setTimeout(done.resolve, FROZEN_AFTER_MS);
  lobby.post({ type: 'census', id });
  await done.promise;
  clearTimeout(timer);
  lobby.close();
  return unsaved + saved;
}
