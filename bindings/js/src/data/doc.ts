import { changeBytesMax } from '../core/encoder.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import type { Value } from '../core/items.js';
import { parseJson } from '../core/json.js';
import { keepRaw } from '../core/kinds.js';
import { refuseMore, refuseSecond } from '../core/options.js';
import type { Binding, Scope } from './binding.js';
import { type Address, atEnd, position } from './calls.js';
import { Counter } from './counter.js';
import { DocumentJson } from './document-json.js';
import { documentFollower } from './following.js';
import { type Form, openForm } from './form.js';
import { Text } from './text.js';
import {
  type At,
  type Change,
  type ElementOf,
  type Frozen,
  type MergePatch,
  onlyType,
  type PatchOperation,
  type Written,
} from './types.js';

/** A write that readers don't see, because of a concurrent write or erasure. */
export interface Conflict {
  /** The place, from the document's root. */
  readonly pointer: string;
  readonly value: unknown;
  readonly writer: string;
  /** The milliseconds since 1970 on the writer's clock. A seed has none. */
  readonly time?: number;
}

const jsonPointer = /^(?:\/|$)/;
const wrongEscape = /~(?![01])/;

/**
 * A document, or one place in it: any JSON, in which concurrent edits merge place by place.
 *
 * A place can be written only if its parent exists, so an edit of an erased record fails with
 * `invalid_argument`. Only put() and save() of the whole record create it again.
 *
 * T is the app's promise: nothing checks what peers have written.
 */
export class Doc<T = unknown> {
  static {
    keepRaw(this);
  }

  readonly #scope: Scope;
  readonly #address: Address;
  readonly #idMember: string;

  /** @internal */
  constructor(scope: Scope, address: Address, idMember = '') {
    this.#scope = scope;
    this.#address = address;
    this.#idMember = idMember;
  }

