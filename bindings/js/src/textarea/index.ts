// syncline/textarea: lets several people type in one <textarea> or <input>.
import { invalidArgument, reportUncaught } from '../core/errors.js';
import { checked } from '../core/options.js';
import type { Text, TextChange, TextEdit, TextHistory } from '../data/index.js';
import { applied, positionAfter, type Range, rangesAfter, refined } from './edits.js';
import { Field, type TextElement } from './field.js';

export interface TextareaOptions {
  /** Is called when a write has failed, and the element has taken it back. By default, the error is uncaught. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

/** An undo step ends after a pause of this many milliseconds. */
const STEP_PAUSE_MS = 750;

type Direction = 'undo' | 'redo';

function directionOf({ key, ctrlKey, metaKey, altKey, shiftKey }: KeyboardEvent): Direction | undefined {
  if (altKey || !(ctrlKey || metaKey)) return undefined;
  if (key.toLowerCase() === 'z') return shiftKey ? 'redo' : 'undo';
  return ctrlKey && key === 'y' ? 'redo' : undefined;
}

/**
 * idle -> writing -> idle, or idle -> composing -> writing. A change of the element would end the composition of an
 * input method, so the edits of others wait meanwhile.
 */
class BoundText {
  readonly #field: Field;
  readonly #text: Text;
  readonly #history: TextHistory;
  readonly #onError: (error: unknown) => void;
  readonly #stopWatching: () => void;
  #state: 'idle' | 'composing' | 'writing' = 'idle';
  /** The text as its watcher has seen it, and the edits of it that the field doesn't show yet. */
  #content: string;
  #unshown: TextEdit[] = [];
  #lastEdit = { time: -Infinity, caret: 0 };

  constructor(field: Field, text: Text, onError: (error: unknown) => void) {
    this.#field = field;
    this.#text = text;
    this.#onError = onError;
    this.#content = text.toString();
    this.#history = text.history();
    this.#stopWatching = text.watch((change) => this.#handleChange(change));
    this.#show([0, 0]);
  }

  beginComposition(): void {
    this.#state = 'composing';
  }

  endComposition(): void {
    if (this.#state === 'composing') this.#state = 'idle';
    this.takeInput();
  }

  takeInput(): void {
    if (this.#state !== 'idle') return;
    const edit = this.#field.typed();
    if (edit) this.#write(() => this.#splice(edit), edit.at + edit.erased);
    else this.#show();
  }

  revert(direction: Direction): void {
    if (this.#state === 'idle') this.#write(() => this.#history[direction](), this.#field.selection[1]);
  }

  stop(): void {
    if (this.#state === 'composing') this.endComposition();
    this.#stopWatching();
    this.#history.close();
  }

  // `write` returns the new place of the caret. If it doesn't, the caret goes to `formerCaret`.
  #write(write: () => number | undefined, formerCaret: number): void {
    let caret: number | undefined;
    this.#state = 'writing';
    try {
      caret = write();
    } catch (error) {
      queueMicrotask(() => this.#onError(error));
    }
    this.#state = 'idle';
    caret ??= positionAfter(formerCaret, this.#unshown);
    this.#show([caret, caret]);
  }

  #splice({ at, erased, inserted }: TextEdit): number {
    const parts = rangesAfter([at, at + erased], this.#unshown);
    const place = parts[0]?.[0] ?? positionAfter(at, this.#unshown);
    const last = this.#lastEdit;
    this.#lastEdit = { time: performance.now(), caret: place + inserted.length };
    if (this.#lastEdit.time - last.time > STEP_PAUSE_MS || ![at, at + erased].includes(last.caret))
      this.#history.endStep();
    this.#text.update(() => {
      for (const [begin, end] of parts.reverse()) if (begin < end) this.#history.splice(begin, end - begin);
      if (inserted) this.#history.splice(place, 0, inserted);
    });
    return this.#lastEdit.caret;
  }

  #handleChange({ edits }: TextChange): void {
    for (const edit of edits) {
      this.#unshown.push(...(this.#state === 'writing' ? [edit] : refined(this.#content, edit)));
      this.#content = applied(this.#content, edit);
    }
    if (this.#state === 'idle') this.#show();
  }

  #show(selection = this.#movedSelection()): void {
    this.#unshown = [];
    this.#field.show(this.#content, selection);
  }

  #movedSelection(): Range {
    const { selection } = this.#field;
    const parts = rangesAfter(selection, this.#unshown);
    const caret = positionAfter(selection[0], this.#unshown);
    return [parts[0]?.[0] ?? caret, parts.at(-1)?.[1] ?? caret];
  }
}

/**
 * Keeps the element's value equal to a shared text. The caret, the selection and the composition of an input method
 * stay while others edit. Undo takes back only the edits of this element. Returns a function that ends the binding.
 */
export function bindTextarea(element: TextElement, text: Text, options: TextareaOptions = {}): () => void {
  if (typeof (element as TextElement | null)?.selectionStart !== 'number')
    throw invalidArgument('a <textarea>, or an <input> for text', element);
  if (typeof (text as Partial<Text> | null)?.history !== 'function')
    throw invalidArgument('a text, such as keyspace.text(key)', text);
  const bound = new BoundText(
    new Field(element),
    text,
    checked(options, ['onError']).onError ?? reportUncaught,
  );
  const stops = [() => bound.stop()];
  const target: HTMLElement = element;
  const on = <Type extends keyof HTMLElementEventMap>(
    type: Type,
    handle: (event: HTMLElementEventMap[Type]) => void,
  ) => {
    target.addEventListener(type, handle);
    stops.push(() => target.removeEventListener(type, handle));
  };
  const revert = (event: KeyboardEvent | InputEvent, direction: Direction | undefined) => {
    if (!direction || element.readOnly || event.isComposing) return;
    event.preventDefault();
    bound.revert(direction);
  };
  on('input', () => bound.takeInput());
  on('compositionstart', () => bound.beginComposition());
  on('compositionend', () => bound.endComposition());
  on('keydown', (event) => revert(event, directionOf(event)));
  on('beforeinput', (event) => {
    if (event.inputType.startsWith('history'))
      revert(event, event.inputType === 'historyUndo' ? 'undo' : 'redo');
  });
  return () => stops.splice(0).forEach((stop) => stop());
}
