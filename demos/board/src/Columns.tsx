import {
  useCallback,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type KeyboardEvent,
} from 'react';
import type { Keyspace } from 'syncline';
import { useEntries, useMayWrite, usePresence } from 'syncline/react';
import {
  addCard,
  byRank,
  columnNames,
  columns,
  membersOf,
  moveCard,
  readCards,
  titleLengthMax,
  type Card,
  type Column,
  type Place,
} from './cards.js';
import { CardDetails } from './CardDetails.js';
import { CardView } from './CardView.js';
import { eraseCard, readComments } from './comments.js';
import { HiddenWork } from './HiddenWork.js';
import { Icon } from './Icon.js';
import { userOf } from './people.js';
import type { Session } from './session.js';
import { useDrag } from './useDrag.js';
import { useGlide } from './useGlide.js';

/** Returns where an arrow key moves the card, or nothing for other keys and at the board's edges. */
function placeAfterKey(key: string, card: Card, cards: readonly Card[]): Place | undefined {
  const inColumn = (column: Column) => cards.filter((each) => each.column === column);
  const neighbours = inColumn(card.column);
  const at = neighbours.indexOf(card);
  if (key === 'ArrowUp' && at > 0) return { column: card.column, before: neighbours[at - 1]?.key };
  if (key === 'ArrowDown' && neighbours[at + 1])
    return { column: card.column, before: neighbours[at + 2]?.key };
  if (key !== 'ArrowLeft' && key !== 'ArrowRight') return undefined;
  const column = columns[columns.indexOf(card.column) + (key === 'ArrowLeft' ? -1 : 1)];
  return column && { column, before: inColumn(column)[at]?.key };
}

function NewCard({ board, column, isTarget }: { board: Keyspace; column: Column; isTarget: boolean }) {
  const [title, setTitle] = useState('');
  return (
    <form
      className={isTarget ? 'new-card drop-before' : 'new-card'}
      onSubmit={(event) => {
        event.preventDefault();
        if (title.trim() !== '') addCard(board, column, title.trim());
        setTitle('');
      }}
    >
      <Icon name="plus" />
      <input
        value={title}
        maxLength={titleLengthMax}
        placeholder="Add a card"
        enterKeyHint="done"
        aria-label={`Add a card to ${columnNames[column]}`}
        data-testid={column === 'todo' ? 'new-card' : `new-card-${column}`}
        onChange={(event) => {
          setTitle(event.target.value);
        }}
      />
    </form>
  );
}

export function Columns({ session }: { session: Session }) {
  const { board } = session;
  const mayEdit = useMayWrite(board, 'card/new');
  const entries = useEntries(board, 'card/');
  const stored = useMemo(() => readCards(entries), [entries]);
  // While the user types into a card, it stays, even if another user moves or deletes it.
  const [renamed, setRenamed] = useState<Card>();
  const [opened, setOpened] = useState<Card>();
  if (renamed && !mayEdit) setRenamed(undefined);
  const cards = useMemo(
    () => (renamed ? [...stored.filter(({ key }) => key !== renamed.key), renamed].sort(byRank) : stored),
    [stored, renamed],
  );
  const openCard = cards.find(({ key }) => key === opened?.key) ?? opened;
  const comments = readComments(useEntries(board, 'comment/'));
  const commentsOn = ({ key }: Card) => comments.filter(({ card }) => card === key);
  const container = useGlide<HTMLDivElement>(cards);
  const { drag, begin } = useDrag(
    useCallback(
      (key, place) => {
        moveCard(board, key, place);
      },
      [board],
    ),
  );

  // Other users see which card this one holds.
  const others = usePresence(board);
  const held = drag?.key ?? null;
  useEffect(() => {
    board.presence.set({ ...membersOf(board.presence.value), card: held });
  }, [board, held]);
  const holderOf = (key: string) =>
    others.filter((other) => membersOf(other.value)['card'] === key).map(userOf)[0];

  // A card gets a new element in another column, so the focus has to follow it.
  const movedByKey = useRef<string>(undefined);
  const [announcement, setAnnouncement] = useState('');
  useLayoutEffect(() => {
    const card = cards.find(({ key }) => key === movedByKey.current);
    movedByKey.current = undefined;
    if (!card) return;
    container.current?.querySelector<HTMLElement>(`[data-key="${CSS.escape(card.key)}"] .grip`)?.focus();
    const position = cards.filter(({ column }) => column === card.column).indexOf(card) + 1;
    setAnnouncement(`${card.title}: position ${String(position)} in ${columnNames[card.column]}`);
  }, [cards, container]);
  const moveByKey = (card: Card, event: KeyboardEvent) => {
    if (event.key.startsWith('Arrow')) event.preventDefault();
    const place = placeAfterKey(event.key, card, cards);
    if (!place) return;
    movedByKey.current = card.key;
    moveCard(board, card.key, place);
  };

  return (
    <div ref={container} className={drag ? 'columns dragging' : 'columns'}>
      {mayEdit && <HiddenWork session={session} cards={stored} comments={comments} />}
      {columns.map((column) => {
        const shown = cards.filter((card) => card.column === column);
        const target = drag?.place?.column === column ? drag.place : undefined;
        return (
          <section
            key={column}
            className={target ? 'column target' : 'column'}
            aria-label={columnNames[column]}
            data-column={column}
            data-testid={`column-${column}`}
          >
            <header>
              <i className="dot" />
              <h2>{columnNames[column]}</h2>
              <span className="muted">{shown.length}</span>
            </header>
            <ul>
              {shown.map((card) => (
                <CardView
                  key={card.key}
                  board={board}
                  card={card}
                  comments={commentsOn(card).length}
                  mayEdit={mayEdit}
                  isRenamed={card === renamed}
                  onRename={setRenamed}
                  onDelete={() => eraseCard(board, card.key, comments)}
                  onOpen={() => setOpened(card)}
                  holder={holderOf(card.key)}
                  isLifted={card.key === held}
                  isTarget={card.key === target?.before}
                  onPress={(event) => {
                    begin(card.key, event);
                  }}
                  onGripKey={(event) => {
                    moveByKey(card, event);
                  }}
                />
              ))}
            </ul>
            {mayEdit && (
              <NewCard board={board} column={column} isTarget={!!target && target.before === undefined} />
            )}
          </section>
        );
      })}
      {openCard && (
        <CardDetails
          session={session}
          card={openCard}
          comments={commentsOn(openCard)}
          onClose={() => setOpened(undefined)}
        />
      )}
      {drag && (
        <div className="card ghost" style={drag.box} aria-hidden="true">
          {cards.find((card) => card.key === held)?.title}
        </div>
      )}
      <p className="unseen" role="status">
        {announcement}
      </p>
    </div>
  );
}
