import { invalidArgument } from '../core/errors.js';
import type { Value } from '../core/items.js';
import { isBytes, keepRaw } from '../core/kinds.js';
import { refuseSecond } from '../core/options.js';
import { atEnd, choice, position, positionMax } from './calls.js';
import type { Doc } from './doc.js';
import { itemsFollower } from './following.js';
import { Handles } from './handles.js';
import { noElements, type TypedPlace } from './objects.js';
import { type Change, type Frozen, type KnownType, typeNames, type Written } from './types.js';

export interface ListItem<T> {
  /** It is equal on all replicas, and stays when the element moves or changes. */
  readonly id: string;
  readonly value: Frozen<T>;
}

/**
 * Elements in an order that people choose. Concurrent insertions all stay, and an element that two replicas move
 * is there once. An element is a scalar, a document, or another object.
 */
export class List<T = unknown> {
  static {
    keepRaw(this);
  }

  readonly #place: TypedPlace;

  /** @internal */
  constructor(place: TypedPlace) {
    this.#place = place;
  }

  get length(): number {
    const from = this.#place.scope.toRead();
    this.#place.address.writeTo(from.core.input());
    return from.answer(from.calls.list_length(from.handle, this.#place.address.kind)).number();
  }

  /** Returns the elements. It is the same array until it changes. */
  values(): readonly Frozen<T>[] {
    return (this.#place.read() as Frozen<T>[] | undefined) ?? noElements;
  }

  /** Like values(), but with the ids of the elements. */
  items(): readonly ListItem<T>[] {
    return this.#place.cached('items', () => this.#slice(0, positionMax), itemsFollower) as ListItem<T>[];
  }

  /** Returns the document that is the element at a position, or with an id. It follows the element's moves. */
  doc(element: number | { readonly id: string }): Doc<T> {
    const id = (typeof element === 'number' ? this.#slice(position(element), 1)[0] : element)?.id;
    if (typeof id !== 'string')
      throw invalidArgument(`an element of the list "${this.#place.address.key}"`, element);
    return this.objects.doc(id);
  }

  /** The handles of the elements that are objects, by the ids from items(). */
  get objects(): Handles {
    return new Handles(this.#place.scope, (id) => this.#place.address.inside('list', id));
  }

  /** Inserts an empty object of any type, which `objects` then edits. */
  insertObject(at: number, type: KnownType): Change {
    return this.#add(position(at), null, type);
  }

  insert(at: number, element: Written<T>): Change {
    return this.#insert(position(at), element);
  }

  push(element: Written<T>, ...more: []): Change {
    refuseSecond('push()', more);
    return this.#insert(atEnd, element);
  }

  /** Replaces a scalar by a scalar, or puts a new value into a document. Throws `wrong_type` otherwise. */
  set(at: number, element: Written<T>): Change {
    if (!isScalar(element)) return this.doc(at).put(element);
    const to = this.#place.scope.toWrite();
    this.#place.address.writeTo(to.core.input()).value(element);
    return to.wrote(to.calls.list_replace(to.handle, this.#place.address.kind, position(at)));
  }

  /** Moves an element, so that its position is `to` afterwards. */
  move(from: number, to: number): Change {
    const binding = this.#place.scope.toWrite();
    this.#place.address.writeTo(binding.core.input());
    return binding.wrote(
      binding.calls.list_reorder(binding.handle, this.#place.address.kind, position(from), position(to)),
    );
  }

  erase(at: number, count = 1): Change {
    const to = this.#place.scope.toWrite();
    this.#place.address.writeTo(to.core.input());
    return to.wrote(to.calls.list_delete(to.handle, this.#place.address.kind, position(at), position(count)));
  }

  #slice(first: number, count: number): readonly ListItem<T>[] {
    const from = this.#place.scope.toRead();
    this.#place.address.writeTo(from.core.input());
    return from
      .answer(from.calls.list_slice(from.handle, this.#place.address.kind, first, count))
      .read() as ListItem<T>[];
  }

  #add(at: number, value: Value, type: KnownType | null): Change {
    const to = this.#place.scope.toWrite();
    this.#place.address.writeTo(to.core.input()).value(value);
    return to.wrote(
      to.calls.list_add(
        to.handle,
        this.#place.address.kind,
        at,
        type === null ? 0 : choice(typeNames, type) + 1,
      ),
    );
  }

  #insert(at: number, element: Written<T>): Change {
    if (isScalar(element)) return this.#add(at, element, null);
    return this.#place.scope.toWrite().update(() => {
      this.#add(at, null, 'document');
      this.doc(at === atEnd ? this.length - 1 : at).put(element);
    });
  }
}

// The encoder refuses undefined, functions and symbols.
function isScalar(element: unknown): element is Value {
  return typeof element !== 'object' || element === null || isBytes(element);
}
