// Errors as plain data, so that they can travel between a worker and tabs.
import { type ErrorCode, SynclineError } from '../core/errors.js';

export interface Problem {
  readonly code: ErrorCode;
  readonly message: string;
}

export const NO_HUB: Problem = {
  code: 'no_peer',
  message: 'the database has no hub: open it with the option `hub`',
};

export function evictionOf(keyspace: string): SynclineError {
  const what = `the keyspace "${keyspace}" was deleted, or this user was removed from it`;
  return new SynclineError('denied', `${what}: ask its owner for a role`);
}

export function lockOf(keyspace: string): SynclineError {
  const what = `the keyspace "${keyspace}" is locked, because the hub denies it to this user`;
  return new SynclineError('denied', `${what}: it keeps all changes, so open it again when access returns`);
}

export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message || thrown.name : String(thrown);
}

/** Describes what was thrown. Errors of other origins get the code `otherwise`. */
export function problemOf(thrown: unknown, otherwise: ErrorCode): Problem {
  return { code: thrown instanceof SynclineError ? thrown.code : otherwise, message: messageOf(thrown) };
}

export function errorOf({ code, message }: Problem): SynclineError {
  return new SynclineError(code, message);
}

/** Reports an exception of the application's callback like an uncaught one, without unwinding our caller. */
export function reportUncaught(thrown: unknown): void {
  queueMicrotask(() => {
    throw thrown;
  });
}
