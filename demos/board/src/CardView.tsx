import type { KeyboardEventHandler, PointerEventHandler } from 'react';
import type { LinkedKeyspace } from 'syncline';
import { editCard, tags, titleLengthMax, voteFor, type Card } from './cards.js';
import { Icon } from './Icon.js';
import { labelOf, styleOf } from './people.js';
import { Photo } from './Photo.js';

function Title({ board, card, isRenamed, onRename }: Props) {
  if (!isRenamed) {
    return (
      <button className="title" title="Rename" onClick={() => onRename(card)}>
        {card.title}
      </button>
    );
  }
  return (
    <input
      className="title"
      aria-label="Title"
      autoFocus
      defaultValue={card.title}
      maxLength={titleLengthMax}
      onBlur={({ target }) => {
        const title = target.value.trim();
        onRename(undefined);
        if (title !== '' && title !== card.title) editCard(board, card, { title });
      }}
      onKeyDown={(event) => {
        if (event.nativeEvent.isComposing || (event.key !== 'Enter' && event.key !== 'Escape')) return;
        event.preventDefault();
        if (event.key === 'Escape') event.currentTarget.value = card.title;
        event.currentTarget.parentElement?.querySelector<HTMLElement>('.grip')?.focus();
      }}
    />
  );
}

interface Props {
  board: LinkedKeyspace;
  card: Card;
  comments: number;
  mayEdit: boolean;
  /** The other user who drags this card. */
  holder: string | undefined;
  isLifted: boolean;
  /** The dragged card would land above this one. */
  isTarget: boolean;
  /** The user is typing a new title. */
  isRenamed: boolean;
  onRename: (card: Card | undefined) => void;
  onDelete: () => void;
  onPress: PointerEventHandler;
  onGripKey: KeyboardEventHandler;
  onOpen: () => void;
}

export function CardView(props: Props) {
  const { board, card, comments, mayEdit, holder, isLifted, isTarget, onPress, onGripKey, onOpen } = props;
  const classes = [
    'card',
    holder !== undefined && 'held',
    isLifted && 'lifted',
    isTarget && 'drop-before',
    !mayEdit && 'fixed',
  ];
  return (
    <li
      className={classes.filter(Boolean).join(' ')}
      style={holder === undefined ? undefined : styleOf(holder)}
      data-key={card.key}
      data-testid="card"
      onPointerDown={mayEdit ? onPress : undefined}
    >
      {holder !== undefined && <span className="holder">{labelOf(holder)}</span>}
      {card.photo !== undefined && <Photo board={board} reference={card.photo} />}
      {mayEdit ? <Title {...props} /> : <p className="title">{card.title}</p>}
      {mayEdit && (
        <button
          className="icon-button grip"
          title="Drag, or use the arrow keys"
          aria-label={`Move with the arrow keys: ${card.title}`}
          onKeyDown={onGripKey}
        >
          <Icon name="grip" />
        </button>
      )}
      <footer>
        <select
          className="tag"
          aria-label="Tag"
          disabled={!mayEdit}
          value={card.tag}
          data-tag={card.tag}
          onChange={(event) => {
            editCard(board, card, { tag: event.target.value });
          }}
        >
          {tags.map((tag) => (
            <option key={tag}>{tag}</option>
          ))}
        </select>
        {mayEdit && (
          <button
            className="icon-button erase"
            aria-label={`Delete: ${card.title}`}
            onClick={() => {
              if (confirm(`Delete "${card.title}" for all members?`)) props.onDelete();
            }}
          >
            <Icon name="cross" />
          </button>
        )}
        <button
          className="icon-button details"
          title="Comments and photo"
          aria-label={`Comments and photo: ${card.title}`}
          onClick={onOpen}
        >
          <Icon name="comment" />
          {comments > 0 && comments}
        </button>
        <button
          className="icon-button votes"
          disabled={!mayEdit}
          aria-label={`Vote, ${String(card.votes)} so far`}
          onClick={() => {
            voteFor(board, card.key);
          }}
        >
          <Icon name="up" />
          {card.votes}
        </button>
      </footer>
    </li>
  );
}
