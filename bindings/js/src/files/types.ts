// What the keeper and the tabs say about files; see sync/attachment.h and module/files.cc.
import type { ErrorCode } from '../core/errors.js';
import type { FileStatus as FileRecord } from '../core/records.js';

export type { FileObstacle, FileState } from '../core/records.js';

export interface FileStatus extends Omit<FileRecord, 'keyspace' | 'reference' | 'bytes_done'> {
  /** How far the upload or the download is, up to `size`. */
  readonly bytesDone: number;
}

/** The bytes of a new file. */
export type FileSource = Blob | Uint8Array | ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>;

export interface FileNews {
  /** The file's name in the store. */
  readonly name: string;
  readonly keyspace: string;
  readonly reference: string;
  /** Whether it waits for a hub. A file that was set aside doesn't. */
  readonly isUnsent: boolean;
  /** Whether it was given up with its keyspace. */
  readonly isSetAside?: boolean;
  /** The error of a call that meets the obstacle. */
  readonly code: ErrorCode;
  readonly status: FileStatus;
}

export interface FileUpdate {
  /** The news covers all files that the keeper knows. */
  readonly isWhole: boolean;
  readonly news: readonly FileNews[];
}

/** One tab's place in the keeper's news about files. */
export interface FileReader {
  /** Returns what has changed since the last call, if anything has. The first update is whole. */
  take(): FileUpdate | undefined;
  close(): void;
}

/** A call that only the keeper can carry out. Repeating it does no harm. */
export interface FileCommand {
  /** `ask-hub` names no file. It makes each file unsent that the hub has lost, and waits for those answers. */
  readonly kind: 'attach' | 'fetch' | 'pin' | 'unpin' | 'evict' | 'use' | 'check' | 'found' | 'ask-hub';
  readonly keyspace: string;
  readonly reference: string;
  /** For `attach`: the name under which the caller has stored the bytes. */
  readonly draft?: string;
}
