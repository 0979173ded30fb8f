// Who is logged in, and the data that the page opens for that user.
import type { EditorView } from '@codemirror/view';
import { open, type Database, type LinkedKeyspace } from 'syncline';
import { seedBoard } from './cards.js';

export interface Session {
  readonly user: string;
  readonly db: Database;
  readonly board: LinkedKeyspace;
}

declare global {
  interface Window {
    /** The open data, to try in the browser's console. */
    board?: { db: Database; keyspace: LinkedKeyspace; editor?: EditorView };
  }
}

/** The page's options: `user`, `board` (a keyspace), `seed=no` and `sql=no`. */
export const options = new URLSearchParams(location.search);

/** Returns the address of this board for another user, or of its login screen. */
export function addressFor(user?: string): string {
  const changed = new URLSearchParams(options);
  if (user === undefined) changed.delete('user');
  else changed.set('user', user);
  return `/?${changed.toString()}`;
}

async function fetchToken(user: string): Promise<string> {
  const answer = await fetch(`/token?user=${encodeURIComponent(user)}`);
  if (!answer.ok) throw new Error(await answer.text());
  return answer.text();
}

export async function openSession(user: string): Promise<Session> {
  const db = await open('board', { user, hub: '/v1/peer', token: () => fetchToken(user) });
  const board = await db.keyspace(options.get('board') ?? 'board');
  if (options.get('seed') !== 'no') seedBoard(board);
  window.board = { db, keyspace: board };
  return { user, db, board };
}
