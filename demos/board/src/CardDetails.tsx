// The photo and the comments of one card. The rules decide which controls the user gets.
import { useRef, useState } from 'react';
import type { LinkedKeyspace } from 'syncline';
import { useMayRemove, useMayWrite } from 'syncline/react';
import type { Card } from './cards.js';
import { addComment, commentLengthMax, type Comment } from './comments.js';
import { Dialog } from './Dialog.js';
import { Icon } from './Icon.js';
import { Avatar, labelOf } from './people.js';
import { Photo, setPhoto } from './Photo.js';
import type { Session } from './session.js';
import { useAction } from './useAction.js';

function CommentForm({
  label,
  text = '',
  save,
}: {
  label: string;
  text?: string;
  save: (text: string) => void;
}) {
  const [draft, setDraft] = useState(text);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (draft.trim() !== '') save(draft.trim());
        setDraft('');
      }}
    >
      <input
        className="field"
        autoFocus
        aria-label={label}
        placeholder={label}
        enterKeyHint="send"
        maxLength={commentLengthMax}
        value={draft}
        onChange={(event) => setDraft(event.target.value)}
      />
    </form>
  );
}

function CommentView({ board, comment: { key, author, text } }: { board: LinkedKeyspace; comment: Comment }) {
  const [mayEdit, mayRemove] = [useMayWrite(board, key), useMayRemove(board, key)];
  const [isEditing, setEditing] = useState(false);
  const save = (edited: string) => {
    board.doc(key).mergeExisting({ text: edited });
    setEditing(false);
  };
  return (
    <li className="row comment" data-testid="comment">
      <Avatar user={author} />
      <div>
        <b>{labelOf(author)}</b>
        {isEditing && mayEdit ? <CommentForm label="Your comment" text={text} save={save} /> : <p>{text}</p>}
      </div>
      {mayEdit && (
        <button className="icon-button" aria-label="Edit the comment" onClick={() => setEditing(!isEditing)}>
          <Icon name="pen" />
        </button>
      )}
      {mayRemove && (
        <button className="icon-button" aria-label="Delete the comment" onClick={() => board.erase(key)}>
          <Icon name="cross" />
        </button>
      )}
    </li>
  );
}

interface Props {
  session: Session;
  card: Card;
  comments: readonly Comment[];
  onClose: () => void;
}

export function CardDetails({ session: { board, user }, card, comments, onClose }: Props) {
  const { run, failure } = useAction();
  const [mayEdit, mayComment] = [useMayWrite(board, card.key), useMayWrite(board, `comment/${user}/new`)];
  const chooser = useRef<HTMLInputElement>(null);
  return (
    <Dialog title={card.title} onClose={onClose}>
      {card.photo !== undefined && <Photo board={board} reference={card.photo} />}
      {mayEdit && (
        <div className="row">
          <input
            ref={chooser}
            hidden
            type="file"
            accept="image/png,image/jpeg,image/gif,image/webp,image/avif"
            onChange={({ target }) => {
              const photo = target.files?.[0];
              if (photo) run(() => setPhoto(board, card, photo));
              target.value = '';
            }}
          />
          <button className="button" onClick={() => chooser.current?.click()}>
            <Icon name="photo" />
            {card.photo === undefined ? 'Add a photo' : 'Replace the photo'}
          </button>
          {card.photo !== undefined && (
            <button className="button" onClick={() => run(() => board.doc(card.key).at('/photo').erase())}>
              Remove it
            </button>
          )}
        </div>
      )}
      {failure}
      <ul aria-label="Comments">
        {comments.map((comment) => (
          <CommentView key={comment.key} board={board} comment={comment} />
        ))}
        {comments.length === 0 && <li className="muted">No comments yet.</li>}
      </ul>
      {mayComment && (
        <CommentForm
          label="Write a comment"
          save={(text) => run(() => addComment(board, user, card.key, text))}
        />
      )}
    </Dialog>
  );
}
