// Takes part in the election of the keeper, and runs one in this tab's worker while the tab holds the lock.
import { assetAdvice } from '../core/assets.js';
import { Deferred } from '../link/deferred.js';
import type { Problem } from '../link/problem.js';
import { lockNames } from './locks.js';
import {
  Channel,
  type FromWorker,
  type KeeperSettings,
  type LobbyMessage,
  type ToWorker,
} from './messages.js';
import { startWorker } from './start-worker.js';

const RETRY_MS = { first: 100, max: 10_000 };
// Reading a large journal takes long. For so many seconds, the tab vouches for its starting keeper.
const STARTING_SECONDS_MAX = 20;

/** The time for which one keeper runs. */
interface Term {
  readonly keeper: string;
  readonly beganAt: number;
  readonly over: Deferred;
  readonly vouching: ReturnType<typeof setInterval>;
}

export class Election {
  readonly #key: string;
  readonly #settings: () => KeeperSettings;
  readonly #workerUrl: string | URL | undefined;
  readonly #lobby: Channel<LobbyMessage>;
  #worker: Worker | undefined;
  /** The worker that replaces `#worker` once its script has loaded; see renewal.ts. */
  #successor: Worker | undefined;
  #request: AbortController | undefined;
  #term: Term | undefined;
  #failures = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(key: string, settings: () => KeeperSettings, workerUrl: string | URL | undefined) {
    this.#key = key;
    this.#settings = settings;
    this.#workerUrl = workerUrl;
    // The script is loaded now, because the network may be gone when this tab's turn comes.
    this.#worker = this.#startWorker();
    this.#lobby = new Channel(key);
    this.#stand(false);
  }

  get isWon(): boolean {
    return this.#term !== undefined;
  }

  /** Takes the lock from another tab. The fence then stops that tab's keeper. */
  takeOver(): void {
    if (!this.#term) this.#stand(true);
  }

  /** Ends this tab's worker, which doesn't answer any more. */
  dismissWorker(): void {
    this.#dropWorker({ code: 'timeout', message: "the browser's storage doesn't answer" });
  }

  stop(): void {
    clearTimeout(this.#retry);
    this.#request?.abort();
    this.#request = undefined;
    this.#dropWorker(undefined);
    this.#lobby.close();
  }

  #stand(steal: boolean): void {
    clearTimeout(this.#retry);
    this.#request?.abort();
    const request = (this.#request = new AbortController());
    const isCurrent = (): boolean => this.#request === request;
    const standAgain = (): void => {
      if (!isCurrent()) return;
      this.#endTerm(undefined);
      const pause = this.#failures === 0 ? 0 : Math.min(RETRY_MS.max, RETRY_MS.first * 2 ** this.#failures);
      this.#retry = setTimeout(this.#stand.bind(this, false), pause);
    };
    const options = steal ? { steal } : { signal: request.signal };
    navigator.locks
      .request(lockNames.keeper(this.#key), options, () => (isCurrent() ? this.#beginTerm() : undefined))
      .catch(() => ++this.#failures) // Another tab has stolen the lock, or this one has left the queue.
      .then(standAgain, standAgain);
  }

  #beginTerm(over = new Deferred()): Promise<void> {
    let seconds = 0;
    const vouch = (): void => {
      if (seconds++ < STARTING_SECONDS_MAX) this.#lobby.post({ type: 'starting' });
    };
    this.#worker ??= this.#startWorker();
    const keeper = crypto.randomUUID();
    this.#term = { keeper, over, beganAt: performance.now(), vouching: setInterval(vouch, 1_000) };
    vouch();
    this.#tell({ type: 'start', keeper, settings: this.#settings() });
    return over.promise;
  }

  #endTerm(problem: Problem | undefined): void {
    const term = this.#term;
    if (!term) return;
    this.#successor?.terminate();
    this.#term = this.#successor = undefined;
    clearInterval(term.vouching);
    if (performance.now() - term.beganAt > RETRY_MS.max) this.#failures = 0;
    if (problem) ++this.#failures;
    this.#tell({ type: 'stop' });
    this.#lobby.post({ type: 'ended', keeper: term.keeper, problem });
    term.over.resolve();
  }

  // The tab keeps the lock, because the next tab in the queue may be frozen.
  #handOver(): void {
    this.#worker?.terminate();
    [this.#worker, this.#successor] = [this.#successor, undefined];
    void this.#beginTerm(this.#term?.over);
  }

  #tell(message: ToWorker): void {
    this.#worker?.postMessage(message);
  }

  #startWorker(): Worker {
    const worker = startWorker(this.#workerUrl);
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      if (worker === this.#successor) this.#handOver();
      if (data.keeper !== this.#term?.keeper) return;
      if (data.type === 'ready') clearInterval(this.#term.vouching);
      if (data.type === 'grown') this.#successor ??= this.#startWorker();
      if (data.type === 'full') void this.#beginTerm(this.#term.over);
      if (data.type === 'failed') this.#endTerm(data.problem);
    };
    worker.onerror = (event: Event) => {
      if (this.#worker !== worker) return;
      const problem: Problem =
        event instanceof ErrorEvent && event.message
          ? { code: 'crashed', message: `the worker failed: ${event.message}` }
          : { code: 'network', message: `the worker's script didn't load: ${assetAdvice('workerUrl')}` };
      this.#dropWorker(problem);
    };
    return worker;
  }

  #dropWorker(problem: Problem | undefined): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#endTerm(problem);
  }
}
