// The gate: nothing leaves the keeper before the data behind it is on disk (I4).
import type { JournalEntry, Keeper } from '../core/replication.js';
import { type Problem, problemOf } from './problem.js';

export interface Journal {
  /** Resolves when the entry is on disk. After `disk_full` the journal is unchanged, and can be tried again. */
  write(entry: JournalEntry): Promise<void>;
}

/** Messages that wait for the disk. Each is a function that sends one. */
export type Outbox = (() => void)[];

export interface GateHost {
  /** Adds all that should leave now. Returns the milliseconds after which it wants the next call. */
  collect(outbox: Outbox): number;
  /** Reports that the disk is full, or without a problem that it has room again. */
  handleFull?(problem: Problem | undefined): void;
  /** Reports that the gate has stopped for good. The keeper's memory is then ahead of its disk. */
  handleFailure(problem: Problem): void;
}

const RETRY_MS = 1_000;

export class Gate {
  readonly #keeper: Pick<Keeper, 'takeEntry'>;
  readonly #journal: Journal;
  readonly #host: GateHost;
  // idle -> running -> idle. A wake() while running leads to `woken`, and so to one more round.
  #state: 'idle' | 'running' | 'woken' | 'stopped' = 'idle';
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(keeper: Pick<Keeper, 'takeEntry'>, journal: Journal, host: GateHost) {
    this.#keeper = keeper;
    this.#journal = journal;
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#state === 'idle';
  }

  /** Starts a round soon. All that happens during one write shares the next. */
  wake(): void {
    if (this.#state === 'running') this.#state = 'woken';
    if (this.#state !== 'idle') return;
    this.#state = 'woken';
    queueMicrotask(() => void this.#run());
  }

  /** Lets nothing pass any more. A write that has begun may still reach the disk. */
  stop(): void {
    this.#state = 'stopped';
    clearTimeout(this.#timer);
  }

  #isStopped(): boolean {
    return this.#state === 'stopped';
  }

  async #run(): Promise<void> {
    clearTimeout(this.#timer);
    try {
      let dueAt = Infinity;
      while (this.#state === 'woken') {
        this.#state = 'running';
        const outbox: Outbox = [];
        dueAt = this.#host.collect(outbox) + performance.now();
        const entry = this.#keeper.takeEntry();
        if (entry) await this.#write(entry);
        for (const send of outbox) if (!this.#isStopped()) send();
      }
      if (this.#isStopped()) return;
      this.#state = 'idle';
      if (dueAt !== Infinity)
        this.#timer = setTimeout(this.wake.bind(this), Math.max(1, dueAt - performance.now()));
    } catch (thrown) {
      if (this.#isStopped()) return;
      this.stop();
      this.#host.handleFailure(problemOf(thrown, 'storage'));
    }
  }

  async #write(entry: JournalEntry): Promise<void> {
    for (let wasFull = false; !this.#isStopped(); wasFull = true) {
      try {
        await this.#journal.write(entry);
        if (wasFull) this.#host.handleFull?.(undefined);
        return;
      } catch (thrown) {
        const problem = problemOf(thrown, 'storage');
        if (problem.code !== 'disk_full' || this.#isStopped()) throw thrown;
        this.#host.handleFull?.(problem);
        await new Promise((retry) => (this.#timer = setTimeout(retry, RETRY_MS)));
      }
    }
  }
}
