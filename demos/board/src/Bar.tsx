// The bar at the top: who is here, the state of saving and syncing, and the offline switch.
import type { LinkedKeyspace, Status } from 'syncline';
import { usePresence } from 'syncline/react';
import { Logout } from './Logout.js';
import { Avatar, labelOf, userOf } from './people.js';
import type { Account, Session } from './session.js';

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

function summaryOf({
  connection,
  storage,
  unsaved,
  unsynced: changes,
  unsentFiles,
  refused,
}: Status): [tone: string, text: string] {
  const unsynced = changes + unsentFiles;
  if (storage !== 'ok' && storage !== 'memory') return ['bad', 'Not saving'];
  if (connection === 'unauthorized' || connection === 'forbidden' || refused.length > 0)
    return ['bad', 'Refused'];
  if (connection === 'connected') {
    if (unsaved > 0) return ['good', 'Saving…'];
    return ['good', unsynced > 0 ? 'Syncing…' : 'Saved and synced'];
  }
  if (unsaved > 0) return ['warn', 'Saving…'];
  const saved = storage === 'ok' ? 'Saved here' : 'In memory';
  if (unsynced > 0) return ['warn', `${saved}, ${String(unsynced)} to sync`];
  return ['warn', connection === 'offline' ? saved : 'Connecting…'];
}

interface Props {
  account: Account;
  board: LinkedKeyspace | undefined;
  status: Status;
}

export function Bar({ account, board, status }: Props) {
  const [tone, summary] = summaryOf(status);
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
          {summary}
        </p>
        <button
          className="switch"
          role="switch"
          aria-checked={isOffline}
          data-testid="offline"
          onClick={() => {
            account.db.setOnline(isOffline);
          }}
        >
          Work offline <i />
        </button>
      </div>
      <Logout db={account.db} status={status} />
    </header>
  );
}
