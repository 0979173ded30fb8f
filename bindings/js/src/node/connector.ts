// Connects to the hub. It races the addresses of its name as in RFC 8305. Node's own `autoSelectFamily` ends each
// attempt before the next, and always begins with the same address.
import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { connect, type Socket } from 'node:net';

// An attempt without an answer has this lead over the next. An address that was used must not win by being nearer.
const DELAY_MS = { fresh: 250, used: 2_000 };
const ATTEMPTS_MAX = 64;

type LookUp = (host: string) => Promise<LookupAddress[]>;

/** Lets the families take turns. Keeps the first address, and the order within each family. */
function alternate(addresses: readonly LookupAddress[]): LookupAddress[] {
  const first = addresses.filter(({ family }) => family === addresses[0]?.family);
  const second = addresses.filter((each) => !first.includes(each));
  return [...first.flatMap((each, i) => [each, ...second.slice(i, i + 1)]), ...second.slice(first.length)];
}

export class Connector {
  readonly #lookUp: LookUp;
  // The addresses that earlier connections have reached, the latest last.
  #used: string[] = [];

  constructor(lookUp: LookUp = (host) => lookup(host, { all: true })) {
    this.#lookUp = lookUp;
  }

  /**
   * Resolves with the first connection. Rejects with the last error, or once `signal` aborts. The order is random, so
   * that devices spread over the hubs. Addresses that were used come last, because their hubs may hang or refuse.
   */
  async connect(host: string, port: number, signal: AbortSignal): Promise<Socket> {
    const found = await this.#lookUp(host);
    signal.throwIfAborted();
    const isPool = new Set(found.map(({ family }) => family)).size < found.length;
    this.#used = this.#used.filter((used) => isPool && found.some(({ address }) => address === used));
    const fresh = found
      .filter(({ address }) => !this.#used.includes(address))
      .map((each) => ({ each, rank: Math.random() + (each.family === found[0]?.family ? 0 : 1) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ each }) => each);
    const order = [...alternate(fresh).map(({ address }) => address), ...this.#used];
    return this.#race(order.slice(0, ATTEMPTS_MAX), port, signal);
  }

  #race(waiting: string[], port: number, signal: AbortSignal): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const running = new Set<Socket>();
      let timer: ReturnType<typeof setTimeout> | undefined;
      const end = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', abort);
        for (const socket of running) socket.destroy();
      };
      const fail = (error: Error): void => {
        end();
        reject(error);
      };
      const abort = (): void => {
        fail(new Error('the connection was given up'));
      };
      const attempt = (): void => {
        clearTimeout(timer);
        const [address, next] = [waiting.shift(), waiting[0]];
        if (address === undefined) return;
        const socket = connect({ host: address, port });
        running.add(socket);
        socket.once('error', (error) => {
          if (!running.delete(socket)) return;
          if (running.size + waiting.length === 0) fail(error);
          else if (running.size === 0 || !this.#used.includes(waiting[0] ?? '')) attempt();
        });
        socket.once('connect', () => {
          running.delete(socket);
          end();
          this.#used = [...this.#used.filter((used) => used !== address), address];
          resolve(socket);
        });
        if (next !== undefined)
          timer = setTimeout(attempt, DELAY_MS[this.#used.includes(next) ? 'used' : 'fresh']);
      };
      signal.addEventListener('abort', abort);
      if (waiting.length === 0) fail(new Error('the name has no address'));
      attempt();
    });
  }
}
