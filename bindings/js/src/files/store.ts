// The place for the bytes of files. bindings/js/src/README.md describes its formats.

export const CHUNK_BYTES = 1 << 20;

export interface StoredFile {
  readonly name: string;
  /** When it was last written, in milliseconds since 1970. */
  readonly time: number;
}

/** Calls reject with `disk_full` or `storage`. Only a write creates anything on the disk. */
export interface FileStore {
  /** Returns all files, and all records by the name of their file. */
  load(): Promise<{ files: StoredFile[]; records: Map<string, string> }>;
  sizeOf(name: string): Promise<number | undefined>;
  /** Makes the chunk the end of the file. `offset` is a multiple of CHUNK_BYTES. */
  write(name: string, offset: number, chunk: Uint8Array<ArrayBuffer>): Promise<void>;
  /** Durably replaces `to`. Returns false if there is no file `from`. */
  rename(from: string, to: string): Promise<boolean>;
  /** Returns what the file has of this range. */
  read(name: string, offset: number, size: number): Promise<Blob>;
  remove(name: string): Promise<void>;
  /** Stores the record of a file, or removes it. */
  setRecord(name: string, record: string | undefined): Promise<void>;
}

/** Returns undefined if some of the bytes are gone. */
export async function readBytes(
  store: FileStore,
  name: string,
  offset: number,
  size: number,
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const blob = await store.read(name, offset, size);
  // A browser notices only now that it has lost the file behind a Blob.
  const bytes = await blob.arrayBuffer().catch((thrown: unknown) => {
    if (!['NotFoundError', 'NotReadableError'].includes((thrown as Error).name)) throw thrown;
  });
  return bytes?.byteLength === size ? new Uint8Array(bytes) : undefined;
}

/** Joins pieces of any size into the chunks of one file. After a failure, it is of no use. */
export class ChunkWriter {
  readonly #store: FileStore;
  readonly #name: string;
  /** It grows up to CHUNK_BYTES, so that a small file costs little. */
  #chunk = new Uint8Array();
  #offset: number;
  #filled = 0;

  /** Goes on behind the whole chunks of a file of this size. */
  constructor(store: FileStore, name: string, size = 0) {
    this.#store = store;
    this.#name = name;
    this.#offset = size - (size % CHUNK_BYTES);
  }

  get size(): number {
    return this.#offset + this.#filled;
  }

  async add(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + CHUNK_BYTES - this.#filled);
      this.#makeRoom(this.#filled + piece.length);
      this.#chunk.set(piece, this.#filled);
      at += piece.length;
      if ((this.#filled += piece.length) === CHUNK_BYTES) await this.finish();
    }
  }

  /** Writes the last chunk, which may be empty. */
  async finish(): Promise<void> {
    await this.#store.write(this.#name, this.#offset, this.#chunk.subarray(0, this.#filled));
    [this.#offset, this.#filled] = [this.size, 0];
  }

  #makeRoom(size: number): void {
    const former = this.#chunk;
    if (size <= former.length) return;
    this.#chunk = new Uint8Array(Math.min(Math.max(size, 2 * former.length), CHUNK_BYTES));
    this.#chunk.set(former);
  }
}
