// Who is logged in, and the data that the page opens for that user.
import type { EditorView } from '@codemirror/view';
import { open, SynclineError, type Database, type LinkedKeyspace } from 'syncline';

export interface Account {
  readonly user: string;
  readonly db: Database;
}

export interface Session extends Account {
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
  const changed = new URLSearchParams(location.search);
  changed.delete('recover');
  if (user === undefined) changed.delete('user');
  else changed.set('user', user);
  return `/?${changed.toString()}${location.hash}`;
}

async function fetchToken(user: string): Promise<string> {
  const answer = await fetch(`/token?user=${encodeURIComponent(user)}`);
  if (!answer.ok) throw new Error(await answer.text());
  return answer.text();
}

export const hasCode = (error: unknown, code: string) =>
  error instanceof SynclineError && error.code === code;

export async function openAccount(user: string): Promise<Account> {
  const settings = { user, hub: '/v1/peer', token: () => fetchToken(user), recover: options.has('recover') };
  const db = await open('board', settings).catch((error: unknown) => {
    if (!hasCode(error, 'unsupported')) throw error;
    return open('board', { ...settings, storage: 'memory' }); // Some private windows have no storage.
  });
  return { user, db };
}
