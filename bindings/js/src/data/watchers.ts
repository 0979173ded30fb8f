import { reportUncaught } from '../core/errors.js';
import { PrefixTable } from './prefix-table.js';
import type { Batch, KeyEvent } from './types.js';

export interface Watcher {
  readonly prefix: string;
  readonly isExact: boolean;
  readonly needsDetails: boolean;
  readonly notify: (batch: Batch) => void;
  /** The number of the newest batch that the watcher must not get, because it has read its effect. */
  seen: number;
}

/** The watchers of one keyspace. */
export class Watchers {
  // Their ranks, in the order in which they began.
  readonly #all = new Map<Watcher, number>();
  readonly #byPrefix = new PrefixTable<Set<Watcher>>();
  #lastRank = 0;

  add(watcher: Watcher): void {
    this.#all.set(watcher, ++this.#lastRank);
    this.#byPrefix.set(
      watcher.prefix,
      (this.#byPrefix.get(watcher.prefix) ?? new Set<Watcher>()).add(watcher),
    );
  }

  /** Returns false if the watcher was removed before. */
  remove(watcher: Watcher): boolean {
    const peers = this.#byPrefix.get(watcher.prefix);
    if (peers?.delete(watcher) && peers.size === 0) this.#byPrefix.delete(watcher.prefix);
    return this.#all.delete(watcher);
  }

  all(): Watcher[] {
    return [...this.#all.keys()];
  }

  /** Calls each watcher with its part of the batch. If one throws, the others still run. */
  tell(batch: Batch, number: number): void {
    if (this.#all.size === 0) return;
    if (batch.reset) {
      for (const watcher of this.all()) this.#call(watcher, batch, number);
      return;
    }
    if (batch.events.length === 1) {
      for (const watcher of this.#inOrder(this.#watchersOf(batch.events[0]?.key ?? ''))) {
        this.#call(watcher, batch, number);
      }
      return;
    }
    const heard = new Map<Watcher, KeyEvent[]>();
    for (const event of batch.events) {
      for (const watcher of this.#watchersOf(event.key)) {
        const events = heard.get(watcher);
        if (events) events.push(event);
        else heard.set(watcher, [event]);
      }
    }
    for (const watcher of this.#inOrder([...heard.keys()])) {
      this.#call(watcher, { ...batch, events: heard.get(watcher) ?? [] }, number);
    }
  }

  #watchersOf(key: string): Watcher[] {
    const found: Watcher[] = [];
    this.#byPrefix.forEachOf(key, (watchers) => {
      for (const watcher of watchers) if (!watcher.isExact || watcher.prefix === key) found.push(watcher);
    });
    return found;
  }

  #inOrder(watchers: Watcher[]): Watcher[] {
    if (watchers.length < 2) return watchers;
    return watchers.sort((a, b) => (this.#all.get(a) ?? 0) - (this.#all.get(b) ?? 0));
  }

  #call(watcher: Watcher, batch: Batch, number: number): void {
    if (number <= watcher.seen || !this.#all.has(watcher)) return;
    try {
      watcher.notify(batch);
    } catch (thrown) {
      reportUncaught(thrown);
    }
  }
}
