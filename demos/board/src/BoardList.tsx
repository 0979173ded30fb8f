// The user's boards, and the role on the one that is open.
import { useEffect, useState } from 'react';
import type { Database, Keyspace } from 'syncline';
import { useGrants, useStatus } from 'syncline/react';
import { createBoard, isTeamBoard, publicBoard, showBoard, teamPrefix, titleOf } from './boards.js';
import { Icon } from './Icon.js';
import { labelOf } from './people.js';
import type { Account } from './session.js';
import { Share } from './Share.js';

function LastWriter({ db, board }: { db: Database; board: Keyspace }) {
  const [user, setUser] = useState<string>();
  useEffect(
    () =>
      board.watch(
        '',
        ({ origin }) => {
          if (origin === undefined) setUser(undefined);
          else db.grants.userOf(board.name, origin).then(setUser, () => setUser(undefined));
        },
        { details: false },
      ),
    [db, board],
  );
  return user !== undefined && <span className="muted">Last change by {labelOf(user)}</span>;
}

interface Props {
  account: Account;
  name: string;
  board: Keyspace | undefined;
}

export function BoardList({ account, name, board }: Props) {
  const { db, user } = account;
  const [title, setTitle] = useState('');
  const [isSharing, setSharing] = useState(false);
  // A browser that has never met a hub doesn't know the rules, and so lists no role for its new boards.
  const created = useStatus(db).keyspaces.filter((each) => each.startsWith(`${teamPrefix}${user}/`));
  const roles = new Map(created.map((each) => [each, 'owner']));
  for (const { keyspace, role } of useGrants(db)) roles.set(keyspace, role);
  const teams = [...roles.keys()].filter(isTeamBoard).sort((a, b) => titleOf(a).localeCompare(titleOf(b)));
  const role = roles.get(name);
  if (isSharing && role === undefined) setSharing(false);

  return (
    <div className="boards">
      <nav className="segments" aria-label="Boards">
        {[publicBoard, ...teams].map((each) => (
          <button key={each} aria-pressed={each === name} onClick={() => showBoard(each)}>
            {titleOf(each)}
          </button>
        ))}
      </nav>
      <form
        className="new-card"
        onSubmit={(event) => {
          event.preventDefault();
          if (title.trim() !== '') createBoard(db, user, title.trim()).catch(reportError);
          setTitle('');
        }}
      >
        <Icon name="plus" />
        <input
          value={title}
          maxLength={40}
          placeholder="New board"
          aria-label="New board"
          enterKeyHint="done"
          onChange={(event) => setTitle(event.target.value)}
        />
      </form>
      {board && role !== undefined && (
        <>
          <LastWriter key={name} db={db} board={board} />
          <span className="tag" title="Your role" data-testid="role">
            {role}
          </span>
          <button className="button primary" data-testid="share" onClick={() => setSharing(true)}>
            <Icon name="people" />
            {role === 'owner' ? 'Share' : 'Members'}
          </button>
        </>
      )}
      {isSharing && (
        <Share account={account} name={name} isOwner={role === 'owner'} onClose={() => setSharing(false)} />
      )}
    </div>
  );
}
