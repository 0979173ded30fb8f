// The calls of loaded() that wait for the first sync of one keyspace.
import type { SynclineError } from '../core/errors.js';
import type { WaitOptions } from '../linked/waits.js';
import { until } from './until.js';

export class FirstSync {
  readonly #checks = new Set<() => void>();
  #outcome: 'awaited' | 'loaded' | SynclineError = 'awaited';

  /** Notes how the first sync stands. An error says why it can't come at present. */
  set(outcome: 'awaited' | 'loaded' | SynclineError): void {
    this.#outcome = outcome;
    for (const check of this.#checks) check();
  }

  wait(options: WaitOptions): Promise<void> {
    const isMet = () => {
      if (typeof this.#outcome !== 'string') throw this.#outcome;
      return this.#outcome === 'loaded';
    };
    const watch = (check: () => void) => {
      this.#checks.add(check);
      return () => void this.#checks.delete(check);
    };
    const late = (ms: number) =>
      `the first sync didn't come within ${ms} ms: see the keyspace's \`delivery\``;
    return until({ isMet, watch, late }, options);
  }
}
