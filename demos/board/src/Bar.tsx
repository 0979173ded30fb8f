// The bar at the top: who is here, the state of saving and syncing, and the offline switch.
import type { LinkedKeyspace, Status } from 'syncline';
import { usePresence } from 'syncline/react';
import { Logout } from './Logout.js';
import { Avatar, labelOf, userOf } from './people.js';
import { setOnline, type Account, type Session } from './session.js';
import { SyncNow } from './SyncNow.js';

const peopleShownMax = 5;

function People({ session }: { session: Session }) {
  const others = usePresence(session.board).map(userOf).sort();
  const users = [...new Set([session.user, ...others])];
  return (
    <ul className="people" aria-label="Who is here">
      {users.slice(0, peopleShownMax).map((user) => {
        const label = labelOf(user) + (user === session.user ? ' (you)' : '');
        return (
          <li key={user} title={label} data-testid="person">
            <Avatar user={user} />
            <span className="unseen">{label}</span>
          </li>
        );
      })}
      {users.length > peopleShownMax && <li className="avatar more">+{users.length - peopleShownMax}</li>}
    </ul>
  );
}

function wordsFor(status: Status): [tone: string, text: string] {
  const { safe, current, problems } = status.summary;
  const { connection, storage, unsaved, refused } = status;
  // A board that the user can't open has its own notice.
  const has = (kind: string) =>
    problems.some((each) => each.kind === kind && (kind !== 'delivery' || each.keyspace === null));
  const hasStopped = problems.some(({ kind, cause }) => kind === 'storage' && cause === 'store_stopped');
  if (hasStopped || storage === 'stalled') return ['bad', 'Not saving'];
  if (has('login') || has('delivery') || has('files') || refused.length > 0) return ['bad', 'Refused'];
  if (unsaved > 0) return [connection === 'connected' ? 'good' : 'warn', 'Saving…'];
  if (connection === 'connected') {
    if (has('storage')) return ['warn', 'Changes may be lost'];
    if (has('set_aside')) return ['warn', 'Work set aside'];
    if (!current) return ['warn', 'Updating…'];
    return ['good', safe ? 'Saved and synced' : 'Syncing…'];
  }
  const saved = storage === 'ok' ? 'Saved here' : 'In memory';
  const unsynced = status.unsynced + status.unsentFiles;
  if (unsynced > 0) return ['warn', `${saved}, ${String(unsynced)} to sync`];
  return ['warn', connection === 'offline' ? saved : 'Connecting…'];
}

interface Props {
  account: Account;
  board: LinkedKeyspace | undefined;
  status: Status;
}

export function Bar({ account, board, status }: Props) {
  const [tone, words] = wordsFor(status);
  const isOffline = status.connection === 'offline';
  return (
    <header className="bar">
      <h1 className="brand">
        <img src="/icon.svg" width="32" height="32" alt="" />
        <div>
          Syncline <span>board</span>
        </div>
      </h1>
      {board && <People session={{ ...account, board }} />}
      <div className="link">
        <p
          className="status"
          data-testid="status"
          data-tone={tone}
          data-connection={status.connection}
          data-storage={status.storage}
          data-unsaved={status.unsaved}
          data-unsynced={status.unsynced}
        >
          <i className="dot" />
          {words}
        </p>
        <SyncNow account={account} summary={status.summary} />
        <button
          className="switch"
          role="switch"
          aria-checked={isOffline}
          data-testid="offline"
          onClick={() => setOnline(account, isOffline)}
        >
          Work offline <i />
        </button>
      </div>
      <Logout db={account.db} status={status} />
    </header>
  );
}
