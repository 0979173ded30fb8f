import type { Core } from '../core/core.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import { errorOf, NO_HUB } from '../link/problem.js';
import { until, untilAborted } from '../link/until.js';
import { checkedWait, type WaitOptions } from '../linked/waits.js';
import { checkTransfer, type FileBoard } from './file-board.js';
import { describe, type Described } from './references.js';
import { type FileStore, readBytes } from './store.js';
import type { FileCommand, FileState, FileStatus } from './types.js';

/** What files need from their database. */
export interface FileContext {
  readonly core: Core;
  readonly store: FileStore;
  readonly board: FileBoard;
  readonly hasHub: boolean;
  /** Resolves when the keeper has carried the command out, and the board shows its effect. */
  run(command: FileCommand): Promise<void>;
  /** Throws if the keyspace or the database has ended. */
  checkOpen(): void;
}

/** The status of a file that the keeper doesn't know. */
export const ELSEWHERE = {
  state: 'elsewhere',
  obstacle: null,
  message: null,
  bytesDone: 0,
  copies: 0,
  readable: false,
  pinned: false,
} as const;

/** A handle on one file of a keyspace. Its waits have no limit unless `timeout` is given. */
export class Attachment {
  static {
    keepRaw(this);
  }

  readonly reference: string;
  readonly #context: FileContext;
  readonly #keyspace: string;
  readonly #file: Described;
  readonly #elsewhere: FileStatus;

  /** @internal */
  constructor(context: FileContext, keyspace: string, reference: string) {
    context.checkOpen();
    this.reference = reference;
    this.#context = context;
    this.#keyspace = keyspace;
    this.#file = describe(context.core, keyspace, reference);
    this.#elsewhere = Object.freeze({ ...ELSEWHERE, size: this.size });
  }

  get size(): number {
    return this.#file.size;
  }

  /** The media type that the file's writer claims. */
  get type(): string {
    return this.#file.type;
  }

  state(): FileState {
    return this.status().state;
  }

  /** Returns the state with its obstacle and the progress. It is frozen, and the same object until it changes. */
  status(): FileStatus {
    return this.#context.board.get(this.#file.name)?.status ?? this.#elsewhere;
  }

  /** Calls `notify` after status() has changed. Returns a function that stops the calls. */
  watch(notify: (status: FileStatus) => void): () => void {
    let last = this.status();
    return this.#context.board.watch(this.#file.name, () => {
      if (last !== this.status()) notify((last = this.status()));
    });
  }

  /**
   * Resolves when the bytes are on this device, with the right hash. Waits while the device is offline or the file
   * is `missing`. Rejects with the obstacle of a refused download, with `aborted` after evict(), and with `no_peer`
   * without a hub. The download goes on after a timeout. Also tries a refused upload again.
   */
  async fetch(options: WaitOptions = {}): Promise<void> {
    const context = this.#context;
    if (!context.hasHub && !this.status().readable) throw errorOf(NO_HUB);
    let request: 'open' | 'taken' | { thrown: unknown } = 'open';
    // A stalled keeper takes no request, so the timeout and the signal must cover that, too.
    const watch = (check: () => void) => {
      void this.#run('fetch')
        .then(
          () => (request = 'taken'),
          (thrown: unknown) => (request = { thrown }),
        )
        .then(check);
      const stops = [context.board.watch(this.#file.name, check), context.board.endings.add(check)];
      return () => stops.forEach((stop) => stop());
    };
    const isMet = () => {
      if (request === 'open') return false;
      if (request !== 'taken') throw request.thrown;
      context.checkOpen();
      const news = context.board.get(this.#file.name);
      if (!news || news.status.state === 'elsewhere')
        throw new SynclineError('aborted', 'the file was evicted: fetch it again');
      if (!news.status.readable) checkTransfer(news);
      return news.status.readable;
    };
    const late = (ms: number) => `the file didn't arrive within ${ms} ms: its state is \`${this.state()}\``;
    await until({ isMet, late, watch }, options);
  }

  /**
   * Returns `size` bytes from `offset` on, or fewer where the file ends. Rejects with `no_peer` if the bytes aren't
   * on this device, and with `damaged` or `storage`.
   */
  async read(offset = 0, size = this.size): Promise<Uint8Array> {
    for (const each of [offset, size])
      if (!Number.isInteger(each) || each < 0) throw invalidArgument('an integer of 0 or more', each);
    const length = Math.max(0, Math.min(size, this.size - offset));
    return this.#use(() =>
      readBytes(this.#context.store, this.#file.name, Math.min(offset, this.size), length),
    );
  }

  /**
   * Fetches the file if needed, and returns it. Only common images, sound, video and plain text keep their type. All
   * else is `application/octet-stream`, because another user's HTML or SVG would run its scripts in your origin.
   */
  async blob(options: WaitOptions = {}): Promise<Blob> {
    checkedWait(options);
    if (!this.status().readable) await this.fetch(options);
    const { name, size, safeType } = this.#file;
    const read = async () => {
      const blob = await this.#context.store.read(name, 0, size);
      return blob.size === size ? blob.slice(0, size, safeType) : undefined;
    };
    return untilAborted(options.signal, () => this.#use(read));
  }

  /** Returns a new `blob:` URL of blob(), for an `<img>` or a link. Free it with URL.revokeObjectURL(). */
  async url(options: WaitOptions = {}): Promise<string> {
    return URL.createObjectURL(await this.blob(options));
  }

  /** Begins the download, and keeps the file beside the cache, also after a restart. `false` ends that. */
  pin(pinned = true): Promise<void> {
    return this.#run(pinned ? 'pin' : 'unpin');
  }

  /**
   * Deletes the bytes on this device, and ends a pin and a download. Rejects with `no_peer` until two hubs, or the
   * only one, have stored the file. An erased file can always go, and so can a refused one without a
   * reference.
   */
  evict(): Promise<void> {
    return this.#run('evict');
  }

  async #use<T>(read: () => Promise<T | undefined>): Promise<T> {
    this.#context.checkOpen();
    if (!this.status().readable)
      throw new SynclineError('no_peer', "the file's bytes aren't on this device: call fetch() first");
    // The second attempt finds a file that attach() has replaced during the first.
    const found = (await read()) ?? (await read());
    const told = this.#run(found ? 'use' : 'check').catch(() => undefined);
    if (found) return found;
    await told;
    throw new SynclineError('damaged', "this device has lost the file's bytes: call fetch() again");
  }

  async #run(kind: FileCommand['kind']): Promise<void> {
    await Promise.resolve(); // The caller may be inside update().
    this.#context.checkOpen();
    await this.#context.run({ kind, keyspace: this.#keyspace, reference: this.reference });
  }
}
