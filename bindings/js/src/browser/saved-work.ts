import type { Keeper } from '../core/replication.js';

/**
 * Notes which changes a keeper has read from its journal. The keeper may make others by itself, as when it moves work
 * to a new actor. If such a change reached the hub unsaved, the next keeper would make it again, and it could count twice.
 */
export class SavedWork {
  readonly #keeper: Keeper;
  /** For each keyspace: the last counter of each actor. */
  readonly #counters = new Map<string, Map<string, number>>();

  /** Call it before the keeper has a name or a link. */
  constructor(keeper: Keeper) {
    this.#keeper = keeper;
    for (const name of keeper.keyspaces())
      this.#counters.set(
        name,
        new Map(keeper.lastDots(name).map(({ actor, counter }) => [actor.join(), counter])),
      );
  }

  /** Returns whether the journal had all changes of the keyspace that wait for the hub now. */
  covers(keyspace: string): boolean {
    const saved = this.#counters.get(keyspace);
    return this.#keeper
      .lastDots(keyspace)
      .every(
        (dot) =>
          dot.counter <= (saved?.get(dot.actor.join()) ?? 0) ||
          this.#keeper.fateOf(keyspace, dot) !== 'waiting',
      );
  }
}
