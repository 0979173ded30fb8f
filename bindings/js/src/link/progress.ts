// How far this tab's changes in one keyspace have come. Changes are numbered from 1 in the order of writing.
import type { Dot } from '../core/delivery.js';
import type { SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import type { Fate } from '../data/binding.js';
import type { Change, Rejection } from '../data/index.js';
import type { WaitOptions } from '../linked/waits.js';
import { Deferred } from './deferred.js';
import { untilSynced } from './until.js';

/** Waits for the verdict on one change. */
export type Verdict = (options: WaitOptions) => Promise<Rejection | null>;

/** One change. Each keystroke makes one, so it has no promise until the application asks for it. */
class NumberedChange implements Change {
  static {
    keepRaw(this);
  }

  readonly #progress: Progress;
  readonly #number: number;
  readonly #verdict: Verdict;
  readonly #dot: Dot | undefined;

  constructor(progress: Progress, number: number, verdict: Verdict, dot?: Dot) {
    this.#progress = progress;
    this.#number = number;
    this.#verdict = verdict;
    this.#dot = dot;
  }

  saved(): Promise<void> {
    return this.#progress.whenSaved(this.#number);
  }

  synced(options: WaitOptions = {}): Promise<void> {
    return untilSynced(options, () => this.#progress.whenSynced(this.#number, this.#dot));
  }

  judged(options: WaitOptions = {}): Promise<Rejection | null> {
    return this.#verdict(options);
  }
}

export class Progress {
  readonly #askHub: (dot?: Dot) => Promise<void>;
  #written = 0;
  #saved = 0;
  #synced = 0;
  #lastDot: Dot | undefined;
  /** Only the keeper knows which of these changes were delivered, kept or set aside. */
  readonly #takenBack: { after: number; last: number }[] = [];
  #waits: { number: number; done: Deferred }[] = [];
  #obstacle: SynclineError | undefined;
  readonly #losses: { after: number; last: number; error: SynclineError }[] = [];

  /** `askHub` resolves when a hub has this change, or else all that is saved at the time of the call. */
  constructor(askHub: (dot?: Dot) => Promise<void>) {
    this.#askHub = askHub;
  }

  get written(): number {
    return this.#written;
  }

  get saved(): number {
    return this.#saved;
  }

  get unsaved(): number {
    return this.#written - this.#saved;
  }

  /** Counts a change. An update that wrote nothing stands for the change before it, unless that was lost. */
  noteWritten(changed: boolean, verdict: Verdict, dot?: Dot): Change {
    if (changed) return new NumberedChange(this, ++this.#written, verdict, (this.#lastDot = dot));
    return new NumberedChange(this, this.#lossOf(this.#written) ? 0 : this.#written, verdict, this.#lastDot);
  }

  /** Notes that all changes up to this one are on disk. */
  noteSaved(number: number): void {
    if (number <= this.#saved) return;
    this.#saved = number;
    for (const wait of this.#waits) if (wait.number <= number) wait.done.resolve();
    this.#waits = this.#waits.filter((wait) => wait.number > number);
  }

  /** Notes that a hub has all saved changes. */
  noteSynced(): void {
    this.#synced = this.#saved;
  }

  /** Notes that the hub has lost changes, so that its earlier answers don't count. */
  doubtSynced(): void {
    this.#synced = 0;
  }

  /** Notes that the keeper has taken back the changes that waited. */
  noteTakenBack(): void {
    this.#takenBack.push({ after: this.#synced, last: this.#written });
    this.#lastDot = undefined;
  }

  /** Notes that all changes are gone that haven't reached this stage. */
  noteLost(unless: 'saved' | 'synced', error: SynclineError): void {
    this.#losses.push({ after: unless === 'saved' ? this.#saved : this.#synced, last: this.#written, error });
    this.#rejectWaits(error);
    this.#saved = this.#written;
  }

  /** Rejects waits for unsaved changes with this error, until a call without one. */
  setObstacle(error: SynclineError | undefined): void {
    this.#obstacle = error;
    if (error) this.#rejectWaits(error);
  }

  fateOf(number: number): Fate {
    if (this.#wasTakenBack(number) || this.#lossOf(number)) return 'taken back';
    return number <= this.#synced ? 'synced' : 'waiting';
  }

  whenSaved(number: number): Promise<void> {
    const error = this.#lossOf(number) ?? (number > this.#saved ? this.#obstacle : undefined);
    if (error) return Promise.reject(error);
    if (number <= this.#saved) return Promise.resolve();
    const done = new Deferred();
    this.#waits.push({ number, done });
    return done.promise;
  }

  async whenSynced(number: number, dot?: Dot): Promise<void> {
    await this.whenSaved(number);
    if (number <= this.#synced && !this.#wasTakenBack(number)) return;
    await this.#askHub(dot);
    const loss = this.#lossOf(number);
    if (loss) throw loss;
    this.#synced = Math.max(this.#synced, number);
  }

  #wasTakenBack(number: number): boolean {
    return this.#takenBack.some(({ after, last }) => number > after && number <= last);
  }

  #lossOf(number: number): SynclineError | undefined {
    return this.#losses.find((loss) => number > loss.after && number <= loss.last)?.error;
  }

  #rejectWaits(error: SynclineError): void {
    for (const wait of this.#waits.splice(0)) wait.done.reject(error);
  }
}
