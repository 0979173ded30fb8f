// Who is logged in, and the data that the page opens for that user.
import type { EditorView } from '@codemirror/view';
import { open, SynclineError, type Database, type LinkedKeyspace } from 'syncline';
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

/** The page's options: `user`, `board` (a keyspace), `recover`, `seed=no` and `sql=no`. */
export const options = new URLSearchParams(location.search);

/** Returns the address of this board for another user, or of its login screen. */
export function addressFor(user?: string): string {
  const changed = new URLSearchParams(options);
  changed.delete('recover');
  if (user === undefined) changed.delete('user');
  else changed.set('user', user);
  return `/?${changed.toString()}`;
}

async function fetchToken(user: string): Promise<string> {
  const answer = await fetch(`/token?user=${encodeURIComponent(user)}`);
  if (!answer.ok) throw new Error(await answer.text());
  return answer.text();
}

export const hasCode = (error: unknown, code: string) =>
  error instanceof SynclineError && error.code === code;

export async function openSession(user: string): Promise<Session> {
  const settings = { user, hub: '/v1/peer', token: () => fetchToken(user), recover: options.has('recover') };
  const db = await open('board', settings).catch((error: unknown) => {
    if (!hasCode(error, 'unsupported')) throw error;
    return open('board', { ...settings, storage: 'memory' }); // Some private windows have no storage.
  });
  const board = await db.keyspace(options.get('board') ?? 'board');
  try {
    if (options.get('seed') !== 'no') seedBoard(board);
  } catch (error) {
    if (!hasCode(error, 'denied')) throw error; // A user who may only read still sees the board.
  }
  window.board = { db, keyspace: board };
  return { user, db, board };
}
