import { lazy, Suspense } from 'react';
import { useStatus } from 'syncline/react';
import { Bar } from './Bar.js';
import { Columns } from './Columns.js';
import { Login } from './Login.js';
import { Note } from './Note.js';
import { Boundary, Problem } from './Problem.js';
import { options, type Session } from './session.js';

// SQLite is large, so the rest of the page doesn't wait for it.
const Search = lazy(() => import('./Search.js'));

export function App({ session }: { session: Session }) {
  const status = useStatus(session.db);
  if (status.storage === 'logged_out') return <Login />;
  return (
    <div className="page">
      <Bar session={session} status={status} />
      <Problem status={status} />
      <main className="workspace" data-testid="board">
        <Boundary>
          <Columns board={session.board} />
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
    </div>
  );
}
