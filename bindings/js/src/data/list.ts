import { invalidArgument } from '../core/errors.js';
import type { Value } from '../core/items.js';
import type { Scope } from './binding.js';
import { Address, atEnd, position, positionMax } from './calls.js';
import { Doc } from './doc.js';
import { noElements, readObject } from './objects.js';
import { type Change, type Frozen, typeNumbers, type Written } from './types.js';

const listTypes = typeNumbers('list');

export interface ListItem<T> {
  /** It is equal on all replicas, and stays when the element moves or changes. */
  readonly id: string;
  readonly value: Frozen<T>;
}

/**
 * Elements in an order that people choose. Concurrent insertions all stay, and an element that two replicas move
 * is there once. An element is a scalar, or else a document.
 */
export class List<T = unknown> {
  readonly #scope: Scope;
  readonly #key: string;

  /** @internal */
  constructor(scope: Scope, key: string) {
    this.#scope = scope;
    this.#key = key;
  }

  get length(): number {
    const from = this.#scope.toRead();
    from.core.input().text(this.#key);
    return from.answer(from.calls.list_length(from.handle)).number();
  }

  /** Returns the elements. It is the same array until it changes. */
  values(): readonly Frozen<T>[] {
    return (readObject(this.#scope, this.#key, listTypes) as Frozen<T>[] | undefined) ?? noElements;
  }

  /** Like values(), but with the ids of the elements. */
  items(): readonly ListItem<T>[] {
    return this.#scope
      .toRead()
      .cached(this.#key, 'items', () => this.#slice(0, positionMax)) as ListItem<T>[];
  }

  /** Returns the document that is the element at a position, or with an id. It follows the element's moves. */
  doc(element: number | { readonly id: string }): Doc<T> {
    const id = (typeof element === 'number' ? this.#slice(position(element), 1)[0] : element)?.id;
    if (typeof id !== 'string') throw invalidArgument(`an element of the list "${this.#key}"`, element);
    return new Doc(this.#scope, new Address(this.#key, '', id));
  }

  insert(at: number, element: Written<T>): Change {
    return this.#insert(position(at), element);
  }

  push(element: Written<T>): Change {
    return this.#insert(atEnd, element);
  }

  /** Replaces a scalar by a scalar, or puts a new value into a document. Throws `wrong_type` otherwise. */
  set(at: number, element: Written<T>): Change {
    if (!isScalar(element)) return this.doc(at).put(element);
    const to = this.#scope.toWrite();
    to.core.input().text(this.#key).value(element);
    return to.wrote(to.calls.list_replace(to.handle, position(at)));
  }

  /** Moves an element, so that its position is `to` afterwards. */
  move(from: number, to: number): Change {
    const binding = this.#scope.toWrite();
    binding.core.input().text(this.#key);
    return binding.wrote(binding.calls.list_reorder(binding.handle, position(from), position(to)));
  }

  erase(at: number, count = 1): Change {
    const to = this.#scope.toWrite();
    to.core.input().text(this.#key);
    return to.wrote(to.calls.list_delete(to.handle, position(at), position(count)));
  }

  #slice(first: number, count: number): readonly ListItem<T>[] {
    const from = this.#scope.toRead();
    from.core.input().text(this.#key);
    return from.answer(from.calls.list_slice(from.handle, first, count)).read() as ListItem<T>[];
  }

  #insert(at: number, element: Written<T>): Change {
    const to = this.#scope.toWrite();
    const add = (value: Value, isDocument: boolean) => {
      to.core.input().text(this.#key).value(value);
      return to.wrote(to.calls.list_add(to.handle, at, isDocument));
    };
    if (isScalar(element)) return add(element, false);
    return to.update(() => {
      add(null, true);
      this.doc(at === atEnd ? this.length - 1 : at).put(element);
    });
  }
}

// The encoder refuses undefined, functions and symbols.
function isScalar(element: unknown): element is Value {
  return typeof element !== 'object' || element === null || element instanceof Uint8Array;
}
