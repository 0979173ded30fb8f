// Carries the awareness of Yjs in the member `yjs` of a keyspace's presence.
import { Awareness } from 'y-protocols/awareness';
import type * as Y from 'yjs';
import { invalidArgument } from '../core/errors.js';
import type { Presence, Visitor } from '../linked/index.js';
import { isObject } from './parts.js';

/** The awareness of one Y.Doc. */
export class Carets {
  readonly awareness: Awareness;
  readonly #presence: Presence;
  readonly #key: string;
  readonly #report: (error: unknown) => void;
  readonly #stopWatching: () => void;
  /** The visitor behind each client that the awareness shows. */
  #shown = new Map<number, Visitor>();
  #hasReported = false;

  constructor(doc: Y.Doc, presence: Presence, key: string, report: (error: unknown) => void) {
    this.awareness = new Awareness(doc);
    this.#presence = presence;
    this.#key = key;
    this.#report = report;
    this.awareness.on('change', this.#handleChange);
    this.#stopWatching = presence.watch(() => this.#showOthers());
    this.#showOthers();
  }

  /** Takes this tab's caret away, and leaves the awareness alone from now on. */
  stop(): void {
    this.awareness.off('change', this.#handleChange);
    this.#stopWatching();
    this.#hideSelf();
  }

  readonly #handleChange = (_: unknown, origin: unknown): void => {
    if (origin !== 'local') return;
    const state = this.awareness.getLocalState();
    try {
      if (state) this.#set({ key: this.#key, client: this.awareness.clientID, state });
      else this.#hideSelf();
      this.#hasReported = false;
    } catch (thrown) {
      this.#hideSelf();
      if (!this.#hasReported) this.#report(thrown); // Each move of the caret would fail alike.
      this.#hasReported = true;
    }
  };

  #set(yjs: object | undefined): void {
    const { value } = this.#presence;
    if (value !== undefined && !isObject(value))
      throw invalidArgument("an object as this tab's presence, so that it can hold a caret", value);
    const next = { ...value, yjs };
    if (yjs || Object.keys(next).length > 1) this.#presence.set(next);
    else this.#presence.clear();
  }

  // Another editor of this tab may have taken the member meanwhile.
  #hideSelf(): void {
    if (memberOf(this.#presence.value).client === this.awareness.clientID) this.#set(undefined);
  }

  #showOthers(): void {
    const { states, meta, clientID } = this.awareness;
    const [before, shown] = [this.#shown, new Map<number, Visitor>()];
    const change = { added: [] as number[], updated: [] as number[], removed: [] as number[] };
    for (const visitor of this.#presence.others) {
      const { key, client, state } = memberOf(visitor.value);
      if (key !== this.#key || typeof client !== 'number' || !isObject(state)) continue;
      if (client === clientID || shown.has(client)) continue;
      shown.set(client, visitor);
      if (before.get(client) === visitor) continue;
      change[before.has(client) ? 'updated' : 'added'].push(client);
      states.set(client, { ...structuredClone(state), provenName: visitor.name }); // Editors write into states.
      meta.set(client, { clock: 0, lastUpdated: Infinity }); // Presence ends a state, and not the timer of Yjs.
    }
    change.removed = [...before.keys()].filter((client) => !shown.has(client));
    for (const client of change.removed) {
      states.delete(client);
      meta.delete(client);
    }
    this.#shown = shown;
    if (Object.values(change).every((clients) => clients.length === 0)) return;
    for (const event of ['change', 'update']) this.awareness.emit(event, [change, this]);
  }
}

function memberOf(presence: unknown): Readonly<Record<string, unknown>> {
  return isObject(presence) && isObject(presence.yjs) ? presence.yjs : {};
}
