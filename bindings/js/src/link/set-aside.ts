// The list of work that was set aside.
import type { RestoreOptions, SetAsideItem } from '../core/delivery.js';
import type { Attachment } from '../files/attachment.js';

export interface SetAside {
  /** Returns the items, oldest first. The list is frozen, and the same object until it changes. */
  list(): readonly SetAsideItem[];
  /**
   * Repeats the changes of an item as if they had arrived late, so newer edits win, and removes the item. Rejects with
   * `denied` if that is forbidden, `no_peer` until the keyspace has loaded, `aborted` if the item is uncertain, and
   * `unsupported` if it isn't restorable.
   */
  restore(id: number, options?: RestoreOptions): Promise<void>;
  /** Removes an item from the disk. Rejects with `invalid_argument` if there is none with this id. */
  dismiss(id: number): Promise<void>;
  /** Calls `notify` after any tab has changed the list. Returns a function that stops the calls. */
  watch(notify: (items: readonly SetAsideItem[]) => void): () => void;
  /** Returns one of an item's `files`. Its bytes stay on this device until the item is dismissed. */
  file(item: SetAsideItem, reference: string): Attachment;
}
