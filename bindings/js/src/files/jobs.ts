// Does the jobs of sync/attachments/file_job.h in a store.
import type { Core } from '../core/core.js';
import { SynclineError } from '../core/errors.js';
import { referenceOf } from './references.js';
import { CHUNK_BYTES, ChunkWriter, type FileStore, readBytes } from './store.js';

// In the order of the enum in C++.
const KINDS = ['open', 'append', 'finish', 'discard', 'adopt', 'read', 'check', 'remove'] as const;
// The exchange downloads 8 files at once. It doesn't say when it interrupts one.
const WRITERS_MAX = 16;

export interface Job {
  readonly number: number;
  readonly kind: 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7;
  readonly name: string;
  /** It has the default type. */
  readonly reference: string;
  readonly size: number;
  readonly partial: string;
  readonly offset: number;
  readonly length: number;
  readonly bytes: Uint8Array;
}

export interface Outcome {
  readonly isAbsent?: boolean;
  readonly length?: number;
  readonly bytes?: Uint8Array | undefined;
}

const gone = () =>
  new SynclineError('storage', "the file's bytes were removed before it was complete: try again");

export class Jobs {
  readonly #core: Core;
  readonly #store: FileStore;
  /** By the name of their partial file. The one that was used last comes last. */
  readonly #writers = new Map<string, ChunkWriter>();

  constructor(core: Core, store: FileStore) {
    this.#core = core;
    this.#store = store;
  }

  /** Rejects like the store, and with `damaged` for a wrong hash. */
  async run(job: Job): Promise<Outcome> {
    const [store, { name }, partial] = [this.#store, job, `${job.name}.${job.partial}`];
    const writer = this.#writers.get(partial);
    this.#writers.delete(partial);
    switch (KINDS[job.kind]) {
      case 'open':
        return this.#keep(partial, writer ?? new ChunkWriter(store, partial, await store.sizeOf(partial)));
      case 'append':
        if (writer?.size !== job.offset) throw gone();
        await writer.add(job.bytes);
        return this.#keep(partial, writer);
      case 'finish':
        await writer?.finish();
        await this.#verify(partial, job);
        return this.#adopt(partial, job);
      case 'adopt':
        return this.#adopt(job.partial, job);
      case 'read': {
        const bytes = await readBytes(store, name, job.offset, job.length);
        return { bytes, isAbsent: !bytes };
      }
      case 'check':
        if ((await store.sizeOf(name)) === undefined) return { isAbsent: true };
        await this.#verify(name, job);
        break;
      case 'discard':
        await store.remove(partial);
        break;
      case 'remove':
        await store.remove(name);
    }
    return {};
  }

  #keep(partial: string, writer: ChunkWriter): Outcome {
    const [oldest = partial] = this.#writers.keys();
    if (this.#writers.set(partial, writer).size > WRITERS_MAX) this.#writers.delete(oldest);
    return { length: writer.size };
  }

  // A tab repeats its command on a new line, so the draft may be the file already.
  async #adopt(draft: string, { name, size }: Job): Promise<Outcome> {
    if (!(await this.#store.rename(draft, name)) && (await this.#store.sizeOf(name)) !== size) throw gone();
    return {};
  }

  async #verify(name: string, { reference, size }: Job): Promise<void> {
    const found = await referenceOf(this.#core, '', async (add) => {
      for (let at = 0; at < size; at += CHUNK_BYTES) {
        const bytes = await readBytes(this.#store, name, at, Math.min(CHUNK_BYTES, size - at));
        if (!bytes) return;
        add(bytes);
      }
    });
    if (found !== reference) throw new SynclineError('damaged', "the file's bytes don't match its hash");
  }
}
