/**
 * What went wrong. All codes but the last three are those of the native library, and a call that fails with
 * one of them has changed nothing.
 *
 * - `crashed`: the WebAssembly module stopped, for example without memory. Saved data is unharmed.
 * - `unsynced`: the call would remove changes that no hub has.
 * - `locked`: another process has the database open.
 */
export type ErrorCode =
  | 'invalid_argument'
  | 'too_large'
  | 'overflow'
  | 'no_rights'
  | 'wrong_type'
  | 'unknown_type'
  | 'malformed'
  | 'unsupported'
  | 'wrong_cluster'
  | 'limit'
  | 'storage'
  | 'damaged'
  | 'timeout'
  | 'version_too_old'
  | 'network'
  | 'aborted'
  | 'closed'
  | 'disk_full'
  | 'no_peer'
  | 'denied'
  | 'crashed'
  | 'unsynced'
  | 'locked';

/** An error of this package: a code for programs, and a message for people. */
export class SynclineError extends Error {
  override readonly name = 'SynclineError';
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** Returns the error for an argument that isn't what the call needs. */
export function invalidArgument(needed: string, given: unknown): SynclineError {
  return new SynclineError('invalid_argument', `expected ${needed}, but got ${describe(given)}`);
}

function describe(value: unknown): string {
  if (typeof value === 'string')
    return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}...` : value);
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  return `an object of the type ${Object.prototype.toString.call(value).slice('[object '.length, -1)}`;
}

/** Reports an exception of the app's callback as an uncaught one, without stopping the caller. */
export function reportUncaught(thrown: unknown): void {
  queueMicrotask(() => {
    throw thrown;
  });
}
