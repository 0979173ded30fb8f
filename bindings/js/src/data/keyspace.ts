import { invalidArgument, SynclineError } from '../core/errors.js';
import { checked, refuseMore } from '../core/options.js';
import type { ReplicaRef } from '../core/replica.js';
import { Binding, type KeyspaceHost, Scope } from './binding.js';
import { Address } from './calls.js';
import type { Doc } from './doc.js';
import { DocumentJson } from './document-json.js';
import { valueFollower } from './following.js';
import { Handles } from './handles.js';
import type { List } from './list.js';
import type { RunningUpdate } from './running-update.js';
import {
  type Batch,
  type Change,
  type Frozen,
  type TypeName,
  typeNamed,
  type WatchOptions,
} from './types.js';

/** Gives each key the type of its data. A pattern covers many keys: `{ [key: `order/${string}`]: Order }`. */
export type AnySchema = Record<string, unknown>;
type KeyOf<Schema> = keyof Schema & string;

const addressOfKey = (key: string) => new Address(key);

/**
 * The reads and writes of a keyspace. A key gets its type from its first write. Calls of another type then fail
 * with `wrong_type`, except that `doc()` reads no document there. `get()` reads any type, and `types()` names it.
 *
 * Inside an update, reads see its writes. If a write fails there, so does the whole update.
 */
export class Transaction<Schema = AnySchema> extends Handles {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    super(scope, addressOfKey);
    this.#scope = scope;
  }

  /**
   * Returns what the key has as plain data, or undefined. It is frozen, and the same object until it changes.
   * Parts that haven't changed stay the same objects, too.
   *
   * If replicas gave one key different types at the same time, it is `{ $types: { text: ..., document: ... } }`.
   */
  get<Key extends KeyOf<Schema>>(key: Key): Frozen<Schema[Key]> | undefined;
  get<T = unknown>(key: string): Frozen<T> | undefined;
  get(key: string): unknown {
    const from = this.#scope.toRead();
    const read = () => {
      from.core.input().name(key);
      return from.answer(from.calls.read_place(from.handle, 0)).read();
    };
    return from.cached(key, 'key', read, valueFollower);
  }

  /** Returns the keys that begin with `prefix`, in the order of their bytes. It is the same array until it changes. */
  keys(prefix = ''): readonly string[] {
    const from = this.#scope.toRead();
    const list = () => {
      from.core.input().name(prefix);
      return from.answer(from.calls.read_keys(from.handle)).read() as string[];
    };
    if (from.runningUpdate) return list();
    if (typeof prefix !== 'string') throw invalidArgument('a string', prefix);
    const { keys } = from.observer.cache().listings(prefix);
    return keys.read({ list, has: (key) => this.has(key) }, (key) => key);
  }

  has(key: string): boolean {
    return this.types(key).length > 0;
  }

  /** Returns the types of the objects under a key. Usually there is one. */
  types(key: string): readonly TypeName[] {
    const from = this.#scope.toRead();
    from.core.input().name(key);
    return (from.answer(from.calls.read_types(from.handle)).read() as number[]).map(typeNamed);
  }

  /** Removes all that is under the key. */
  erase(key: string, ...more: []): Change {
    refuseMore('erase()', more);
    const to = this.#scope.toWrite();
    to.core.input().name(key);
    return to.wrote(to.calls.erase_key(to.handle));
  }

  /**
   * Writes a plain value of at most 16 KiB as a new document, and returns its key: `prefix`, a random part, and the
   * value's hash. If the rules seal such keys, no user can change or erase it.
   */
  seal(prefix: string, value: unknown, ...more: []): string {
    refuseMore('seal()', more);
    if (typeof prefix !== 'string') throw invalidArgument('a string', prefix);
    const { text } = new DocumentJson(value);
    // The module gets the random part, so that a tab which repeats this write makes the same key.
    const digits = Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => (byte & 15).toString(16));
    const to = this.#scope.toWrite();
    to.core
      .input()
      .name(prefix + digits.join(''))
      .text(text);
    const status = to.calls.seal_record(to.handle);
    const key = to.answer(status).text();
    to.wrote(status);
    return key;
  }

  override doc<Key extends KeyOf<Schema>>(key: Key): Doc<Schema[Key]>;
  override doc<T = unknown>(key: string): Doc<T>;
  override doc(key: string, ...more: []): unknown {
    refuseMore('doc()', more);
    return super.doc(key);
  }

  override list<Key extends KeyOf<Schema>>(
    key: Key,
  ): List<Schema[Key] extends readonly (infer T)[] ? T : unknown>;
  override list<T = unknown>(key: string): List<T>;
  override list(key: string): unknown {
    return super.list(key);
  }
}

