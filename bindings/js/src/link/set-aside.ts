// The list of work that startOver() and drop() have set aside.
import type { SetAsideItem } from '../core/delivery.js';
import { parseJson } from '../core/json.js';

export interface SetAside {
  /** Returns the items, oldest first. The list is frozen, and the same object until it changes. */
  list(): readonly SetAsideItem[];
  /** Removes an item from the disk. Rejects with `invalid_argument` if there is none with this id. */
  dismiss(id: number): Promise<void>;
  /** Calls `notify` after any tab has changed the list. Returns a function that stops the calls. */
  watch(notify: (items: readonly SetAsideItem[]) => void): () => void;
}

/** This tab's copy of the keeper's list. */
export class SetAsideCopy {
  readonly #watchers = new Set<{ notify: (items: readonly SetAsideItem[]) => void }>();
  #json = '[]';
  #items: readonly SetAsideItem[] | undefined;

  list(): readonly SetAsideItem[] {
    return (this.#items ??= parseJson(this.#json) as readonly SetAsideItem[]);
  }

  watch(notify: (items: readonly SetAsideItem[]) => void): () => void {
    const watcher = { notify };
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  replace(json: string): void {
    if (json === this.#json) return;
    [this.#json, this.#items] = [json, undefined];
    for (const watcher of this.#watchers)
      queueMicrotask(() => {
        if (this.#watchers.has(watcher)) watcher.notify(this.list());
      });
  }
}
