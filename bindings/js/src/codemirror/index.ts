// syncline/codemirror: binds a CodeMirror 6 editor to a shared text.
import { type Extension, Prec } from '@codemirror/state';
import { EditorView, keymap } from '@codemirror/view';
import { checked } from '../core/options.js';
import type { Text } from '../data/index.js';
import type { Presence } from '../linked/index.js';
import { type CursorOptions, cursors } from './cursors.js';
import { edits, redo, undo } from './edits.js';
import { lineEnds } from './line-ends.js';

export { redo, undo };

export interface SharedTextOptions extends CursorOptions {
  /**
   * The presence of the text's keyspace. With it, the editor shows others' cursors, and keeps its own in the
   * member `cursor` of this tab's value. It leaves the other members alone.
   */
  presence?: Presence;
  /** Gets the error of an edit that failed, such as `denied`. The editor takes that edit back. */
  onError?: (error: unknown) => void;
}

const undoKeys = Prec.high([
  keymap.of([
    { key: 'Mod-z', run: undo },
    { key: 'Mod-Shift-z', run: redo },
    { key: 'Ctrl-y', mac: 'Cmd-y', run: redo },
  ]),
  // The browser's menu, and gestures on phones.
  EditorView.domEventHandlers({
    beforeinput: ({ inputType }, view) =>
      (inputType === 'historyUndo' && undo(view)) || (inputType === 'historyRedo' && redo(view)),
  }),
]);

/**
 * Returns an extension that keeps the editor equal to `text`, and binds the keys for undo and redo. Each
 * transaction of the editor is one change. Create the editor with `doc: text.toString()`; any other document is
 * replaced in a microtask.
 */
export function sharedText(text: Text, options: SharedTextOptions = {}): Extension {
  const { presence, onError } = checked(options, ['presence', 'onError', 'label', 'color']);
  return [
    Prec.highest(lineEnds),
    edits({ text, onError }),
    undoKeys,
    presence ? cursors(text, presence, options) : [],
  ];
}
