// Keeps the keeper connected to its hub: one socket after the other, each with a link of its own.
import { type Arrival, ROUND_BYTES } from '../core/link.js';
import type { Keeper, Link } from '../core/replication.js';
import type { Outbox } from './gate.js';
import { type Ending, type HubAccess, HubSocket } from './hub-socket.js';
import { type Problem, problemOf } from './problem.js';
import type { ConnectionState } from './status.js';

const RETRY_MS = { first: 250, max: 10_000, forbidden: 30_000 };
// A connection that lasted so long was a success, and the next attempt comes quickly.
const STABLE_MS = 3_000;
// Sockets have no event for an empty buffer.
const DRAIN_POLL_MS = 20;
// Many proxies end a connection after 60 s of silence.
const IDLE_MS = 50_000;
// The hub must answer a probe in this time. Bytes of its first quarter may have arrived before the doubt.
const PROBE_MS = 2_000;
const JOINED_BYTES_MAX = 4_096;

function joined(frames: Uint8Array[], size: number): Uint8Array {
  const all = new Uint8Array(size);
  let at = 0;
  for (const frame of frames) {
    all.set(frame, at);
    at += frame.length;
  }
  return all;
}

/** What a connection needs from the owner of the keeper. */
export interface ConnectionHost {
  /** Starts a round, because the state has changed or the link may have frames. */
  readonly wake: () => void;
  /** Runs after the hub's bytes, and before watchers could read a keyspace that these have evicted. */
  readonly followRoles: () => void;
  /** Runs instead of `wake` after the hub's bytes, if the host can show pushes without a round. */
  readonly handleArrival?: (arrival: Arrival, bytes: number) => void;
}

export class HubConnection {
  readonly #keeper: Keeper;
  readonly #access: HubAccess;
  readonly #prefix: string;
  readonly #host: ConnectionHost;
  #state: ConnectionState = 'offline';
  #problem: Problem | null = null;
  #socket: HubSocket | undefined;
  #link: Link | undefined;
  #linkedAt = Infinity;
  #failures = 0;
  #heardAt = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  /** Gives the keeper its name, so create this before any link. Starts offline. */
  constructor(keeper: Keeper, access: HubAccess, host: ConnectionHost) {
    this.#keeper = keeper;
    this.#access = access;
    this.#host = host;
    const prefix = keeper.writeAs(access.identity.cluster, access.identity.name);
    this.#prefix = Array.from(prefix, (byte) => byte.toString(16).padStart(2, '0')).join('');
  }

  get state(): ConnectionState {
    return this.#state;
  }

  get problem(): Problem | null {
    return this.#problem;
  }

  get link(): Link | undefined {
    return this.#link;
  }

  /** With true, also cuts short the pause between two attempts. */
  setOnline(online: boolean): void {
    if (!online) {
      this.#disconnect();
      this.#show('offline', null);
    } else if (!this.#socket) {
      this.#failures = 0;
      this.#connect();
    }
  }

