import { lazy, Suspense, useLayoutEffect } from 'react';
import { useKeyspace, useStatus, type KeyspaceState } from 'syncline/react';
import { Bar } from './Bar.js';
import { BoardList } from './BoardList.js';
import { isTeamBoard, useAddress } from './boards.js';
import { seedBoard } from './cards.js';
import { Columns } from './Columns.js';
import { LoggedOut } from './Login.js';
import { Note } from './Note.js';
import { Boundary, messageOf, Problem } from './Problem.js';
import { RefusedWork } from './RefusedWork.js';
import { hasCode, options, type Account, type Session } from './session.js';
import { Invitation } from './Share.js';

// SQLite is large, so the rest of the page doesn't wait for it.
const Search = lazy(() => import('./Search.js'));

function Board({ session }: { session: Session }) {
  const { db, board } = session;
  useLayoutEffect(() => {
    window.board = { db, keyspace: board };
    try {
      if (options.get('seed') !== 'no' && !isTeamBoard(board.name)) seedBoard(board);
    } catch (error) {
      if (!hasCode(error, 'denied')) throw error; // A user who may only read still sees the board.
    }
  }, [db, board]);
  return (
    <main className="workspace" data-testid="board">
      <Boundary>
        <Columns session={session} />
        <Note session={session} />
      </Boundary>
      {options.get('sql') !== 'no' && (
        <Boundary>
          <Suspense fallback={<section className="panel search" aria-busy="true" />}>
            <Search session={session} />
          </Suspense>
        </Boundary>
      )}
    </main>
  );
}

/** Says why the page can't show the board. Empty columns would look like lost work. */
function absenceOf(name: string, { state, keyspace, error }: KeyspaceState): string | undefined {
  if (keyspace && (!isTeamBoard(name) || keyspace.delivery.loaded)) return undefined;
  if (hasCode(error, 'denied')) return 'You are not a member of this board, or it was deleted.';
  if (keyspace?.has('note') || keyspace?.delivery.waiting) return undefined; // The user has created it here.
  if (state === 'offline') return "This board isn't in this browser yet. Go online to load it.";
  return error ? messageOf(error) : 'Loading…';
}

export function App({ account }: { account: Account }) {
  const { db, user } = account;
  const { name, invitation } = useAddress();
  const status = useStatus(db);
  const opened = useKeyspace(db, name);
  if (status.storage === 'logged_out') return <LoggedOut user={user} />;
  const absence = absenceOf(name, opened);
  const board = absence === undefined ? opened.keyspace : undefined;
  return (
    <div className="page">
      <Bar account={account} board={board} status={status} />
      <BoardList account={account} name={name} board={board} />
      <Problem status={status} />
      <RefusedWork db={db} />
      {invitation !== null && <Invitation db={db} code={invitation} />}
      <Boundary key={name}>{board && <Board session={{ ...account, board }} />}</Boundary>
      {absence !== undefined && (
        <p className="notice" role="status" data-testid="no-board">
          {absence}
        </p>
      )}
    </div>
  );
}
