import type { Core } from './core.js';
import { type ErrorCode, SynclineError } from './errors.js';
import type { ReplicaRef } from './replica.js';

const ARRIVALS = ['other', 'pushes', 'ticks'] as const;
/** What a peer's bytes had: only ticks and summaries, or pushes among those, or something else. */
export type Arrival = (typeof ARRIVALS)[number];

interface LinkCalls {
  link_close(link: number): void;
  link_lend(link: number): number;
  link_receive(link: number): number;
  link_send(replica: number, link: number, bytesMax: number): number;
  link_due_in(replica: number, link: number): number;
  link_error(link: number): number;
  link_is_established(link: number): number;
  link_is_in_sync(link: number): number;
  link_pace(link: number): number;
  link_begin_probe(link: number): number;
  link_probe(link: number, number: number): number;
  link_tick(link: number): void;
  link_peer_has(link: number): number;
}

/** greeting -> syncing <-> synced, and from each of them -> ended. `synced` means that the digests matched. */
export type LinkState = 'greeting' | 'syncing' | 'synced' | 'ended';

const PACES = ['steady', 'busy', 'quiet'] as const;
export const ROUND_BYTES = 2 ** 20;

/** One conversation of a replica with a peer. The caller moves its frames, and keeps its timer. */
export class Link {
  protected readonly core: Core;
  protected readonly calls: LinkCalls;
  readonly #replica: number;
  readonly #onClose: (link: Link) => void;
  #handle: number;

  /** Use the functions of Keeper and Front. */
  constructor(replica: ReplicaRef, handle: number, onClose: (link: Link) => void) {
    this.core = replica.core;
    this.calls = replica.core.calls();
    this.#replica = replica.handle;
    this.#handle = handle;
    this.#onClose = onClose;
  }

  /** The address of its C++ object. Throws `closed` after close(). */
  get handle(): number {
    if (this.#handle === 0) throw closedLink();
    return this.#handle;
  }

  /** Takes bytes of the peer, and runs watchers. If they are wrong, the link ends; see `error`. */
  receive(bytes: Uint8Array, beforeWatchers?: () => void): Arrival {
    if (this.#handle === 0) return 'other';
    this.core.input().bytes(bytes);
    const arrival = ARRIVALS[this.calls.link_receive(this.#handle)] ?? 'other';
    beforeWatchers?.();
    this.core.deliver();
    return arrival;
  }

  /**
   * Does what is due, and returns frames for the peer, up to about `bytesMax`. After each event, call it for
   * all links of the replica until it returns none.
   */
  takeFrames(bytesMax = ROUND_BYTES): Uint8Array[] {
    if (this.#handle === 0) return [];
    const count = this.calls.link_send(this.#replica, this.#handle, bytesMax);
    if (count === 0) return [];
    const answer = this.core.answer();
    return Array.from({ length: count }, () => answer.bytes());
  }

  /** Returns in how many milliseconds takeFrames() is due, or Infinity. */
  dueIn(): number {
    return this.#handle === 0 ? Infinity : this.calls.link_due_in(this.#replica, this.#handle);
  }

  /** Why the link has ended, if it has. Send its last frames then, close it, and connect again. */
  get error(): SynclineError | undefined {
    if (this.#handle === 0) return closedLink();
    if (this.calls.link_error(this.#handle) === 0) return undefined;
    const answer = this.core.answer();
    return new SynclineError(answer.text() as ErrorCode, answer.text());
  }

  get state(): LinkState {
    if (this.#handle === 0 || this.calls.link_error(this.#handle) !== 0) return 'ended';
    if (this.calls.link_is_established(this.#handle) === 0) return 'greeting';
    return this.calls.link_is_in_sync(this.#handle) === 0 ? 'syncing' : 'synced';
  }

  /** Returns whether the peer has said that all of this version is on its disk. */
  peerHas(keyspace: string, version: Uint8Array): boolean {
    if (this.#handle === 0) return false;
    this.core.input().text(keyspace).bytes(version);
    return this.core.check(this.calls.link_peer_has(this.#handle)) !== 0;
  }

  /** The peer of a quiet link owes nothing. A steady link never falls quiet. */
  get pace(): (typeof PACES)[number] {
    return PACES[this.#handle === 0 ? 0 : this.calls.link_pace(this.#handle)] ?? 'steady';
  }

  /** Asks the peer for an answer, and returns the number for probe(). */
  beginProbe(): number {
    return this.#handle === 0 ? 0 : this.calls.link_begin_probe(this.#handle);
  }

  /** Asks the peer for an answer, once for each higher number. Returns whether it has shown equal data. */
  probe(number: number): boolean {
    return this.#handle !== 0 && this.calls.link_probe(this.#handle, number) !== 0;
  }

  /** Compares data with the peer now, instead of within a second. */
  tick(): void {
    if (this.#handle !== 0) this.calls.link_tick(this.#handle);
  }

  /** Ends the conversation. Further calls have no effect. */
  close(): void {
    const handle = this.#handle;
    if (handle === 0) return;
    this.#handle = 0;
    this.#onClose(this);
    if (!this.core.failure) this.calls.link_close(handle);
  }
}

/** A keeper's link to one of its fronts. It can end without a frame, so tell the front when it has. */
export class FrontLink extends Link {
  /**
   * Opens a keyspace, serves it on this link, and returns the loan for Front.borrow(). Always makes an entry
   * of the journal. The loan must wait for that entry like a frame.
   */
  lend(keyspace: string): Uint8Array {
    return this.lendActor(keyspace).bytes;
  }

  /** Like lend(), but also names the actor. A front that had another one will start over. */
  lendActor(keyspace: string): { bytes: Uint8Array; actor: string } {
    const handle = this.handle;
    this.core.input().name(keyspace);
    this.core.check(this.calls.link_lend(handle));
    const answer = this.core.answer();
    return { bytes: answer.bytes(), actor: answer.text() };
  }
}

function closedLink(): SynclineError {
  return new SynclineError('closed', 'the link was closed');
}
