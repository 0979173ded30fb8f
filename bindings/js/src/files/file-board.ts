// This tab's copy of what the keeper knows about files. News costs nothing for the files that it doesn't name.
import { SynclineError } from '../core/errors.js';
import { Listeners } from '../link/listeners.js';
import { isAlike } from '../link/status.js';
import type { FileNews, FileUpdate } from './types.js';

/** A file that waits for a hub. */
export interface Upload {
  readonly name: string;
  readonly keyspace: string;
  /** A file that begins to wait later has a higher number. */
  readonly number: number;
}

const isStuck = ({ status }: FileNews) => status.state === 'refused' || status.obstacle === 'older_hub';

/** Throws the obstacle of a file whose transfer can't go on. */
export function checkTransfer(news: FileNews): void {
  if (isStuck(news)) throw new SynclineError(news.code, String(news.status.message));
}

export class FileBoard {
  /** They hear of the end of a keyspace or the database. */
  readonly endings = new Listeners();
  #files = new Map<string, FileNews>();
  readonly #watchers = new Map<string, Listeners>();
  readonly #unsent = new Map<string, Upload>();
  readonly #uploadWatchers = new Set<(upload: Upload) => void>();
  #uploads = 0;

  /** The files that wait for a hub, by name, and in the order of their numbers. */
  get unsent(): ReadonlyMap<string, Upload> {
    return this.#unsent;
  }

  get(name: string): FileNews | undefined {
    return this.#files.get(name);
  }

  /** Calls `notify` soon after there was news about this file. Returns a function that stops the calls. */
  watch(name: string, notify: () => void): () => void {
    const listeners = this.#watchers.get(name) ?? new Listeners();
    this.#watchers.set(name, listeners);
    const stop = listeners.add(notify);
    return () => {
      stop();
      if (this.#watchers.get(name)?.size === 0) this.#watchers.delete(name);
    };
  }

  /**
   * Calls `notify` inside apply() for each upload that has ended, or that can't go on. Returns a function that stops
   * the calls.
   */
  watchUploads(notify: (upload: Upload) => void): () => void {
    this.#uploadWatchers.add(notify);
    return () => void this.#uploadWatchers.delete(notify);
  }

  /** Returns the downloads that an earlier keeper had begun, and that this one doesn't know. */
  apply({ isWhole, news }: FileUpdate): FileNews[] {
    const former = this.#files;
    if (isWhole) this.#files = new Map();
    for (const each of news) {
      const known = former.get(each.name)?.status;
      this.#files.set(each.name, {
        ...each,
        status: known && isAlike(known, each.status) ? known : Object.freeze(each.status),
      });
    }
    const unknown = isWhole ? [...former.values()].filter(({ name }) => !this.#files.has(name)) : [];
    const forgotten = unknown.filter(({ status }) => !status.readable && status.state !== 'elsewhere');
    for (const { name } of [...news, ...unknown]) {
      this.#watchers.get(name)?.tell();
      this.#followUpload(name);
    }
    for (const each of forgotten) this.#files.set(each.name, each);
    return forgotten;
  }

  #followUpload(name: string): void {
    const [news, upload] = [this.#files.get(name), this.#unsent.get(name)];
    if (!news?.isUnsent) this.#unsent.delete(name);
    else if (!upload) this.#unsent.set(name, { name, keyspace: news.keyspace, number: ++this.#uploads });
    if (upload && (!news?.isUnsent || isStuck(news)))
      for (const notify of this.#uploadWatchers) notify(upload);
  }
}
