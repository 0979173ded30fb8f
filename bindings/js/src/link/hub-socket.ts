// One WebSocket to the hub, from fetching the token to its end. It logs in, and renews the token in time.
import type { Identity } from './options.js';
import { messageOf, type Problem } from './problem.js';
import { SILENT_SECONDS_MAX, SilenceWatch } from './silence-watch.js';

/** The part of a WebSocket that browsers and the package `ws` share. */
export interface Socket {
  binaryType: string;
  readonly bufferedAmount: number;
  send(data: string | Uint8Array): void;
  close(): void;
  addEventListener(type: 'open' | 'error', listener: (event: { message?: string }) => void): void;
  addEventListener(type: 'message', listener: (event: { data: unknown }) => void): void;
  addEventListener(type: 'close', listener: (event: { code: number; reason: string }) => void): void;
}

export interface HubAccess {
  readonly identity: Identity;
  readonly dial: (url: string, protocol: string) => Socket;
  readonly fetchToken: () => Promise<string | undefined>;
}

/** Why a socket has ended. With `rights_changed`, the hub expects a new connection at once. */
export interface Ending {
  readonly kind: 'unreachable' | 'unauthorized' | 'forbidden' | 'rights_changed';
  readonly problem: Problem;
}

export interface SocketHost {
  /** Asks the hub to read the link's greeting even if it then refuses the user. */
  readonly greets: boolean;
  handleLogin(): void;
  handleBytes(bytes: Uint8Array): void;
  handleEnd(ending: Ending): void;
  /** Reports that the socket may have died in silence. */
  handleDoubt(): void;
}

const BUFFERED_BYTES_MAX = 1 << 20;
const EARLY_MESSAGES_MAX = 64;
const RENEWAL_MS = { min: 250, retry: 5_000, max: 3_600_000 };
const CLOSE_CODES: Partial<Record<number, Ending['kind']>> = {
  4401: 'unauthorized',
  4403: 'forbidden',
  4409: 'rights_changed',
};

