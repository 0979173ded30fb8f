// The names of boards, and the one that the address shows. Each board is a keyspace; see server/rules.json.
import { useSyncExternalStore } from 'react';
import type { Database } from 'syncline';

/** The board that the policy opens to all users. */
export const publicBoard = 'board';
export const teamPrefix = 'team/';
export const roles = ['owner', 'editor', 'viewer'] as const;

export const isTeamBoard = (name: string) => name.startsWith(teamPrefix);

/** The name makes the user the owner, also offline. It has the title, so a list needs no board's data. */
function newBoardName(user: string, title: string): string {
  const escaped = title.replace(/[%/_*"]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  return `${teamPrefix}${user}/${crypto.randomUUID()}/${escaped.replace(/\s+/g, '_')}`;
}

export function titleOf(name: string): string {
  if (name === publicBoard) return 'Everyone';
  const escaped = name.slice(name.lastIndexOf('/') + 1);
  return escaped.replaceAll('_', ' ').replace(/%[25][\da-f]/g, decodeURIComponent);
}

export function showBoard(name: string): void {
  const query = new URLSearchParams(location.search);
  query.set('board', name);
  history.pushState(null, '', `/?${query.toString()}`);
  dispatchEvent(new PopStateEvent('popstate'));
}

/** Shows a new board. Its first change makes it count as work that the server must get. */
export async function createBoard(db: Database, user: string, title: string): Promise<void> {
  const name = newBoardName(user, title);
  showBoard(name);
  (await db.keyspace(name)).text('note').assign(`Notes on ${title}\n`);
}

/** The code is in the fragment, which browsers send to no server. */
export const invitationLink = (code: string) => `${location.origin}/#invite=${encodeURIComponent(code)}`;

function watchAddress(notify: () => void): () => void {
  addEventListener('popstate', notify);
  return () => removeEventListener('popstate', notify);
}

export function useAddress(): { name: string; invitation: string | null } {
  const { searchParams, hash } = new URL(useSyncExternalStore(watchAddress, () => location.href));
  return {
    name: searchParams.get('board') ?? publicBoard,
    invitation: new URLSearchParams(hash.slice(1)).get('invite'),
  };
}