  /** Returns the place that a JSON Pointer (RFC 6901) names from here, such as `/lines/0/item`. It needn't exist. */
  at<Pointer extends string>(pointer: Pointer): Doc<At<T, Pointer>> {
    if (typeof pointer !== 'string' || !jsonPointer.test(pointer) || wrongEscape.test(pointer)) {
      throw invalidArgument('a JSON Pointer, such as "/lines/0"', pointer);
    }
    return new Doc(this.#scope, this.#address.below(pointer), this.#idMember);
  }

  /** Returns this place with writes that recognise the objects in arrays by a member, such as `sku`. */
  identifiedBy(member: string): Doc<T> {
    if (typeof member !== 'string') throw invalidArgument('the name of a member', member);
    return new Doc(this.#scope, this.#address, member);
  }

  // ---- reading ----

  /** Returns the value, or undefined if the place is absent. It is frozen, and the same object until it changes. */
  get(...more: []): Frozen<T> | undefined {
    refuseMore('get()', more);
    const { key, inKey, steps } = this.#address;
    const read = () => {
      const json = this.json();
      return json === undefined ? undefined : parseJson(json);
    };
    const follower = steps.length === 0 ? documentFollower(inKey) : undefined;
    return this.#scope.toRead().cached(key, `document ${inKey}`, read, follower) as Frozen<T> | undefined;
  }

  /** Returns the JSON with all digits of its numbers, or undefined if the place is absent. */
  json(...more: []): string | undefined {
    refuseMore('json()', more);
    return this.#read('document_json') as string | undefined;
  }

  exists(...more: []): boolean {
    refuseMore('exists()', more);
    return this.#read('document_exists') as boolean;
  }

  /** The number of elements of an array, and 0 for anything else. */
  get length(): number {
    return this.#read('document_length') as number;
  }

  /** Returns the writes here and below that don't show, even if the place is erased. set() and erase() end them. */
  conflicts(...more: []): readonly Conflict[] {
    refuseMore('conflicts()', more);
    return this.#read('document_conflicts') as Conflict[];
  }

  // ---- writing ----

  /**
   * Makes the place read as given. Writes only what differs, so concurrent edits of the rest survive. A number
   * for a counter is an assignment: to add, call counter().add().
   *
   * With `base`, which you read earlier, writes only what differs from that. Prefer save(), which reports an edit
   * that has lost.
   */
  put(value: Written<T>, base?: Frozen<T> | T): Change {
    this.#refusePointer('put()', value, base);
    const json = new DocumentJson(value);
    if (base !== undefined) return this.#save(json, base).change;
    // The module takes a bigint beside a stored double for another spelling of it, unless the base says otherwise.
    // But a save with a base fails if it leads through a position.
    const mayHavePosition = /\/\d+(?:\/|$)/.test(this.#address.pointer ?? '');
    const present = json.hasBigint && !mayHavePosition ? this.get() : undefined;
    if (present !== undefined) return this.#save(json, present).change;
    const to = this.#prepare(json);
    return to.wrote(to.calls.document_put(to.handle, this.#address.kind));
  }

  /** Writes a default, which yields to each concurrent write, member by member. Returns false if the place exists. */
  putIfAbsent(value: Written<T>, ...more: []): boolean {
    refuseSecond('putIfAbsent()', more);
    const to = this.#prepare(new DocumentJson(value));
    const status = to.calls.document_put_if_absent(to.handle, this.#address.kind);
    const isPut = to.answer(status).flag();
    to.wrote(status);
    return isPut;
  }

  /**
   * Saves a form: writes only what differs from `base`, which get() returned earlier. So what peers have changed
   * meanwhile stays. For a new record, `base` is undefined, and not the form's defaults.
   *
   * Returns false if the place, or a part that you have edited, was erased since. That stays erased, your edit of
   * it becomes a conflict, and the rest is written. To get the Change, call this inside update().
   */
  save(value: Written<T>, base: Frozen<T> | T | undefined): boolean {
    this.#refusePointer('save()', value, base);
    return this.#save(new DocumentJson(value), base).isSaved;
  }

  /** Opens a form on the present value. It keeps its own base, so no later save repeats an edit. */
  form(): Form<T> {
    return openForm<T>(this.#scope.binding, {
      read: () => this.get(),
      save: (json, base) => this.#save(json, base).isSaved,
    });
  }

  /** Like put(), but takes JSON text, and keeps all digits of its numbers. */
  putJson(json: string): Change {
    const to = this.#prepare({ text: json, declared: '' });
    return to.wrote(to.calls.document_put(to.handle, this.#address.kind));
  }

  /** Like put(), but also ends the conflicts here and below, even if the place has this value already. */
  set(value: Written<T>, ...more: []): Change {
    refuseSecond('set()', more);
    const given: unknown = value;
    if (typeof given === 'object' && given !== null) {
      const to = this.#prepare(new DocumentJson(given));
      return to.wrote(to.calls.document_set_json(to.handle, this.#address.kind));
    }
    if (typeof given === 'number' && !Number.isFinite(given)) throw invalidArgument('JSON', given);
    const to = this.#scope.toWrite();
    this.#input(to).value(given as Value, changeBytesMax);
    return to.wrote(to.calls.document_set(to.handle, this.#address.kind));
  }

  /**
   * Applies a JSON Merge Patch (RFC 7396): objects merge by member, and null erases one.
   *
   * Throws `invalid_argument` if the document is absent. To create a record and keep the members that you
   * haven't seen, call `save(value, undefined)`.
   */
  merge(patch: MergePatch<T>): Change {
    return this.#merge(patch, false);
  }

  /** Like merge(), but also throws if the place is an absent member. */
  mergeExisting(patch: MergePatch<T>): Change {
    return this.#merge(patch, true);
  }

  /** Applies a JSON Patch (RFC 6902), whose paths begin here. A failed `test` throws `aborted`. */
  patch(operations: readonly PatchOperation[]): Change {
    const json = new DocumentJson(operations);
    if (json.declared) {
      throw new SynclineError(
        'invalid_argument',
        'patch() takes no text(), counter() or whole(): use put() or insert()',
      );
    }
    const to = this.#prepare(json);
    return to.wrote(to.calls.document_apply(to.handle, this.#address.kind));
  }

  erase(...more: []): Change {
    refuseMore('erase()', more);
    const to = this.#scope.toWrite();
    this.#input(to);
    return to.wrote(to.calls.document_erase(to.handle, this.#address.kind));
  }

  /** Inserts an element into an array. Creates the array if the place is absent. */
  insert(at: number, element: Written<ElementOf<T>>): Change {
    return this.#insert(position(at), element);
  }

  /** Like insert(), at the end. */
  push(element: Written<ElementOf<T>>, ...more: []): Change {
    refuseSecond('push()', more);
    return this.#insert(atEnd, element);
  }

  /** Moves an element of an array, so that its position is `to` afterwards. */
  move(from: number, to: number): Change {
    const binding = this.#scope.toWrite();
    this.#input(binding);
    const { kind } = this.#address;
    return binding.wrote(binding.calls.document_move(binding.handle, kind, position(from), position(to)));
  }

  /** Returns the string here as a text. Its first edit converts a plain string. */
  text(): Text {
    return new Text(this.#scope, this.#address);
  }

  /** Like text(), but returns the integer here as a counter. */
  counter(): Counter {
    return new Counter(this.#scope, this.#address, onlyType('document'));
  }

  #input(binding: Binding) {
    return this.#address.writeTo(binding.core.input());
  }

  #read(call: 'document_json' | 'document_exists' | 'document_length' | 'document_conflicts'): unknown {
    const from = this.#scope.toRead();
    this.#input(from);
    return from.answer(from.calls[call](from.handle, this.#address.kind)).read();
  }

  // Passes the arguments of a call that writes JSON.
  #prepare({ text, declared }: Pick<DocumentJson, 'text' | 'declared'>, base?: string): Binding {
    const to = this.#scope.toWrite();
    const input = this.#input(to).text(text);
    if (base !== undefined) input.text(base);
    input.text(this.#idMember).text(declared);
    return to;
  }

  #save(json: DocumentJson, base: unknown): { change: Change; isSaved: boolean } {
    const to = this.#prepare(json, base === undefined ? '' : new DocumentJson(base, { isBase: true }).text);
    const status = to.calls.document_save(to.handle, this.#address.kind);
    const isSaved = to.answer(status).flag();
    return { change: to.wrote(status), isSaved };
  }

  // Refuses a call like put('/status', 'paid'), which would replace a whole record by the pointer.
  #refusePointer(call: string, value: unknown, base: unknown): void {
    if (base !== undefined && typeof value === 'string' && value.startsWith('/') && this.#hasParts())
      throw new SynclineError('invalid_argument', `${call} takes no pointer: name a place with at()`);
  }

  #hasParts(): boolean {
    return /^[[{]/.test(this.json() ?? '');
  }

  #merge(patch: unknown, needsExisting: boolean): Change {
    // Such a patch would replace the whole record. It is a pointer or unparsed JSON.
    if (typeof patch === 'string' && this.#hasParts()) throw invalidArgument('an object as the patch', patch);
    const to = this.#prepare(new DocumentJson(patch));
    return to.wrote(to.calls.document_merge(to.handle, this.#address.kind, needsExisting));
  }

  #insert(at: number, element: unknown): Change {
    const to = this.#prepare(new DocumentJson(element));
    return to.wrote(to.calls.document_insert(to.handle, this.#address.kind, at));
  }
}
