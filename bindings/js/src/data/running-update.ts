import { SynclineError } from '../core/errors.js';
import { hasTag, keepRaw } from '../core/kinds.js';
import type { Change, Rejection } from './types.js';

/**
 * An update, from the start of its function on. Writes inside the function return it as their Change.
 *
 * running -> committed, or -> cancelled.
 */
export class RunningUpdate implements Change {
  static {
    keepRaw(this);
  }

  #outcome: Change | 'running' | 'cancelled' = 'running';
  #thrown: { readonly value: unknown } | undefined;
  #whenCancelled: Set<() => void> | undefined;

  get isRunning(): boolean {
    return this.#outcome === 'running';
  }

  /** What the function threw first. It cancels the update, even if an outer function catches it. */
  get thrown(): { readonly value: unknown } | undefined {
    return this.#thrown;
  }

  /** Runs a function of the app. Returns false if this or an earlier one threw. */
  attempt(write: () => unknown): boolean {
    try {
      refusePromise(write());
    } catch (value) {
      this.#thrown ??= { value };
    }
    return !this.#thrown;
  }

  whenCancelled(undo: () => void): void {
    (this.#whenCancelled ??= new Set()).add(undo);
  }

  commit(change: Change): void {
    this.#outcome = change;
  }

  cancel(): void {
    this.#outcome = 'cancelled';
    this.#whenCancelled?.forEach((undo) => undo());
  }

  async saved(): Promise<void> {
    await (await this.#committed()).saved();
  }

  async synced(options?: Parameters<Change['synced']>[0]): Promise<void> {
    await (await this.#committed()).synced(options);
  }

  async judged(options?: Parameters<Change['judged']>[0]): Promise<Rejection | null> {
    return (await this.#committed()).judged(options);
  }

  async #committed(): Promise<Change> {
    await Promise.resolve(); // An update is synchronous, so it has ended afterwards.
    if (typeof this.#outcome === 'object') return this.#outcome;
    throw new SynclineError('aborted', 'the update was cancelled, so it wrote nothing');
  }
}

function refusePromise(result: unknown): void {
  if (!result || !hasTag(result, 'Promise')) return;
  Promise.resolve(result).catch(() => undefined); // Its later writes fail, and the error below has said why.
  throw new SynclineError('invalid_argument', "an update's function can't be async: await before the update");
}
