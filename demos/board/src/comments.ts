// A comment has the key `comment/<author>/<id>`. The rules let only that author write there.
import type { Keyspace, LinkedKeyspace } from 'syncline';
import { membersOf } from './cards.js';

export const commentLengthMax = 500;

export interface Comment {
  readonly key: string;
  readonly author: string;
  /** The key of its card. */
  readonly card: string;
  readonly text: string;
  readonly time: number;
}

/** Returns the comments, oldest first. */
export function readComments(entries: readonly (readonly [string, unknown])[]): Comment[] {
  const comments = entries.flatMap(([key, value]) => {
    const { card, text, time } = membersOf(value);
    if (typeof card !== 'string' || typeof text !== 'string' || typeof time !== 'number') return [];
    return [{ key, author: key.split('/')[1] ?? '', card, text, time }];
  });
  return comments.sort((a, b) => a.time - b.time);
}

/** Erases a card with its hidden edits, and those of its comments that the user may remove. */
export function eraseCard(board: LinkedKeyspace, card: string, comments: readonly Comment[]): void {
  const removable = comments.filter((comment) => comment.card === card && board.mayRemove(comment.key));
  board.update((tx) => {
    tx.doc(card).erase();
    for (const { key } of removable) tx.erase(key);
  });
}

export function addComment(board: Keyspace, user: string, card: string, text: string): void {
  board.doc(`comment/${user}/${crypto.randomUUID()}`).put({ card, text, time: Date.now() });
}
