// Edits and comments that a user made while another one deleted their card. Syncline keeps such edits as conflicts.
import { useEffect, useState } from 'react';
import { bringBack, hiddenEdits, readCards, type Card } from './cards.js';
import { eraseCard, type Comment } from './comments.js';
import type { Session } from './session.js';

interface Props {
  session: Session;
  cards: readonly Card[];
  comments: readonly Comment[];
}

export function HiddenWork({ session: { board, user }, cards, comments }: Props) {
  const [edits, setEdits] = useState(() => hiddenEdits(board));
  useEffect(() => {
    const read = () => setEdits(hiddenEdits(board));
    read();
    return board.watch('card/', read, { details: false });
  }, [board]);
  // A deletion leaves only the edits. The rest of a card comes from what this page has shown, or from defaults.
  const [seen] = useState(() => new Map<string, Card>());
  useEffect(() => cards.forEach((card) => seen.set(card.key, card)), [seen, cards]);

  const own = comments.filter(
    ({ author, card }) => author === user && !cards.some(({ key }) => key === card),
  );
  const keys = new Set([...edits.keys(), ...own.map(({ card }) => card)]);
  return readCards([...keys].map((key) => [key, { ...seen.get(key), ...edits.get(key) }])).map((card) => (
    <div key={card.key} className="notice row" role="status" data-testid="hidden-work">
      <p>
        The card “{card.title}” was deleted, with{' '}
        {edits.has(card.key) ? 'an edit made at the same time' : 'your comments'}.
        {own.map(({ key, card: on, text }) => on === card.key && <q key={key}>{text}</q>)}
      </p>
      <button className="button" onClick={() => bringBack(board, card)}>
        Bring it back
      </button>
      <button className="button" onClick={() => eraseCard(board, card.key, own)}>
        Discard
      </button>
    </div>
  ));
}
