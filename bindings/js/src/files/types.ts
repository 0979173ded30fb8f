// What the keeper and the tabs say about files; see sync/attachment.h and module/files.cc.
import type { ErrorCode } from '../core/errors.js';

/**
 * - `unsent`: the bytes are on this device, and no hub is known to have them.
 * - `here`: they are on this device, and on a hub.
 * - `fetching`: they were asked for.
 * - `elsewhere`: they aren't on this device, and weren't asked for.
 * - `missing`: the hub doesn't have them. They may still come.
 * - `refused`: an obstacle has stopped the transfer, which is tried again from time to time.
 */
export type FileState = 'unsent' | 'here' | 'fetching' | 'elsewhere' | 'missing' | 'refused';

/** Later releases may add obstacles. */
export type FileObstacle =
  | 'wrong_hash'
  | 'disk_full'
  | 'too_large'
  | 'keyspace_quota'
  | 'daily_quota'
  | 'storage'
  | 'no_access'
  | 'busy'
  | 'no_hub'
  | 'older_hub';

export interface FileStatus {
  readonly state: FileState;
  /** Why the transfer doesn't go on. */
  readonly obstacle: FileObstacle | null;
  /** The obstacle in words, with its remedy. */
  readonly message: string | null;
  readonly size: number;
  /** How far the upload or the download is, up to `size`. */
  readonly bytesDone: number;
  /** How many hubs are known to have a file that is on this device. */
  readonly copies: number;
  /** Whether the bytes are on this device. */
  readonly readable: boolean;
  readonly pinned: boolean;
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
  /** The error of a call that meets the obstacle. */
  readonly code: ErrorCode;
  readonly status: FileStatus;
}

export interface FileUpdate {
  /** The news covers all files that the keeper knows. */
  readonly isWhole: boolean;
  readonly news: readonly FileNews[];
}

/** A call that only the keeper can carry out. Repeating it does no harm. */
export interface FileCommand {
  readonly kind: 'attach' | 'fetch' | 'pin' | 'unpin' | 'evict' | 'use' | 'check' | 'found';
  readonly keyspace: string;
  readonly reference: string;
  /** For `attach`: the name under which the caller has stored the bytes. */
  readonly draft?: string;
}
