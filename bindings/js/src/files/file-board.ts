// This tab's copy of what the keeper knows about files.
import { SynclineError } from '../core/errors.js';
import { Listeners } from '../link/listeners.js';
import { isAlike } from '../link/status.js';
import type { FileNews, FileUpdate } from './types.js';

/** Throws the obstacle of a file whose transfer can't go on. */
export function checkTransfer({ code, status: { state, obstacle, message } }: FileNews): void {
  if (state === 'refused' || obstacle === 'older_hub') throw new SynclineError(code, String(message));
}

export class FileBoard {
  /** They also hear of the end of a keyspace or the database. */
  readonly listeners = new Listeners();
  #files = new Map<string, FileNews>();
  readonly #unsent = new Map<string, FileNews>();

  /** The files that wait for a hub, by name. */
  get unsent(): ReadonlyMap<string, FileNews> {
    return this.#unsent;
  }

  get(name: string): FileNews | undefined {
    return this.#files.get(name);
  }

  /** Returns the downloads that an earlier keeper had begun, and that this one doesn't know. */
  apply({ isWhole, news }: FileUpdate): FileNews[] {
    const former = this.#files;
    if (isWhole) {
      this.#files = new Map();
      this.#unsent.clear();
    }
    for (const each of news) {
      const known = former.get(each.name)?.status;
      this.#files.set(each.name, {
        ...each,
        status: known && isAlike(known, each.status) ? known : Object.freeze(each.status),
      });
      if (each.isUnsent) this.#unsent.set(each.name, each);
      else this.#unsent.delete(each.name);
    }
    this.listeners.tell();
    const isForgotten = ({ name, status }: FileNews) =>
      !status.readable && status.state !== 'elsewhere' && !this.#files.has(name);
    const forgotten = isWhole ? [...former.values()].filter(isForgotten) : [];
    for (const each of forgotten) this.#files.set(each.name, each);
    return forgotten;
  }
}
