// The calls of loaded() that wait for the first sync of one keyspace.
import type { SynclineError } from '../core/errors.js';
import type { WaitOptions } from '../linked/waits.js';
import { errorOf, type Problem } from './problem.js';
import { until } from './until.js';

type Outcome = 'awaited' | 'loaded' | SynclineError | { readonly problem: Problem };

export class FirstSync {
  readonly #checks = new Set<() => void>();
  #outcome: Outcome = 'awaited';

  /** Notes how the first sync stands. An error or a problem says why it can't come at present. */
  set(outcome: Outcome): void {
    this.#outcome = outcome;
    for (const check of this.#checks) check();
  }

  wait(options: WaitOptions): Promise<void> {
    const isMet = () => {
      const outcome = this.#outcome;
      if (typeof outcome === 'string') return outcome === 'loaded';
      throw 'problem' in outcome ? errorOf(outcome.problem) : outcome;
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
