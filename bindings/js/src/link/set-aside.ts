// The list of work that startOver() and drop() have set aside.
import type { SetAsideItem } from '../core/delivery.js';
import type { Attachment } from '../files/attachment.js';

export interface SetAside {
  /** Returns the items, oldest first. The list is frozen, and the same object until it changes. */
  list(): readonly SetAsideItem[];
  /** Removes an item from the disk. Rejects with `invalid_argument` if there is none with this id. */
  dismiss(id: number): Promise<void>;
  /** Calls `notify` after any tab has changed the list. Returns a function that stops the calls. */
  watch(notify: (items: readonly SetAsideItem[]) => void): () => void;
  /** Returns one of an item's `files`. Its bytes stay on this device until the item is dismissed. */
  file(item: SetAsideItem, reference: string): Attachment;
}
