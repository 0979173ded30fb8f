import type { Core } from '../core/core.js';
import type { Decoder } from '../core/decoder.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import type { ReplicaRef } from '../core/replica.js';
import type { Follower } from './cache.js';
import type { DataCalls } from './calls.js';
import { Observer } from './observer.js';
import { RunningUpdate } from './running-update.js';
import type { Change } from './types.js';

/** How a change stands. Of one that was taken back, a hub may have got a part or all. */
export type Fate = 'waiting' | 'synced' | 'taken back';

/** What a keyspace needs from the database that it belongs to. */
export interface KeyspaceHost {
  /** Runs before each update and seed. Throws if the keyspace takes no writes now. */
  checkWritable(): void;
  /** Runs after each update and seed that succeeded, before its watchers. It may have `changed` nothing. */
  wrote(changed: boolean): Change;
  /** Numbers the changes from 1, if they can be taken back. */
  progress?: { readonly written: number; fateOf(number: number): Fate } | undefined;
  /** Returns the calls of the module that the keyspace makes, if the host follows its writes. */
  callsOf?: ((core: Core) => DataCalls) | undefined;
}

/**
 * Ties a keyspace to a replica in the module, and makes its updates. All objects of the keyspace call through it.
 *
 * bound -> bound to another replica, or -> ended.
 */
export class Binding {
  readonly name: string;
  readonly observer = new Observer();
  readonly #host: KeyspaceHost;
  #core: Core;
  #calls: DataCalls;
  #handle: number;
  #update: RunningUpdate | undefined;
  #isSeeding = false;
  #ended: SynclineError | undefined;

  constructor(replica: ReplicaRef, name: string, host: KeyspaceHost) {
    this.name = name;
    this.#host = host;
    this.#core = replica.core;
    this.#calls = host.callsOf?.(replica.core) ?? replica.core.calls();
    this.#handle = this.#open(replica);
  }

  get core(): Core {
    return this.#core;
  }

  get calls(): DataCalls {
    return this.#calls;
  }

  get handle(): number {
    return this.#handle;
  }

  /** The error that all calls throw, once the keyspace has ended. */
  get ending(): SynclineError | undefined {
    return this.#ended;
  }

  /** The update whose function is running, if any. */
  get runningUpdate(): RunningUpdate | undefined {
    return this.#update;
  }

  /** Whether the running update is a seed. Its id is a hash of its writes, so these must never change. */
  get isSeeding(): boolean {
    return this.#isSeeding;
  }

