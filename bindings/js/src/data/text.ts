import { invalidArgument } from '../core/errors.js';
import type { Value } from '../core/items.js';
import { keepRaw } from '../core/kinds.js';
import type { Binding, Scope } from './binding.js';
import { type Address, choice, position, positionMax } from './calls.js';
import { pointer } from './document-json.js';
import { TextHistory } from './text-history.js';
import { type TextChange, watchText } from './text-watch.js';
import { type Expand, formatText, noHistory, spliceText } from './text-writes.js';
import type { Change } from './types.js';

/** Characters that have one value of an attribute, such as `bold`. */
export interface TextSpan {
  readonly begin: number;
  readonly end: number;
  readonly attribute: string;
  readonly value: Value;
}

const sides = ['left', 'right'] as const;
// An anchor has at most 47 bytes.
const anchorForm = /^[\w-]{2,63}$/;

/**
 * A text that several people edit at once. Positions count units of UTF-16, like those of a string.
 *
 * An edit fails with `invalid_argument` if it reaches beyond the end, or splits a surrogate pair.
 */
export class Text {
  static {
    keepRaw(this);
  }

  readonly #scope: Scope;
  readonly #address: Address;

  /** @internal */
  constructor(scope: Scope, address: Address) {
    this.#scope = scope;
    this.#address = address;
  }

  get key(): string {
    return this.#address.key;
  }

  /** The place in the key's document, or '' for a text directly under the key. Ids in lists and names in maps come first. */
  get pointer(): string {
    const { steps, pointer: inDocument = '' } = this.#address;
    return pointer(...steps.map(({ name }) => name)) + inDocument;
  }

  // ---- reading ----

  toString(): string {
    const from = this.#toRead();
    return from.answer(from.calls.text_read(from.handle, this.#address.kind)).text();
  }

  get length(): number {
    const from = this.#toRead();
    return from.answer(from.calls.text_length(from.handle, this.#address.kind)).number();
  }

  /** Like `toString().slice(begin, end)` without negative positions, but reads only this part. */
  slice(begin: number, end = positionMax): string {
    if (position(end) <= position(begin)) return '';
    const from = this.#toRead();
    const answer = from.answer(from.calls.text_slice(from.handle, this.#address.kind, begin, end));
    const first = answer.number();
    return answer.text().slice(begin - first, end - first);
  }

  /** Returns the formats, sorted by attribute and position. */
  spans(): readonly TextSpan[] {
    const from = this.#toRead();
    return from.answer(from.calls.text_spans(from.handle, this.#address.kind)).read() as TextSpan[];
  }

  /**
   * Returns a place that stays beside the character on this side of the position, while anybody edits. It works
   * on every replica, so you can send it as a cursor.
   */
  anchor(at: number, side: (typeof sides)[number] = 'left'): string {
    const from = this.#toRead();
    const status = from.calls.text_anchor(from.handle, this.#address.kind, position(at), choice(sides, side));
    const base64 = btoa(String.fromCharCode(...from.answer(status).bytes()));
    return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  }

  /**
   * Returns where an anchor is now. If its character was erased, that is where the character stood. Returns
   * undefined for anything that isn't an anchor.
   */
  find(anchor: string): number | undefined {
    const from = this.#scope.toRead();
    if (typeof anchor !== 'string' || !anchorForm.test(anchor) || anchor.length % 4 === 1) return undefined;
    const bytes = Uint8Array.from(atob(anchor.replaceAll('-', '+').replaceAll('_', '/')), (c) =>
      c.charCodeAt(0),
    );
    this.#address.writeTo(from.core.input()).bytes(bytes);
    return from.answer(from.calls.text_find(from.handle, this.#address.kind)).read() as number | undefined;
  }

  // ---- writing ----

  /** Replaces `erased` units from `at` on. */
  splice(at: number, erased: number, inserted = ''): Change {
    const to = this.#scope.toWrite();
    return to.wrote(spliceText(to, this.#address, noHistory, at, erased, inserted));
  }

  insert(at: number, inserted: string): Change {
    if (typeof inserted !== 'string') throw invalidArgument('a string', inserted);
    return this.splice(at, 0, inserted);
  }

  erase(at: number, count = 1): Change {
    return this.splice(at, count);
  }

  /**
   * Makes the text read as given. Writes only what differs, so concurrent edits elsewhere stay in place.
   *
   * With `base`, which a field showed before this edit, writes only what differs from that. So saving the field keeps
   * what peers have typed meanwhile.
   */
  assign(content: string, base?: string): Change {
    const to = this.#scope.toWrite();
    const hasBase = typeof base === 'string'; // forEach() passes an index.
    // Converting a plain string would be a write, which beats a peer's.
    if (hasBase && content === base && !to.isSeeding) return to.update(() => undefined);
    const input = this.#address.writeTo(to.core.input()).text(content);
    if (hasBase) input.text(base);
    return to.wrote(to.calls.text_rewrite(to.handle, this.#address.kind, hasBase));
  }

  /** Gives characters a format, such as `mark(0, 5, 'bold', true)`. It also covers what others insert between them. */
  mark(begin: number, end: number, attribute: string, value: Value, expand: Expand = 'after'): Change {
    const to = this.#scope.toWrite();
    return to.wrote(formatText(to, this.#address, noHistory, { begin, end, attribute, value, expand }));
  }

  unmark(begin: number, end: number, attribute: string, expand: Expand = 'after'): Change {
    return this.mark(begin, end, attribute, null, expand);
  }

  /** Makes all that `write` writes to the text's keyspace one change, like Keyspace.update(). */
  update(write: () => void): Change {
    return this.#scope.toWrite().update(() => write());
  }

  // ---- following ----

  /** Returns a new history, through which one person edits, undoes and redoes. It keeps `stepsMax` steps. */
  history(stepsMax = 1000): TextHistory {
    return new TextHistory(this.#scope, this.#address, position(stepsMax));
  }

  /**
   * Calls `notify` with the edits of each change, as an editor needs them. Returns a function that ends the
   * watch. In a document, map or list, an edit is all between the first and the last difference.
   */
  watch(notify: (change: TextChange) => void): () => void {
    if (typeof notify !== 'function') throw invalidArgument('a function', notify);
    const { observer } = this.#scope.toRead().outsideUpdate('watch()');
    return watchText(observer, this, this.#address.kind !== 0, notify);
  }

  #toRead(): Binding {
    const from = this.#scope.toRead();
    this.#address.writeTo(from.core.input());
    return from;
  }
}
