// Notices that the keeper is silent. It counts ticks rather than time, so a pause of this tab doesn't count.

const TICK_MS = 500;
const PATIENCE_TICKS = { first: 6, max: 96 };
const CALM_TICKS = 120;

export class Watchdog {
  readonly #bark: (silentMs: number) => void;
  readonly #timer = setInterval(this.#tick.bind(this), TICK_MS);
  #patience = PATIENCE_TICKS.first;
  #silentTicks = 0;
  #ticksSinceBark = 0;

  /** Calls `bark` after 3 s of silence. Then it waits twice as long each time, so that a slow keeper can finish. */
  constructor(bark: (silentMs: number) => void) {
    this.#bark = bark;
  }

  noteHeard(): void {
    this.#silentTicks = 0;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    ++this.#silentTicks;
    ++this.#ticksSinceBark;
    if (Math.min(this.#silentTicks, this.#ticksSinceBark) >= this.#patience) {
      this.#ticksSinceBark = 0;
      this.#patience = Math.min(2 * this.#patience, PATIENCE_TICKS.max);
      this.#bark(this.#silentTicks * TICK_MS);
    } else if (this.#ticksSinceBark > CALM_TICKS) {
      this.#patience = PATIENCE_TICKS.first;
    }
  }
}