  /** The number of the running change, or else of the next one. */
  get nextChange(): number {
    return (this.#host.progress?.written ?? 0) + 1;
  }

  fateOf(number: number): Fate {
    return this.#host.progress?.fateOf(number) ?? 'synced';
  }

  // ---- the steps of a call: toRead() or toWrite(), the arguments, the call, and answer() or wrote() ----

  toRead(): this {
    if (this.#ended) throw this.#ended;
    if (this.#core.failure) throw this.#core.failure;
    if (this.#core.isUpdating && !this.#update) {
      throw new SynclineError(
        'invalid_argument',
        `the keyspace "${this.name}" can't be used inside an update of another one: use it before or after`,
      );
    }
    return this;
  }

  toWrite(): this {
    this.toRead();
    if (!this.#update) this.#host.checkWritable();
    return this;
  }

  /** Like toRead(), for a call that the core doesn't allow inside an update. */
  outsideUpdate(call: string): this {
    if (this.#update) throw new SynclineError('invalid_argument', `call ${call} outside of an update`);
    return this.toRead();
  }

  answer(status: number): Decoder {
    this.#core.check(status);
    return this.#core.answer();
  }

  /** Ends a write. If it was a change of its own, tells the host and the watchers. */
  wrote(status: number): Change {
    this.#core.check(status);
    if (this.#update) return this.#update;
    const change = this.#host.wrote(status > 0);
    this.#core.deliver();
    return change;
  }

  /** Returns the result of `read`, which stays the same object until the key changes. */
  cached(key: string, name: string, read: () => unknown, follower?: Follower): unknown {
    return this.#update ? read() : this.observer.cache().value(this, key, name, read, follower);
  }

  // ---- updates ----

  /** Runs `write` as one change, or as a part of the running one. */
  update(write: (update: RunningUpdate) => unknown): Change {
    const outer = this.toWrite().#update;
    if (!outer) return this.#change(write, this.#calls.keyspace_update);
    if (!outer.attempt(() => write(outer))) throw outer.thrown?.value;
    return outer;
  }

  seed(write: (update: RunningUpdate) => unknown): Change {
    this.outsideUpdate('seed()');
    const seed = (update: RunningUpdate) => {
      this.#isSeeding = true;
      try {
        return write(update);
      } finally {
        this.#isSeeding = false;
      }
    };
    try {
      this.toWrite();
    } catch (error) {
      if (!(error instanceof SynclineError) || error.code !== 'denied') throw error;
      return this.#change(seed, this.#calls.keyspace_find_seed); // Apps seed at every start.
    }
    return this.#change(seed, this.#calls.keyspace_seed);
  }

  /** Makes a call that may run `write` any number of times. The host hears of no change. Returns the call's status. */
  request(write: (update: RunningUpdate) => unknown, call: () => number): number {
    let last: RunningUpdate | undefined;
    const run = () => {
      const update = (last = this.#update = new RunningUpdate());
      const hasWritten = update.attempt(() => write(update));
      this.#update = undefined;
      update.cancel();
      return hasWritten;
    };
    try {
      return this.#core.check(this.#core.withWriter(run, call, this.#handle));
    } catch (error) {
      throw error instanceof SynclineError && error.code === 'aborted' && last?.thrown
        ? last.thrown.value
        : error;
    }
  }

  #change(write: (update: RunningUpdate) => unknown, call: (handle: number) => number): Change {
    const update = new RunningUpdate();
    const run = () => write(update);
    let status;
    this.#update = update;
    try {
      status = this.#core.withWriter(() => update.attempt(run), call, this.#handle);
      if (update.thrown) throw update.thrown.value;
      this.#core.check(status);
    } catch (thrown) {
      update.cancel();
      throw thrown;
    } finally {
      this.#update = undefined;
    }
    const change = this.#host.wrote(status > 0);
    update.commit(change);
    this.#core.deliver();
    return change;
  }

  // ---- the replica ----

  rebind(replica: ReplicaRef): void {
    if (this.#ended) return;
    this.#close();
    this.#core = replica.core;
    this.#calls = this.#host.callsOf?.(replica.core) ?? replica.core.calls();
    this.#handle = this.#open(replica);
    this.observer.reset();
  }

  end(error: SynclineError): void {
    if (this.#ended) return;
    this.#ended = error;
    this.#close();
    this.observer.end();
  }

  #open({ core, handle }: ReplicaRef): number {
    if (core.isUpdating)
      throw invalidArgument('no update to be running when a keyspace is opened', this.name);
    return this.observer.attach(core, (id) => {
      core.input().name(this.name);
      return this.#calls.keyspace_open(handle, id);
    });
  }

  #close(): void {
    const [core, calls, handle] = [this.#core, this.#calls, this.#handle];
    const free = () => {
      if (!core.failure) calls.keyspace_close(handle);
    };
    if (core.isUpdating) queueMicrotask(free);
    else free();
  }
}

/** Lets an object reach its keyspace. The objects of an update do so only while it runs. */
export class Scope {
  readonly binding: Binding;
  readonly #update: RunningUpdate | undefined;

  constructor(binding: Binding, update?: RunningUpdate) {
    this.binding = binding;
    this.#update = update;
  }

  toRead(): Binding {
    return this.#alive().toRead();
  }

  toWrite(): Binding {
    return this.#alive().toWrite();
  }

  #alive(): Binding {
    if (this.#update?.isRunning === false) {
      throw new SynclineError(
        'closed',
        "this object belongs to an update that has ended: use the keyspace's",
      );
    }
    return this.binding;
  }
}
