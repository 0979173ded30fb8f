import type { Core } from '../core/core.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { checked } from '../core/options.js';
import type { ReplicaRef } from '../core/replica.js';

export interface WaitCalls {
  wait_confirm(keyspace: number, timeout: number, members: number): number;
  wait_catch_up(keyspace: number, timeout: number): number;
  keeper_catch_up(keeper: number, timeout: number): number;
  wait_agree(keyspace: number, timeout: number): number;
  wait_rights(replica: number, keyspace: number, at: number, timeout: number): number;
  wait_verdict(replica: number, keyspace: number, timeout: number): number;
  wait_poll(wait: number): number;
  wait_due_in(replica: number, wait: number): number;
  wait_close(wait: number): void;
}

export interface WaitOptions {
  /** In milliseconds; 10,000 if absent. Afterwards the promise rejects with `timeout`. */
  timeout?: number;
  /** Ends the wait early. The promise then rejects with the signal's reason. */
  signal?: AbortSignal;
}

/** Returns the options of a wait. Throws `invalid_argument` for an unknown one, and for a wrong timeout. */
export function checkedWait(options: WaitOptions): WaitOptions {
  const { timeout = 0 } = checked(options, ['timeout', 'signal']);
  if (typeof timeout !== 'number' || !(timeout >= 0))
    throw invalidArgument('a timeout of 0 or more', timeout);
  return options;
}

/** One kind of wait in the module. */
export interface WaitKind {
  /** Returns the address of a new wait. */
  begin(calls: WaitCalls, timeout: number): number;
  /** Makes the call that polls the wait, and returns its checked status. */
  poll?(call: () => number): number;
}

interface OpenWait {
  readonly replica: ReplicaRef;
  readonly handle: number;
  readonly kind: WaitKind;
  readonly resolve: (result: unknown) => void;
  readonly reject: (reason: unknown) => void;
  /** Ends the listeners for the signal and for a crash. */
  readonly unlisten: () => void;
}

export const TIMER_MAX = 2 ** 31 - 1; // A longer setTimeout() fires at once.

/** The open waits of one keyspace. Turns the module's polling into promises. */
export class Waits {
  readonly #pump: () => void;
  readonly #open = new Set<OpenWait>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `pump` makes the links send. */
  constructor(pump: () => void) {
    this.#pump = pump;
  }

  get isEmpty(): boolean {
    return this.#open.size === 0;
  }

  add(replica: ReplicaRef, kind: WaitKind, options: WaitOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { timeout = 10_000, signal } = checkedWait(options);
      if (replica.core.isUpdating) throw new SynclineError('invalid_argument', 'wait outside of an update');
      signal?.throwIfAborted();
      const handle = kind.begin(replica.core.calls(), timeout);
      const abort = () => {
        this.#fail(wait, signal?.reason);
        this.#pump();
      };
      const stopWatching = replica.core.onFailure((error) => {
        this.#fail(wait, error);
      });
      const unlisten = () => {
        stopWatching();
        signal?.removeEventListener('abort', abort);
      };
      const wait: OpenWait = { replica, handle, kind, resolve, reject, unlisten };
      signal?.addEventListener('abort', abort);
      this.#open.add(wait);
      this.#step(wait);
    });
  }

  /** Polls all waits, after links have received or run. */
  tend(): void {
    if (this.#open.size === 0) return;
    for (const wait of [...this.#open]) this.#poll(wait);
    this.#schedule();
  }

  /** Rejects all waits. */
  end(reason: SynclineError): void {
    for (const wait of this.#open) this.#fail(wait, reason);
  }

  #step(wait: OpenWait): void {
    this.#poll(wait);
    this.#schedule();
    this.#pump();
  }

  #poll(wait: OpenWait): void {
    const { core } = wait.replica;
    if (!this.#open.has(wait) || core.isUpdating) return;
    const call = () => core.calls<WaitCalls>().wait_poll(wait.handle);
    try {
      if ((wait.kind.poll ? wait.kind.poll(call) : core.check(call())) === 0) return;
      wait.resolve(core.answer().read());
      this.#close(wait);
    } catch (thrown) {
      this.#fail(wait, thrown);
    }
  }

  #fail(wait: OpenWait, reason: unknown): void {
    wait.reject(reason);
    this.#close(wait);
  }

  #close(wait: OpenWait): void {
    if (!this.#open.delete(wait)) return;
    wait.unlisten();
    if (this.#open.size === 0) clearTimeout(this.#timer);
    closeWhenIdle(wait.replica.core, wait.handle);
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    let dueIn = Infinity;
    for (const { replica, handle } of this.#open) {
      const { core } = replica;
      const canAsk = !core.failure && !core.isUpdating;
      dueIn = Math.min(dueIn, canAsk ? core.calls<WaitCalls>().wait_due_in(replica.handle, handle) : 0);
    }
    if (dueIn === Infinity) return;
    this.#timer = setTimeout(
      () => {
        this.tend();
        this.#pump();
      },
      Math.min(Math.max(dueIn, 0), TIMER_MAX),
    );
  }
}

/** The function of an update may end a wait, even its own. */
function closeWhenIdle(core: Core, handle: number): void {
  const close = () => {
    if (!core.failure) core.calls<WaitCalls>().wait_close(handle);
  };
  if (core.isUpdating) queueMicrotask(close);
  else close();
}
