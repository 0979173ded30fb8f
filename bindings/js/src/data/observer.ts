import type { Core } from '../core/core.js';
import { ReadCache } from './cache.js';
import type { DataCalls } from './calls.js';
import { EventQueue, type Receiver, resetBatch } from './events.js';
import type { Batch } from './types.js';
import { type Watcher, Watchers } from './watchers.js';

// The keyspace in one instance of the module. Writes are faster until the module has to watch it.
interface Source {
  readonly core: Core;
  readonly queue: EventQueue;
  readonly id: number;
  readonly handle: number;
  readonly receiver: Receiver;
  isWatched: boolean;
}

/** Follows the changes of one keyspace, for its watchers and its cache of reads. Use it outside of updates. */
export class Observer {
  readonly #watchers = new Watchers();
  readonly #taps = new Set<(batch: Batch) => void>();
  #cache = this.#newCache();
  #source!: Source;
  #hasSource = false;
  #resets = 0;

  /** How often all data was replaced. Positions and dots from before mean nothing then. */
  get resets(): number {
    if (!this.#source.core.isUpdating) this.#source.queue.collect();
    return this.#resets;
  }

  /** Follows the keyspace that `open` opens under the given id, instead of the former one. Returns its handle. */
  attach(core: Core, open: (id: number) => number): number {
    if (this.#hasSource) this.#source.queue.remove(this.#source.id);
    const queue = EventQueue.of(core);
    const receiver: Receiver = {
      note: (batch) => this.#note(batch),
      tell: (batch, number) => {
        if (this.#source.receiver !== receiver) return;
        if (!core.failure) this.#cache.releaseUnread();
        this.#watchers.tell(batch, number);
      },
    };
    const id = queue.add(receiver);
    this.#source = { core, queue, id, handle: open(id), receiver, isWatched: false };
    this.#hasSource = true;
    this.#cache.forgetFollowed();
    return this.#source.handle;
  }

  /** Tells the watchers and the cache that attach() has replaced all data. */
  reset(): void {
    this.sumUp();
    for (const watcher of this.#watchers.all()) this.#wantDetails(watcher, true);
    this.#source.queue.deliver();
  }

  /** Gives the watchers one reset instead of the batches that wait for them. */
  sumUp(): void {
    const { queue, receiver } = this.#source;
    for (const watcher of this.#watchers.all()) watcher.seen = this.newest();
    queue.push(receiver, resetBatch);
  }

  end(): void {
    for (const watcher of this.#watchers.all()) this.#watchers.remove(watcher);
    this.#source.queue.remove(this.#source.id);
    this.#cache = this.#newCache();
  }

  /** Returns the cache, which then knows of all changes. */
  cache(): ReadCache {
    this.newest();
    return this.#cache;
  }

  /** Returns the number of the newest batch. Reads see its effect, even if watchers haven't got it yet. */
  newest(): number {
    const source = this.#source;
    if (!source.isWatched) {
      source.core.calls<DataCalls>().keyspace_watch(source.handle);
      source.isWatched = true;
    }
    return source.queue.collect();
  }

  /** Returns a function that ends the watch. */
  watch(watcher: Watcher): () => void {
    this.#wantDetails(watcher, true);
    this.#watchers.add(watcher);
    return () => {
      if (this.#watchers.remove(watcher) && !this.#source.core.failure) this.#wantDetails(watcher, false);
    };
  }

  /**
   * Gives `note` each batch before any watcher gets it, at the latest in newest(). `note` must not call the module.
   * Returns a function that ends this.
   */
  tap(note: (batch: Batch) => void): () => void {
    this.newest();
    this.#taps.add(note);
    return () => void this.#taps.delete(note);
  }

  #newCache(): ReadCache {
    return new ReadCache((prefix, isWanted) => this.#wantDetails({ prefix, needsDetails: true }, isWanted));
  }

  #wantDetails({ prefix, needsDetails }: Pick<Watcher, 'prefix' | 'needsDetails'>, isWanted: boolean): void {
    const { core, handle } = this.#source;
    core.input().name(prefix); // Also checks the prefix.
    if (needsDetails) core.calls<DataCalls>().keyspace_want_details(handle, isWanted);
  }

  #note(batch: Batch): void {
    for (const note of this.#taps) note(batch);
    if (batch.reset) {
      ++this.#resets;
      this.#cache.noteChangeOfAll();
    }
    for (const event of batch.events) this.#cache.noteChange(event);
  }
}
