// The calls of loaded() that wait for the first sync of one keyspace.
import { invalidArgument, SynclineError } from '../core/errors.js';
import { TIMER_MAX, type WaitOptions } from '../linked/waits.js';
import { Deferred } from './deferred.js';

export class FirstSync {
  readonly #waits = new Set<Deferred>();
  #outcome: 'awaited' | 'loaded' | SynclineError = 'awaited';

  /** Notes how the first sync stands. An error says why it can't come at present. */
  set(outcome: 'awaited' | 'loaded' | SynclineError): void {
    this.#outcome = outcome;
    if (outcome === 'awaited') return;
    for (const wait of this.#waits) {
      if (outcome === 'loaded') wait.resolve();
      else wait.reject(outcome);
    }
  }

  async wait({ timeout = Infinity, signal }: WaitOptions): Promise<void> {
    if (typeof timeout !== 'number' || !(timeout >= 0))
      throw invalidArgument('a timeout of 0 or more', timeout);
    signal?.throwIfAborted();
    const done = new Deferred();
    const abort = () => {
      done.reject(signal?.reason);
    };
    const expire = () => {
      const message = `the first sync didn't come within ${String(timeout)} ms: see the keyspace's \`delivery\``;
      done.reject(new SynclineError('timeout', message));
    };
    const timer = timeout <= TIMER_MAX ? setTimeout(expire, timeout) : undefined;
    signal?.addEventListener('abort', abort);
    this.#waits.add(done);
    this.set(this.#outcome);
    await done.promise.finally(() => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
      this.#waits.delete(done);
    });
  }
}
