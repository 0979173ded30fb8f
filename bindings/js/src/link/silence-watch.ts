// Notices that the hub is silent although it owes an answer, and that the device has slept or changed its network.

export const SILENT_SECONDS_MAX = 20;
const LOOK_MS = { busy: 1_000, quiet: 5_000 };
// A look that comes so much too late follows a sleep.
const SLEEP_MS = 2_500;

// Node has no such events.
const events = globalThis as Partial<EventTarget>;

export class SilenceWatch {
  readonly #handleSilence: () => void;
  readonly #handleDoubt: () => void;
  // Counted by the timer, so that a long pause of this thread isn't taken for the hub's silence.
  #seconds = 0;
  #isQuiet = false;
  #interval = 0;
  #timer: ReturnType<typeof setInterval> | undefined;
  // Only the wall clock goes on during sleep everywhere.
  #lookedAt = Date.now();

  constructor(handleSilence: () => void, handleDoubt: () => void) {
    this.#handleSilence = handleSilence;
    this.#handleDoubt = handleDoubt;
    this.#lookEvery(LOOK_MS.busy);
    events.addEventListener?.('online', handleDoubt);
  }

  noteSign(): void {
    this.#seconds = 0;
  }

  setQuiet(isQuiet: boolean): void {
    if (this.#isQuiet) this.#seconds = 0;
    this.#isQuiet = isQuiet;
    if (!isQuiet) this.#lookEvery(LOOK_MS.busy);
  }

  stop(): void {
    clearInterval(this.#timer);
    events.removeEventListener?.('online', this.#handleDoubt);
  }

  #lookEvery(interval: number): void {
    if (this.#interval === interval) return;
    this.#interval = interval;
    clearInterval(this.#timer);
    this.#timer = setInterval(this.#look.bind(this), interval);
  }

  #look(): void {
    const hasSlept = Date.now() - this.#lookedAt > this.#interval + SLEEP_MS;
    this.#lookedAt = Date.now();
    if (this.#isQuiet) this.#lookEvery(LOOK_MS.quiet);
    else if (++this.#seconds >= SILENT_SECONDS_MAX) this.#handleSilence();
    if (hasSlept) this.#handleDoubt();
  }
}
