import { invalidArgument, SynclineError } from '../core/errors.js';
import { TIMER_MAX, type WaitOptions } from '../linked/waits.js';
import { Deferred } from './deferred.js';

export interface Condition {
  /** Throws if the condition can't come true. */
  isMet(): boolean;
  watch(check: () => void): () => void;
  /** Returns the message of a timeout. */
  late(milliseconds: number): string;
}

/** Resolves when the condition is met. Waits without a limit unless `timeout` is given. */
export async function until(
  condition: Condition,
  { timeout = Infinity, signal }: WaitOptions,
): Promise<void> {
  if (typeof timeout !== 'number' || !(timeout >= 0))
    throw invalidArgument('a timeout of 0 or more', timeout);
  signal?.throwIfAborted();
  if (condition.isMet()) return;
  const done = new Deferred();
  const stop = condition.watch(() => {
    try {
      if (condition.isMet()) done.resolve();
    } catch (thrown) {
      done.reject(thrown);
    }
  });
  const abort = () => done.reject(signal?.reason);
  const expire = () => done.reject(new SynclineError('timeout', condition.late(timeout)));
  const timer = timeout <= TIMER_MAX ? setTimeout(expire, timeout) : undefined;
  signal?.addEventListener('abort', abort);
  await done.promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
    stop();
  });
}

/** Settles like `work`, or else when the signal is aborted. The work may go on then. */
export async function untilAborted<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
  signal?.throwIfAborted();
  const done = new Deferred<T>();
  const abort = () => done.reject(signal?.reason);
  signal?.addEventListener('abort', abort);
  work().then(done.resolve, done.reject);
  return done.promise.finally(() => signal?.removeEventListener('abort', abort));
}
