// Keeps an editor's document equal to a shared text, and undoes the edits that were made in that editor.
import {
  Annotation,
  ChangeSet,
  type Extension,
  Facet,
  Transaction,
  type Text as Document,
} from '@codemirror/state';
import {
  logException,
  ViewPlugin,
  type Command,
  type EditorView,
  type PluginValue,
  type ViewUpdate,
} from '@codemirror/view';
import type { Text, TextChange, TextEdit, TextHistory } from '../data/index.js';
import { difference, documentOf } from './difference.js';

export interface Binding {
  readonly text: Text;
  readonly onError: ((error: unknown) => void) | undefined;
}

/** Marks the transactions that only show what the shared text has already. */
const fromSharedText = Annotation.define<true>();

/** An undo step ends after a pause of this many milliseconds. */
const stepPauseMs = 750;

const loneSurrogates = /\p{Surrogate}/gu;

function changesOf(edits: readonly TextEdit[], length: number): ChangeSet {
  let all = ChangeSet.empty(length);
  for (const { at, erased, inserted } of edits)
    all = all.compose(
      ChangeSet.of({ from: at, to: at + erased, insert: documentOf(inserted) }, all.newLength),
    );
  return all;
}

/**
 * The shared text has the last word. Usually each edit of one side is repeated on the other at once. If that
 * isn't possible, for example after a refused write, the editor gets the difference in a microtask.
 */
class Edits implements PluginValue {
  readonly #view: EditorView;
  readonly #text: Text;
  readonly #history: TextHistory;
  readonly #stopWatching: () => void;
  /** The shared text as its watcher has seen it. It is the editor's own object while both are in step. */
  #shared: Document;
  #state: 'idle' | 'writing' | 'destroyed' = 'idle';
  #lastEdit = { time: 0, kind: '' };

  constructor(view: EditorView, text: Text) {
    this.#view = view;
    this.#text = text;
    this.#shared = documentOf(text.toString());
    this.#history = text.history();
    this.#stopWatching = text.watch((change) => this.#show(change));
    this.#compare();
  }

  get isInStep(): boolean {
    return this.#shared === this.#view.state.doc;
  }

  update(update: ViewUpdate): void {
    for (const transaction of update.transactions) {
      if (transaction.annotation(fromSharedText)) continue;
      if (transaction.docChanged) this.#write(transaction);
      else if (transaction.selection && !transaction.newSelection.eq(transaction.startState.selection))
        this.#lastEdit.time = 0;
    }
    if (update.docChanged) this.#compare();
  }

  destroy(): void {
    this.#state = 'destroyed';
    this.#stopWatching();
    this.#history.close();
  }

  /** Undoes or redoes a step, and puts the cursor behind it. */
  revert(direction: 'undo' | 'redo'): void {
    try {
      const cursor = this.#history[direction]();
      if (cursor === undefined) return;
      const anchor = Math.min(cursor, this.#view.state.doc.length);
      this.#view.dispatch({ selection: { anchor }, scrollIntoView: true, userEvent: `select.${direction}` });
    } catch (error) {
      report(this.#view, error);
    }
  }

  #write(transaction: Transaction): void {
    const text = this.#text;
    const { doc: before } = transaction.startState;
    this.#state = 'writing';
    try {
      const fits = before === this.#shared && before.length === text.length;
      const changes = fits
        ? transaction.changes
        : transaction.changes.map(difference(before.toString(), text.toString()));
      const isUndoable = transaction.annotation(Transaction.addToHistory) !== false;
      if (isUndoable && this.#beginsStep(transaction)) this.#history.endStep();
      const writer = isUndoable ? this.#history : text;
      text.update(() => {
        changes.iterChanges((from, to, at, _end, inserted) => {
          writer.splice(at, to - from, inserted.toString().replace(loneSurrogates, '\ufffd'));
        });
      });
    } catch (error) {
      report(this.#view, error);
    } finally {
      this.#state = 'idle';
    }
  }

  /** Typing and deleting go on in one step. So does a composition, however long it takes. */
  #beginsStep(transaction: Transaction): boolean {
    const kind = ['input.type', 'delete'].find((event) => transaction.isUserEvent(event)) ?? '';
    const last = this.#lastEdit;
    this.#lastEdit = { time: transaction.annotation(Transaction.time) ?? 0, kind };
    if (transaction.annotation(Transaction.userEvent) === 'input.type.compose') return false;
    return kind === '' || kind !== last.kind || this.#lastEdit.time - last.time > stepPauseMs;
  }

  #show({ edits, reset }: TextChange): void {
    const before = this.#shared;
    let changes = changesOf(edits, before.length);
    // A reset replaces the whole text, but the cursor should stay where it is.
    if (reset) changes = difference(before.toString(), changes.apply(before).toString());
    this.#shared = changes.apply(before);
    if (this.#state !== 'idle') return;
    try {
      if (before === this.#view.state.doc) this.#dispatch(changes);
    } catch {
      // Another plugin wrote to the text during an update of this editor, which forbids a dispatch.
    }
    this.#compare();
  }

  #compare(): void {
    const { doc } = this.#view.state;
    if (this.#shared.eq(doc)) {
      this.#shared = doc;
      return;
    }
    queueMicrotask(() => {
      if (this.#state === 'destroyed' || this.isInStep) return;
      this.#dispatch(difference(this.#view.state.doc.toString(), this.#shared.toString()));
      this.#compare();
    });
  }

  #dispatch(changes: ChangeSet): void {
    if (changes.empty) return;
    const annotations = [
      fromSharedText.of(true),
      Transaction.remote.of(true),
      Transaction.addToHistory.of(false),
    ];
    this.#view.dispatch({ changes, annotations, filter: false });
  }
}

const bindings = Facet.define<Binding & { plugin: ViewPlugin<Edits> }>();

export function edits(binding: Binding): Extension {
  const plugin = ViewPlugin.define((view) => new Edits(view, binding.text));
  return [plugin, bindings.of({ ...binding, plugin })];
}

function editsOf(view: EditorView): Edits | null {
  const [binding] = view.state.facet(bindings);
  return binding ? view.plugin(binding.plugin) : null;
}

/** Returns whether positions in the editor are those of the shared text. */
export function isInStep(view: EditorView): boolean {
  return editsOf(view)?.isInStep ?? false;
}

export function report(view: EditorView, error: unknown): void {
  const onError = view.state.facet(bindings)[0]?.onError;
  // The handler may want to dispatch, which it can't during an update.
  queueMicrotask(() => {
    if (onError) onError(error);
    else logException(view.state, error, 'syncline');
  });
}

function command(direction: 'undo' | 'redo'): Command {
  return (view) => {
    const plugin = editsOf(view);
    if (!plugin || view.state.readOnly) return false;
    plugin.revert(direction);
    // Also without a step, or the browser would undo in its own way.
    return true;
  };
}

/** Undoes the last step that was made in this editor. What others wrote meanwhile stays. */
export const undo = command('undo');
/** Repeats the step that `undo` took back last. */
export const redo = command('redo');