function parseAnswer(text: string): Record<string, unknown> | undefined {
  try {
    const answer: unknown = JSON.parse(text);
    return typeof answer === 'object' && answer !== null ? (answer as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

export class HubSocket {
  readonly #url: string;
  readonly #access: HubAccess;
  readonly #prefix: string;
  readonly #host: SocketHost;
  #state: 'fetching' | 'greeting' | 'open' | 'ended' = 'fetching';
  #socket: Socket | undefined;
  // A hub without logins may send frames before its answer.
  readonly #early: Uint8Array[] = [];
  readonly #silence: SilenceWatch;
  #renewal: ReturnType<typeof setTimeout> | undefined;

  /** `prefix` begins the ids of our actors, in hexadecimal. */
  constructor(url: string, access: HubAccess, prefix: string, host: SocketHost) {
    this.#prefix = prefix;
    this.#url = url;
    this.#access = access;
    this.#host = host;
    this.#silence = new SilenceWatch(this.#handleSilence.bind(this), () => {
      host.handleDoubt();
    });
    access
      .fetchToken()
      .then(this.#dial.bind(this), (thrown: unknown) => {
        this.#fail(`fetching the token failed: ${messageOf(thrown)}`);
      })
      .catch((thrown: unknown) => {
        this.#fail(`connecting to ${url} failed: ${messageOf(thrown)}`);
      });
  }

  get hasRoom(): boolean {
    return (this.#socket?.bufferedAmount ?? 0) < BUFFERED_BYTES_MAX;
  }

  /** While the link is quiet, the hub needn't send anything. */
  setQuiet(isQuiet: boolean): void {
    if (this.#state === 'open') this.#silence.setQuiet(isQuiet);
  }

  send(frame: Uint8Array): void {
    if (this.#state === 'open') this.#socket?.send(frame);
  }

  /** Closes the socket without a call to the host. */
  close(): void {
    this.#state = 'ended';
    this.#silence.stop();
    clearTimeout(this.#renewal);
    this.#socket?.close();
  }

  #dial(token: string | undefined): void {
    if (this.#state !== 'fetching') return;
    this.#state = 'greeting';
    this.#silence.noteSign();
    const socket = (this.#socket = this.#access.dial(this.#url, 'syncline'));
    let detail = '';
    socket.binaryType = 'arraybuffer';
    socket.addEventListener('open', () => {
      socket.send(JSON.stringify(this.#host.greets ? { token, greets: true } : { token }));
    });
    socket.addEventListener('error', ({ message }) => (detail = message ?? ''));
    socket.addEventListener('message', ({ data }) => {
      this.#silence.noteSign();
      if (this.#state === 'ended') return;
      if (typeof data === 'string') this.#handleAnswer(data);
      else this.#handleBytes(new Uint8Array(data as ArrayBuffer));
    });
    socket.addEventListener('close', ({ code, reason }) => {
      const kind = CLOSE_CODES[code];
      const why = reason || detail || `close code ${String(code)}`;
      if (kind)
        this.#end({ kind, problem: { code: 'denied', message: `the hub ended the connection: ${why}` } });
      else
        this.#fail(`the connection to ${this.#url} ${this.#state === 'open' ? 'ended' : 'failed'}: ${why}`);
    });
  }

  #handleBytes(bytes: Uint8Array): void {
    if (this.#state === 'open') this.#host.handleBytes(bytes);
    else if (this.#early.push(bytes) > EARLY_MESSAGES_MAX)
      this.#fail(`${this.#url} doesn't answer the login`);
  }

  #handleAnswer(text: string): void {
    const answer = parseAnswer(text) ?? {};
    const mismatch = this.#mismatchOf(answer);
    if (mismatch) {
      this.#end(mismatch);
      return;
    }
    const left = answer['expires_in_ms'];
    if (typeof left === 'number') this.#renewIn(left * 0.75, performance.now() + left);
    if (this.#state === 'open') return;
    this.#state = 'open';
    this.#host.handleLogin();
    for (const bytes of this.#early.splice(0)) this.#host.handleBytes(bytes);
  }

  // Under another name or cluster, the hub would refuse our changes and show us another user's data.
  #mismatchOf({ cluster, name, writes_as: prefix }: Record<string, unknown>): Ending | undefined {
    const own = this.#access.identity;
    if (typeof cluster !== 'string')
      return {
        kind: 'unreachable',
        problem: { code: 'malformed', message: `${this.#url} isn't a Syncline hub` },
      };
    if (cluster !== own.cluster) {
      const message = `the hub's cluster is "${cluster}", not "${own.cluster}": set the option \`cluster\``;
      return { kind: 'forbidden', problem: { code: 'wrong_cluster', message } };
    }
    if (prefix === undefined || prefix === this.#prefix) return undefined;
    const message = `the token belongs to "${String(name)}", not to "${own.name}": check the option \`user\``;
    return { kind: 'unauthorized', problem: { code: 'denied', message } };
  }

  // Each attempt plans the next, because the application's function may fail or never return.
  #renewIn(milliseconds: number, expiresAt: number): void {
    clearTimeout(this.#renewal);
    const renew = (): void => {
      this.#renewIn(Math.min(RENEWAL_MS.retry, (expiresAt - performance.now()) / 2), expiresAt);
      this.#access.fetchToken().then(
        (token) => {
          if (this.#state === 'open') this.#socket?.send(JSON.stringify({ token }));
        },
        () => undefined, // If all attempts fail, the hub closes the socket, and the next one reports why.
      );
    };
    this.#renewal = setTimeout(renew, Math.min(Math.max(milliseconds, RENEWAL_MS.min), RENEWAL_MS.max));
  }

  #handleSilence(): void {
    const who = this.#state === 'fetching' ? 'the token function' : this.#url;
    this.#fail(`${who} didn't answer for ${String(SILENT_SECONDS_MAX)} seconds`);
  }

  #fail(message: string): void {
    this.#end({ kind: 'unreachable', problem: { code: 'network', message } });
  }

  #end(ending: Ending): void {
    if (this.#state === 'ended') return;
    this.close();
    this.#host.handleEnd(ending);
  }
}