  /** Asks whether the hub still answers, and connects again soon if it doesn't. */
  probe(): void {
    const link = this.#link;
    if (!link) return;
    const askedAt = performance.now();
    let number = 0;
    this.#useLink(() => (number = link.beginProbe()));
    if (this.#link !== link) return;
    const judge = (): void => {
      if (link.probe(number) || this.#heardAt > askedAt + PROBE_MS / 4) return;
      // If this thread stood still, the answer may wait unread.
      if (performance.now() > askedAt + PROBE_MS * 1.25) {
        this.probe();
        return;
      }
      this.#failures = 0;
      const message = "the hub didn't answer, as after sleep or a change of network";
      this.#handleEnd({ kind: 'unreachable', problem: { code: 'network', message } });
    };
    clearTimeout(this.#retry);
    this.#retry = setTimeout(this.#useLink.bind(this, judge), PROBE_MS);
  }

  /** Adds the link's frames to the outbox. Returns the milliseconds until the next call is due. */
  collect(outbox: Outbox): number {
    const [socket, link] = [this.#socket, this.#link];
    if (!socket || !link) return Infinity;
    if (!socket.hasRoom) return DRAIN_POLL_MS;
    const frames = link.takeFrames();
    const { error, pace } = link;
    socket.setQuiet(pace === 'quiet');
    if (frames.length === 0 && !error) return link.dueIn();
    const size = frames.reduce((sum, frame) => sum + frame.length, 0);
    const joins = pace !== 'steady' && frames.length > 1 && size <= JOINED_BYTES_MAX;
    outbox.push(() => {
      for (const message of joins ? [joined(frames, size)] : frames) socket.send(message);
      if (!error || this.#socket !== socket) return;
      if (this.#state === 'forbidden' && this.#problem)
        this.#handleEnd({ kind: 'forbidden', problem: this.#problem });
      else this.#handleEnd({ kind: 'unreachable', problem: problemOf(error, 'network') });
    });
    return size < ROUND_BYTES / 2 ? link.dueIn() : 0;
  }

  #connect(): void {
    const { hub, cluster, idleMs = IDLE_MS } = this.#access.identity;
    if (hub === undefined) return;
    clearTimeout(this.#retry);
    if (this.#state === 'offline') this.#show('connecting', null);
    this.#socket = new HubSocket(hub, this.#access, this.#prefix, {
      // The greeting tells the hub's operator that work waits here.
      greets: this.#state === 'forbidden',
      handleLogin: () => {
        this.#useLink(() => (this.#link = this.#keeper.connectHub({ cluster, idleMs })));
        this.#linkedAt = performance.now();
      },
      handleBytes: this.#handleBytes.bind(this),
      handleEnd: this.#handleEnd.bind(this),
      handleDoubt: this.probe.bind(this),
    });
  }

  #handleBytes(bytes: Uint8Array): void {
    this.#heardAt = performance.now();
    const { wake, followRoles, handleArrival = wake } = this.#host;
    let next = wake;
    this.#try(() => {
      next = handleArrival.bind(undefined, this.#link?.receive(bytes, followRoles) ?? 'other', bytes.length);
      if (this.#state !== 'connected' && this.#isLetIn()) this.#show('connected', null);
    });
    next();
  }

  // With `greets`, the hub's own greeting doesn't prove this yet.
  #isLetIn(): boolean {
    const state = this.#link?.state;
    if (state !== 'syncing') return state === 'synced';
    const keeper = this.#keeper;
    return this.#state !== 'forbidden' || keeper.keyspaces().some((name) => keeper.delivery(name).connected);
  }

  #useLink(use: () => unknown): void {
    this.#try(use);
    this.#host.wake();
  }

  #try(use: () => unknown): void {
    try {
      use();
    } catch (thrown) {
      this.#handleEnd({ kind: 'unreachable', problem: problemOf(thrown, 'network') });
    }
  }

  #handleEnd({ kind, problem }: Ending): void {
    const wasConnected = this.#state === 'connected';
    if (kind === 'rights_changed' || performance.now() - this.#linkedAt > STABLE_MS) this.#failures = 0;
    this.#disconnect();
    if (kind === 'forbidden' && problem.code === 'denied') this.#keeper.noteDenied();
    // A token that expires on an open link is no refusal yet, because the next token may be good.
    const isRefused = kind === 'forbidden' || (kind === 'unauthorized' && !wasConnected);
    this.#show(isRefused ? kind : 'connecting', problem);
    const limit = kind === 'forbidden' ? RETRY_MS.forbidden : RETRY_MS.max;
    const pause = Math.min(limit, RETRY_MS.first * 2 ** this.#failures++);
    // The random part keeps the devices of a restarted hub from returning all at once.
    this.#retry = setTimeout(this.#connect.bind(this), pause * (0.5 + Math.random() / 2));
  }

  #disconnect(): void {
    clearTimeout(this.#retry);
    this.#socket?.close();
    this.#link?.close();
    this.#socket = this.#link = undefined;
    this.#linkedAt = Infinity;
  }

  #show(state: ConnectionState, problem: Problem | null): void {
    if (state !== this.#state && (state === 'unauthorized' || state === 'connected'))
      this.#keeper.setNeedsLogin(state === 'unauthorized');
    this.#state = state;
    this.#problem = problem;
    this.#host.wake();
  }
}
