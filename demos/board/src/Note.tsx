import { standardKeymap } from '@codemirror/commands';
import { EditorView, keymap, placeholder, type Command } from '@codemirror/view';
import { useEffect, useRef } from 'react';
import { redo, sharedText, undo } from 'syncline/codemirror';
import { useMayWrite } from 'syncline/react';
import { isTeamBoard } from './boards.js';
import { Icon } from './Icon.js';
import { colorOf, labelOf, userOf } from './people.js';
import { addressFor, type Session } from './session.js';

export function Note({ session: { board, user } }: { session: Session }) {
  const parent = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const mayEdit = useMayWrite(board, 'note');
  useEffect(() => {
    if (!parent.current) return undefined;
    const note = board.text('note');
    const view = new EditorView({
      parent: parent.current,
      doc: note.toString(),
      extensions: [
        sharedText(note, {
          presence: board.presence,
          label: (other) => labelOf(userOf(other)),
          color: (other) => colorOf(userOf(other)),
          onError: reportError,
        }),
        keymap.of(standardKeymap),
        placeholder(mayEdit ? 'Write something together' : 'The note is empty'),
        EditorView.editable.of(mayEdit),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ 'aria-label': 'Shared note' }),
      ],
    });
    editor.current = view;
    if (window.board) window.board.editor = view;
    return () => {
      view.destroy();
    };
  }, [board, mayEdit]);

  const run = (command: Command) => () => editor.current && command(editor.current);
  const nextGuest = user === 'guest-2' ? 'guest-1' : 'guest-2';
  return (
    <section className="panel note">
      <header>
        <Icon name="note" />
        <h2>Shared note</h2>
        <button className="icon-button" title="Undo" aria-label="Undo" onClick={run(undo)}>
          <Icon name="undo" />
        </button>
        <button className="icon-button" title="Redo" aria-label="Redo" onClick={run(redo)}>
          <Icon name="redo" />
        </button>
      </header>
      <div ref={parent} data-testid="note" />
      <footer>
        You are {labelOf(user)}.{' '}
        {!isTeamBoard(board.name) && (
          <a href={addressFor(nextGuest)} target="_blank" rel="noreferrer">
            Open the board as {labelOf(nextGuest)}
          </a>
        )}
      </footer>
    </section>
  );
}
