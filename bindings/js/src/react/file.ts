import { useMemo, useSyncExternalStore } from 'react';
import { type Attachment, ELSEWHERE } from '../files/attachment.js';
import type { FileStatus } from '../files/types.js';
import { messageOf } from '../link/problem.js';
import { isAlike } from '../link/status.js';
import type { LinkedKeyspace } from '../linked/index.js';

export interface ShownFile extends FileStatus {
  /** A `blob:` URL, once the bytes are on this device. It is valid while the component shows this reference. */
  readonly url: string | undefined;
}

const NO_FILE: ShownFile = Object.freeze({ ...ELSEWHERE, state: 'missing', size: 0, url: undefined });

/** Fetches the file only when React subscribes, so a render that React throws away starts no download. */
class FileView {
  readonly #file: Attachment | undefined;
  #url: string | undefined;
  #failure: string | null = null;
  #last = NO_FILE;

  constructor(find: () => Attachment | undefined) {
    try {
      this.#file = find();
    } catch (thrown) {
      this.#failure = messageOf(thrown); // Another user may have written any string.
    }
  }

  readonly watch = (notify: () => void): (() => void) => {
    const file = this.#file;
    if (!file) return () => undefined;
    const shown = new AbortController();
    const load = async () => {
      try {
        const blob = await file.blob(shown);
        if (shown.signal.aborted) return;
        this.#url ??= URL.createObjectURL(blob);
        this.#failure = null;
      } catch (thrown) {
        if (!shown.signal.aborted) this.#failure = messageOf(thrown);
      }
      notify();
    };
    const stop = file.watch(({ state, readable }) => {
      // A refused download may succeed later, and bytes that this device has lost can come again.
      if (this.#url === undefined && (readable || state === 'elsewhere')) void load();
      notify();
    });
    void load();
    return () => {
      shown.abort();
      stop();
      if (this.#url !== undefined) URL.revokeObjectURL(this.#url);
      this.#url = undefined;
    };
  };

  readonly read = (): ShownFile => {
    const status = this.#file?.status() ?? NO_FILE;
    const next = { ...status, message: status.message ?? this.#failure, url: this.#url };
    return isAlike(this.#last, next) ? this.#last : (this.#last = Object.freeze(next));
  };
}

/** Fetches a file, and returns its status with a URL. Without a well-formed reference, the state is `missing`. */
export function useFile<Schema>(
  keyspace: LinkedKeyspace<Schema>,
  reference: string | null | undefined,
): ShownFile {
  const { watch, read } = useMemo(
    () => new FileView(() => (reference ? keyspace.file(reference) : undefined)),
    [keyspace, reference],
  );
  return useSyncExternalStore(watch, read, read);
}
