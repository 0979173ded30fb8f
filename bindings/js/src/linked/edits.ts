// Waiting edits and rejections of one keyspace. module/edits.cc has the other side.
import type { Dot } from '../core/delivery.js';
import type { Binding } from '../data/binding.js';
import type { EditRow, Rejection, WaitingEdit } from '../data/types.js';
import { Listeners } from '../link/listeners.js';

interface EditCalls {
  edits_judged(keyspace: number): number;
  edits_waiting(keyspace: number): number;
  edits_rejected(keyspace: number): number;
  edits_revision(keyspace: number): number;
  edits_last(keyspace: number): void;
  edits_last_dot(keyspace: number): number;
}

type Listed = 'edits_waiting' | 'edits_rejected';

/** Takes an item of the module's JSON, whose `version` means nothing in JavaScript. */
export function shownEdit<Item extends { readonly rows: readonly EditRow[] }>(item: Item): Item {
  return Object.freeze(
    Object.fromEntries(Object.entries(item).filter(([name]) => name !== 'version')),
  ) as Item;
}

export class KeyspaceEdits {
  readonly isJudged: boolean;
  readonly #binding: Binding;
  readonly #listeners = new Listeners();
  readonly #lists = new Map<Listed, { revision: number; items: readonly unknown[] }>();
  /** The revision of which the listeners have heard. It is undefined before the first watch. */
  #told: number | undefined;
  #actor: Uint8Array = new Uint8Array();

  constructor(binding: Binding) {
    this.#binding = binding;
    this.isJudged = this.#calls.edits_judged(binding.handle) !== 0;
  }

  waiting(): readonly WaitingEdit[] {
    return this.#list('edits_waiting', 'waitingEdits()') as readonly WaitingEdit[];
  }

  rejections(): readonly Rejection[] {
    return this.#list('edits_rejected', 'rejections()') as readonly Rejection[];
  }

  watch(notify: () => void): () => void {
    this.#told ??= this.#calls.edits_revision(this.#binding.outsideUpdate('watchEdits()').handle);
    return this.#listeners.add(notify);
  }

  /** Returns the version of the change that was just made. */
  lastVersion(): Uint8Array {
    this.#calls.edits_last(this.#binding.handle);
    return this.#binding.core.answer().bytes();
  }

  /** Returns a dot of that change. Unlike its version, this is cheap enough for each keystroke. */
  lastDot(): Dot {
    const counter = this.#calls.edits_last_dot(this.#binding.handle);
    if (counter < 0) this.#actor = this.#binding.core.answer().bytes();
    return { actor: this.#actor, counter: Math.abs(counter) };
  }

  /** Tells the listeners if a write or a link has changed a list. */
  tend(): void {
    if (this.#told === undefined || this.#binding.ending || this.#binding.core.isUpdating) return;
    const revision = this.#calls.edits_revision(this.#binding.handle);
    if (revision !== this.#told) this.#listeners.tell();
    this.#told = revision;
  }

  /** Notes that the keyspace has a new handle, which counts its revisions anew. */
  reset(): void {
    this.#lists.clear();
    if (this.#told !== undefined) this.#told = -1;
  }

  get #calls(): EditCalls {
    return this.#binding.core.calls();
  }

  #list(call: Listed, name: string): readonly unknown[] {
    const { handle } = this.#binding.outsideUpdate(name);
    const revision = this.#calls.edits_revision(handle);
    let list = this.#lists.get(call);
    if (list?.revision !== revision) {
      const items = this.#binding.answer(this.#calls[call](handle)).read() as readonly WaitingEdit[];
      this.#lists.set(call, (list = { revision, items: Object.freeze(items.map(shownEdit)) }));
    }
    return list.items;
  }
}