const unsaved = () => Promise.reject(new SynclineError('storage', 'this replica is only in memory'));
const changeInMemory: Change = { saved: unsaved, synced: unsaved, judged: unsaved };
const hostInMemory: KeyspaceHost = { checkWritable: () => undefined, wrote: () => changeInMemory };

/** Data that replicas share under one name. All reads and writes are synchronous, and work offline. */
export class Keyspace<Schema = AnySchema> extends Transaction<Schema> {
  readonly #binding: Binding;

  /** @internal */
  constructor(replica: ReplicaRef, name: string, host = hostInMemory) {
    const binding = new Binding(replica, name, host);
    super(new Scope(binding));
    this.#binding = binding;
  }

  get name(): string {
    return this.#binding.name;
  }

  /**
   * Runs `write`, and commits what it wrote as one atomic change. Watchers run before this returns.
   *
   * If `write` throws, nothing is written, and the caller gets the exception. `write` can't be async, or use
   * another keyspace. An update inside an update is a part of the outer one.
   */
  update(write: (tx: Transaction<Schema>) => void): Change {
    return this.#binding.update(this.#writer(write));
  }

  /**
   * Like update(), but for defaults that every replica writes. They exist once, each other write beats them, and
   * erased ones never come back. Call it at every start, before other writes.
   *
   * `write` runs twice, on an empty keyspace. It must make the same calls in the same order on all replicas.
   */
  seed(write: (tx: Transaction<Schema>) => void): Change {
    return this.#binding.seed(this.#writer(write));
  }

  /**
   * Calls `notify` for each later change of keys that begin with `prefix`, made here or by a peer. Returns a
   * function that ends the watch.
   *
   * `notify` may read and write, and may read a newer state than that of its batch. If it throws, the exception
   * is reported as uncaught, and the change stays.
   */
  watch(prefix: string, notify: (batch: Batch) => void, options: WatchOptions = {}): () => void {
    if (typeof notify !== 'function') throw invalidArgument('a function', notify);
    const { observer } = this.#binding.outsideUpdate('watch()');
    const { exact = false, details = true } = checked(options, [], ['exact', 'details']);
    return observer.watch({ prefix, isExact: exact, needsDetails: details, notify, seen: observer.newest() });
  }

  /** Returns all keys that begin with `prefix` as JSON, exactly as the native library and the daemon write it. */
  toJson(prefix = ''): string {
    const from = this.#binding.outsideUpdate('toJson()');
    from.core.input().name(prefix);
    return from.answer(from.calls.keyspace_json(from.handle)).text();
  }

  /** Returns the keys whose documents have conflicts(), even erased ones. It reads only what has changed. */
  keysWithConflicts(prefix = ''): readonly string[] {
    const from = this.#binding.outsideUpdate('keysWithConflicts()');
    from.core.input().name(prefix);
    return from.answer(from.calls.keyspace_conflicts(from.handle)).read() as string[];
  }

  /** Returns a hash of all changes and all data. Replicas with equal digests have equal data. */
  digest(): string {
    const from = this.#binding.outsideUpdate('digest()');
    from.calls.keyspace_digest(from.handle);
    return from.core.answer().text();
  }

  /** @internal Returns how many ids have written to the keyspace. */
  writers(): number {
    const from = this.#binding.outsideUpdate('writers()');
    return from.calls.keyspace_writers(from.handle);
  }

  /** @internal For the parts of this package that make their own calls of the module. */
  get binding(): Binding {
    return this.#binding;
  }

  /** @internal The address of the module's KeyspaceHandle. */
  get handle(): number {
    return this.#binding.toRead().handle;
  }

  /** @internal Shows the keyspace of another replica from now on. Watchers get a `reset` batch. */
  rebind(replica: ReplicaRef): void {
    this.#binding.rebind(replica);
  }

  /** @internal Ends all watches, and makes each later call throw `error`. */
  end(error: SynclineError): void {
    this.#binding.end(error);
  }

  /** @internal Returns a function that makes a call of the module, which may run `write` to ask voters. */
  protected requester(write: (tx: Transaction<Schema>) => void): (call: () => number) => number {
    const writer = this.#writer(write);
    return (call) => this.#binding.request(writer, call);
  }

  #writer(write: (tx: Transaction<Schema>) => unknown): (update: RunningUpdate) => unknown {
    if (typeof write !== 'function') throw invalidArgument('a function', write);
    return (update) => write(new Transaction(new Scope(this.#binding, update)));
  }
}
