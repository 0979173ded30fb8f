// The board's data, and each way to change it. A card is a JSON document under the key `card/<id>`.
import { counter, type Keyspace, type Transaction } from 'syncline';

export const columns = ['todo', 'doing', 'done'] as const;
export const tags = ['feature', 'bug', 'design', 'docs'] as const;
export type Column = (typeof columns)[number];
export const columnNames: Record<Column, string> = { todo: 'To do', doing: 'Doing', done: 'Done' };
export const isColumn = (value: unknown): value is Column => columns.some((column) => column === value);
export const titleLengthMax = 200;

interface StoredCard {
  title: string;
  column: Column;
  /** Orders the cards of a column. */
  rank: number;
  tag: string;
  votes: number;
  /** The reference to a file. */
  photo?: string;
}

export interface Card extends Readonly<StoredCard> {
  readonly key: string;
}

/** A place in a column: above the card `before`, or else at the end. */
export interface Place {
  readonly column: Column;
  readonly before?: string | undefined;
}

/** Returns the members of an object from another user. Any other value has none. */
export function membersOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

export const byRank = (a: Card, b: Card) => a.rank - b.rank || (a.key < b.key ? -1 : 1);

/** Returns the cards in their order. Any writer can store any JSON, so each member has a fallback. */
export function readCards(entries: readonly (readonly [string, unknown])[]): Card[] {
  const objects = entries.filter(([, value]) => typeof value === 'object');
  const cards = objects.map(([key, value]): Card => {
    const { title, column, rank, tag, votes, photo } = membersOf(value);
    return {
      key,
      title: typeof title === 'string' ? title : 'Untitled',
      column: isColumn(column) ? column : 'todo',
      rank: typeof rank === 'number' ? rank : 0,
      tag: tags.find((known) => known === tag) ?? 'feature',
      votes: typeof votes === 'number' ? votes : 0,
      photo: typeof photo === 'string' ? photo : undefined,
    };
  });
  return cards.sort(byRank);
}

function cardsIn(tx: Transaction, column: Column): Card[] {
  const keys = tx.keys('card/').filter((key) => tx.types(key).includes('document'));
  return readCards(keys.map((key) => [key, tx.get(key)])).filter((card) => card.column === column);
}

export function addCard(board: Keyspace, column: Column, title: string): void {
  board.update((tx) => {
    const rank = (cardsIn(tx, column).at(-1)?.rank ?? 0) + 1;
    // With a counter, votes that users give at the same time all count.
    tx.doc(`card/${crypto.randomUUID()}`).put({ title, column, rank, tag: 'feature', votes: counter(0) });
  });
}

export function moveCard(board: Keyspace, key: string, { column, before }: Place): void {
  board.update((tx) => {
    const card = tx.doc<StoredCard>(key);
    if (!card.exists()) return; // Another user erased it during the drag.
    const others = cardsIn(tx, column).filter((other) => other.key !== key);
    const found = others.findIndex((other) => other.key === before);
    const at = found < 0 ? others.length : found;
    const low = others[at - 1]?.rank ?? (others[0]?.rank ?? 0) - 2;
    const high = others[at]?.rank ?? low + 2;
    let rank = (low + high) / 2;
    if (rank <= low || rank >= high) {
      // No number lies between the neighbours, so the whole column gets new ranks.
      others.forEach((other, index) => tx.doc(other.key).merge({ rank: index < at ? index : index + 1 }));
      rank = at;
    }
    // set() always writes. So of two concurrent moves, the later one decides both members.
    card.at('/column').set(column);
    card.at('/rank').set(rank);
  });
}

export function editCard(board: Keyspace, { key, ...shown }: Card, edit: Partial<StoredCard>): void {
  const card = board.doc<StoredCard>(key);
  if (card.exists()) card.merge(edit);
  else card.save({ ...shown, ...edit }, shown); // Another user has deleted it, so this becomes a hidden edit.
}

/** Returns the members that users have written into deleted cards, by the keys of those cards. */
export function hiddenEdits(board: Keyspace): Map<string, Record<string, unknown>> {
  const edits = new Map<string, Record<string, unknown>>();
  for (const key of board.keysWithConflicts('card/').filter((each) => !board.has(each)))
    for (const { pointer, value } of board.doc(key).conflicts())
      if (['/title', '/tag', '/photo', '/column'].includes(pointer))
        edits.set(key, { ...edits.get(key), [pointer.slice(1)]: value });
  return edits;
}

/** Creates a deleted card again. That also ends its hidden edits. */
export function bringBack(board: Keyspace, { key, ...card }: Card): void {
  board.doc(key).put({ ...card, votes: counter(card.votes) });
}

export function voteFor(board: Keyspace, key: string): void {
  board.doc<StoredCard>(key).at('/votes').counter().add(1);
}

/** Writes the defaults. They exist once, however many browsers do this. Never change a released seed. */
export function seedBoard(board: Keyspace): void {
  const cards: [string, Column, string, number][] = [
    ['Open a second window', 'todo', 'docs', 3],
    ['Go offline, and keep working', 'todo', 'feature', 5],
    ['Close the tab, and lose nothing', 'todo', 'bug', 1],
    ['Drag a card to another column', 'doing', 'design', 4],
    ['Vote in both windows at once', 'doing', 'feature', 2],
    ['Sign in with a token', 'done', 'feature', 2],
    ['Save every edit in the browser', 'done', 'docs', 6],
  ];
  board.seed((tx) => {
    cards.forEach(([title, column, tag, votes], rank) => {
      tx.doc(`card/${String(rank + 1)}`).put({ title, column, rank, tag, votes: counter(votes) });
    });
    tx.text('note').assign(
      'Everyone on this board shares this note.\n\n' +
        'Try this:\n' +
        '1. Open a second window as another guest.\n' +
        '2. Switch one window offline.\n' +
        '3. Type here and move cards in both.\n' +
        '4. Go online, and watch them merge.\n\n' +
        'Undo takes back only your own edits.\n',
    );
  });
}
