// Who is logged in, and the data that the page opens for that user.
import type { EditorView } from '@codemirror/view';
import { open, SynclineError, type Database, type LinkedKeyspace } from 'syncline';
import { isTeamBoard } from './boards.js';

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

/** Returns the address of this board for another user, or of the login screen, which names no private board. */
export function addressFor(user?: string): string {
  const changed = new URLSearchParams(location.search);
  changed.delete('recover');
  changed.delete('user');
  if (user !== undefined) changed.set('user', user);
  else if (isTeamBoard(changed.get('board') ?? '')) changed.delete('board');
  return `/?${changed.toString()}${location.hash}`;
}

// Syncline forgets setOnline(false) with the last tab. Some private windows have no storage, and throw.
function choseOffline(user: string, choice?: boolean): boolean {
  try {
    if (choice === true) localStorage.setItem(`offline/${user}`, 'yes');
    if (choice === false) localStorage.removeItem(`offline/${user}`);
    return localStorage.getItem(`offline/${user}`) !== null;
  } catch {
    return false;
  }
}

/** Connects or disconnects all tabs of the user, also after a reload. */
export function setOnline({ db, user }: Account, online: boolean): void {
  choseOffline(user, !online);
  db.setOnline(online);
}

/** Removes what the page itself knows of a user who has logged out. A reload then shows the login. */
export function forget(user: string): void {
  choseOffline(user, false);
  history.replaceState(null, '', addressFor());
}

export const hasCode = (error: unknown, code: string) =>
  error instanceof SynclineError && error.code === code;

/** Opens the user's data, also offline. Calls `onRefused` with the reason if the server refuses the login. */
export async function openAccount(user: string, onRefused: (reason: string) => void): Promise<Account> {
  async function token() {
    const answer = await fetch(`/token?user=${encodeURIComponent(user)}`);
    const text = await answer.text();
    if ([400, 401, 403].includes(answer.status)) onRefused(text);
    if (!answer.ok) throw new Error(text); // Syncline tries again.
    return text;
  }
  const online = choseOffline(user) ? false : undefined;
  const settings = { user, hub: '/v1/peer', token, online, recover: options.has('recover') };
  const db = await open('board', settings).catch((error: unknown) => {
    if (!hasCode(error, 'unsupported')) throw error;
    return open('board', { ...settings, storage: 'memory' }); // Some private windows have no storage.
  });
  return { user, db };
}
