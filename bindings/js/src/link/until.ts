import { SynclineError } from '../core/errors.js';
import { checkedWait, TIMER_MAX, type WaitOptions } from '../linked/waits.js';
import { Deferred } from './deferred.js';

export interface Condition {
  /** Throws if the condition can't come true. */
  isMet(): boolean;
  watch(check: () => void): () => void;
  /** Returns the message of a timeout. */
  late(milliseconds: number): string;
}

/** Resolves when the condition is met. Waits without a limit unless `timeout` is given. */
export async function until(condition: Condition, options: WaitOptions): Promise<void> {
  const { timeout = Infinity, signal } = checkedWait(options);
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

/** Settles like the wait for a hub that `sync` begins, or else as the options say. That wait goes on then. */
export async function untilSynced(options: WaitOptions, sync: () => Promise<void>): Promise<void> {
  const { timeout = Infinity, signal } = checkedWait(options);
  let timer: ReturnType<typeof setTimeout> | undefined;
  const message = `no hub has confirmed the changes within ${timeout} ms: the device keeps sending them`;
  const late = new Promise<never>((_, reject) => {
    if (timeout <= TIMER_MAX)
      timer = setTimeout(() => reject(new SynclineError('timeout', message)), timeout);
  });
  await Promise.race([untilAborted(signal, sync), late]).finally(() => clearTimeout(timer));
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
