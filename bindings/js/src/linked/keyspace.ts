import type { Delivery, Dot } from '../core/delivery.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import type { ReplicaRef } from '../core/replica.js';
import type { KeyspaceHost } from '../data/binding.js';
import { BoundedCounter } from '../data/bounded-counter.js';
import { integer } from '../data/document-json.js';
import { type AnySchema, Keyspace, type Transaction } from '../data/keyspace.js';
import type { Change, Rejection, WaitingEdit } from '../data/types.js';
import { Attachment, type FileContext } from '../files/attachment.js';
import type { FileSource } from '../files/types.js';
import { attach, contentOf, whenUploaded } from '../files/uploads.js';
import { Listeners } from '../link/listeners.js';
import type { Verdict } from '../link/progress.js';
import { untilAborted } from '../link/until.js';
import { KeyspaceEdits, shownEdit } from './edits.js';
import { KeyspacePresence, type Presence } from './presence.js';
import { checkedWait, type WaitCalls, type WaitOptions, Waits } from './waits.js';

/** What a keyspace with links needs from its database. */
export interface LinkedHost extends KeyspaceHost {
  readonly files: FileContext;
  /** Says that links may have frames, or an earlier deadline. The host must send soon, but not inside this call. */
  pump(): void;
  delivery(): Delivery;
  watchStatus(notify: () => void): () => void;
  whenLoaded(options: WaitOptions): Promise<void>;
  catchUp(options: WaitOptions): Promise<void>;
}

export interface ConfirmOptions extends WaitOptions {
  /** How many members must have the data; a majority if absent. */
  quorum?: 'majority' | 'all' | number;
}

export interface Reached {
  /** How many members have the data on disk. */
  readonly heldBy: number;
  /** How many members there are. */
  readonly of: number;
}

const unjudged: Verdict = () =>
  Promise.reject(
    new SynclineError(
      'invalid_argument',
      "this keyspace isn't judged: add its prefix to the option `judged`",
    ),
  );
const nothingToJudge: Verdict = () => Promise.resolve(null);

/** A keyspace of a database that has peers. It adds presence, and calls that wait for the peers. */
export class LinkedKeyspace<Schema = AnySchema> extends Keyspace<Schema> {
  readonly #presence: KeyspacePresence;
  readonly #edits: KeyspaceEdits;
  readonly #host: LinkedHost;
  readonly #waits: Waits;
  readonly #files: FileContext;
  readonly #ruleListeners = new Listeners();
  readonly #catchUps = new Set<AbortController>();
  #rulesRevision: number | undefined;
  #replica: ReplicaRef | undefined;

  /** @internal */
  constructor(replica: ReplicaRef, name: string, host: LinkedHost) {
    super(replica, name, host);
    const pump = () => {
      host.pump();
    };
    this.#replica = replica;
    this.#host = host;
    this.#files = { ...host.files, checkOpen: () => void this.binding.toRead() };
    this.#waits = new Waits(pump);
    this.#edits = new KeyspaceEdits(this.binding);
    this.#presence = new KeyspacePresence(pump);
    this.#presence.attach(replica.core, this.handle);
    this.#presence.tend();
  }

  /** How the keyspace stands with the hub. It is frozen, and the same object until it changes. */
  get delivery(): Delivery {
    return this.#host.delivery();
  }

  /** Calls `notify` after `delivery` has changed. Returns a function that stops the calls. */
  watchDelivery(notify: (delivery: Delivery) => void): () => void {
    let last = this.delivery;
    return this.#host.watchStatus(() => {
      if (last !== this.delivery) notify((last = this.delivery));
    });
  }

  /**
   * Resolves when the first sync has come, and this tab can read its data. From then on it resolves at once, also
   * offline. Waits without a limit unless `timeout` is given. Rejects with `denied` without access, with `limit`
   * beyond a quota, and with `no_peer` if there is no hub or the hub doesn't hold the keyspace.
   */
  loaded(options: WaitOptions = {}): Promise<void> {
    return this.#host.whenLoaded(options);
  }

  /**
   * Returns whether the user's access and the write rules allow writing the key, as a hub said last. Works offline,
   * and returns true before the first connection. A schema may still refuse a value.
   */
  mayWrite(key: string): boolean {
    return this.#allows('mayWrite()', key);
  }

  /** Like mayWrite(), but asks about erasing the key. */
  mayRemove(key: string): boolean {
    return this.#allows('mayRemove()', key);
  }

  /** Calls `notify` when mayWrite() or mayRemove() may have new answers. Returns a function that stops the calls. */
  watchRules(notify: () => void): () => void {
    let { access } = this.delivery;
    this.#rulesRevision ??= -1;
    const stops = [
      this.#ruleListeners.add(notify),
      this.watchDelivery((now) => {
        if (access === now.access) return;
        ({ access } = now);
        notify();
      }),
    ];
    return () => stops.forEach((stop) => stop());
  }

  /**
   * Stores a file on this device, and returns its reference. Write that string into any value of this keyspace. Works
   * offline; the upload begins as soon as a hub is connected. The default of `type` is that of a Blob.
   *
   * Rejects with `too_large` beyond 1 GiB, with `denied`, `disk_full`, `storage` or `invalid_argument`, or with the
   * error of the stream. Nothing is stored then.
   */
  async attach(source: FileSource, type?: string): Promise<string> {
    return attach({ ...this.#files, checkOpen: () => void this.binding.toWrite() }, this.name, source, type);
  }

  /** Returns a handle on a file, and downloads nothing. Throws `invalid_argument` for a malformed reference. */
  file(reference: string): Attachment {
    return new Attachment(this.#files, this.name, reference);
  }

  /** Attaches a file of another keyspace here, so that its reference works in both. Fetches it first if needed. */
  async copyFile(from: Attachment, options: WaitOptions = {}): Promise<void> {
    if (!(from instanceof Attachment)) throw invalidArgument('the result of file()', from);
    if (!from.status().readable) await from.fetch(options);
    const { signal } = checkedWait(options);
    if (
      (await untilAborted(signal, () => this.attach(contentOf(from, signal), from.type))) !== from.reference
    )
      throw new SynclineError('damaged', "the file's bytes don't match its hash: evict it, and try again");
  }

  /**
   * Resolves when a hub has stored the files that wait in this keyspace now. Waits without a limit unless `timeout`
   * is given. Rejects with the obstacle of a refused file, whose bytes stay, and with `no_peer` without a hub. A file
   * whose last reference is erased no longer waits.
   */
  uploaded(options: WaitOptions = {}): Promise<void> {
    return whenUploaded(this.#files, this.name, options);
  }

  /**
   * Returns the updates of all writers that the judge hasn't answered, in the order of judging. The array is frozen,
   * and the same until an edit or a verdict comes. Throws `invalid_argument` unless the option `judged` covers the
   * keyspace.
   */
  waitingEdits(): readonly WaitingEdit[] {
    return this.#edits.waiting();
  }

  /** Like waitingEdits(), but returns the rejections that no writer has dismissed, oldest first. */
  rejections(): readonly Rejection[] {
    return this.#edits.rejections();
  }

  /** Removes a rejection for all devices. Works offline. Throws `invalid_argument` if there is none with this id. */
  dismissRejection(id: string): Change {
    const key = `$rejected/${id}`;
    if (!this.#edits.isJudged || !this.has(key)) throw invalidArgument('the id of a rejection', id);
    return this.erase(key);
  }

  /** Calls `notify` when waitingEdits() or rejections() may have changed. Returns a function that stops the calls. */
  watchEdits(notify: () => void): () => void {
    return this.#edits.watch(notify);
  }

  /** @internal */
  get isJudged(): boolean {
    return this.#edits.isJudged;
  }

  /** @internal Returns the wait for the verdict on the update that has just ended. */
  verdictOnLast(changed: boolean): Verdict {
    if (!this.#edits.isJudged) return unjudged;
    if (!changed) return nothingToJudge;
    const version = this.#edits.lastVersion();
    return async ({ timeout = Infinity, ...options }) => {
      const [replica, handle] = this.#bound();
      const begin = (calls: WaitCalls, ms: number) => {
        replica.core.input().bytes(version);
        return calls.wait_verdict(replica.handle, handle, ms);
      };
      const rejection = (await this.#waits.add(
        replica,
        { begin },
        { timeout, ...options },
      )) as Rejection | null;
      return rejection && shownEdit(rejection);
    };
  }

  /** @internal */
  lastDot(): Dot {
    return this.#edits.lastDot();
  }

  /** Cursors, and who is here. */
  get presence(): Presence {
    return this.#presence;
  }

  /**
   * Resolves when enough members of the cluster have on disk all that this tab has now. Rejects with `timeout`,
   * and the data may still spread then. Rejects with `invalid_argument` if this tab knows too few members.
   */
  async confirm({ quorum = 'majority', ...options }: ConfirmOptions = {}): Promise<Reached> {
    const members = countOf(quorum);
    const [replica, handle] = this.#bound();
    const reached = this.#waits.add(
      replica,
      { begin: (calls, ms) => calls.wait_confirm(handle, ms, members) },
      options,
    );
    return (await reached) as Reached;
  }

  /**
   * Resolves when this tab has all that its hub had at the call. If the cluster has members, waits for all that a
   * majority of them had instead. In an agreed keyspace, reads then see each change that was decided before the call.
   * Rejects with `timeout`, like loaded() if the hub doesn't serve the keyspace, or in an agreed one like agree().
   */
  async catchUp(options: WaitOptions = {}): Promise<void> {
    const { signal } = checkedWait(options);
    const [replica, handle] = this.#bound();
    signal?.throwIfAborted();
    const call = new AbortController();
    const abort = () => call.abort(signal?.reason);
    const own = { ...options, signal: call.signal };
    signal?.addEventListener('abort', abort);
    this.#catchUps.add(call);
    try {
      if (!this.name.startsWith('agreed/')) await this.#host.catchUp(own);
      else await this.#waits.add(replica, { begin: (calls, ms) => calls.wait_catch_up(handle, ms) }, own);
    } finally {
      this.#catchUps.delete(call);
      signal?.removeEventListener('abort', abort);
    }
  }

  /**
   * Like update(), but for an agreed keyspace, whose voters decide each change. It takes effect as if nothing
   * else had run since `write` read. So `write` runs again if what it read has changed, and should have no other
   * effects. If it throws on current data, the promise rejects with its exception.
   *
   * Rejects with `no_peer`, without an effect, if no voter can be asked. After a `timeout` or an abort, the
   * change may still take effect.
   */
  async agree(write: (tx: Transaction<Schema>) => void, options: WaitOptions = {}): Promise<void> {
    const poll = this.requester(write);
    const [replica, handle] = this.#bound();
    await this.#waits.add(replica, { begin: (calls, ms) => calls.wait_agree(handle, ms), poll }, options);
  }

  /** Resolves with the id under which this tab writes here, once it is on disk. Others can give it rights. */
  async reserveActor(): Promise<string> {
    const to = this.binding.outsideUpdate('reserveActor()').toWrite();
    const actor = to.answer(to.calls.keyspace_reserve_actor(to.handle)).text();
    await this.#host.wrote(true).saved();
    return actor;
  }

  /**
   * Resolves when this tab can spend `amount` of a bounded counter, which a key or a handle names. If it lacks
   * rights, asks the hub and the other tabs once. Rejects with `no_peer` or `timeout`; what has arrived stays.
   */
  async requestRights(
    counter: string | BoundedCounter,
    amount: number | bigint,
    options: WaitOptions = {},
  ): Promise<void> {
    const address = (counter instanceof BoundedCounter ? counter : this.boundedCounter(counter)).addressIn(
      this.binding.toWrite(),
    );
    if (!address) throw invalidArgument(`a counter of the keyspace "${this.name}"`, counter);
    const [replica, handle] = this.#bound();
    const begin = (calls: WaitCalls, ms: number) => {
      address.writeTo(replica.core.input()).value(integer(amount));
      return calls.wait_rights(replica.handle, handle, address.kind, ms);
    };
    await this.#waits.add(replica, { begin }, options);
  }

  /** @internal Whether an incoming change could end a wait, or bring a verdict. */
  get awaitsChanges(): boolean {
    return !this.#waits.isEmpty || this.isJudged;
  }

  /** @internal Takes what links have brought. Call it after they have received, run or ended. */
  tend(): void {
    this.#waits.tend();
    this.#presence.tend();
    this.#edits.tend();
    if (this.#rulesRevision === undefined || !this.#replica) return;
    const revision = this.binding.calls.rules_revision(this.handle);
    if (revision !== this.#rulesRevision) this.#ruleListeners.tell();
    this.#rulesRevision = revision;
  }

  /** @internal Notes that the front has started over. Call it before watchers run. */
  handleNewCopy(): void {
    this.#presence.showAgain();
    this.binding.observer.sumUp();
  }

  /** @internal */
  override rebind(replica: ReplicaRef): void {
    if (!this.#replica) return;
    this.#waits.end(
      new SynclineError('closed', 'the keyspace has started over; an agreed change may still take effect'),
    );
    this.#presence.detach();
    this.#replica = replica;
    super.rebind(replica);
    this.#edits.reset();
    this.#presence.attach(replica.core, this.handle);
  }

  /** @internal */
  override end(error: SynclineError): void {
    this.#replica = undefined;
    this.#waits.end(error);
    for (const call of this.#catchUps) call.abort(error);
    this.#presence.end(error);
    super.end(error);
  }

  #allows(call: 'mayWrite()' | 'mayRemove()', key: string): boolean {
    const { core, calls, handle } = this.binding.outsideUpdate(call);
    core.input().name(key);
    const isAllowed = core.check(calls.rules_allow(handle, Number(call === 'mayRemove()'))) !== 0;
    // A tab's replica knows only what its keeper allows.
    const { access } = this.delivery;
    return isAllowed && access !== 'read' && access !== 'none';
  }

  /** Returns the replica and the keyspace's handle. Throws if the keyspace has ended. */
  #bound(): [ReplicaRef, number] {
    const handle = this.handle;
    if (!this.#replica) throw new SynclineError('closed', 'the keyspace is being closed');
    return [this.#replica, handle];
  }
}

/** Returns the quorum as wait_confirm() takes it. */
function countOf(quorum: 'majority' | 'all' | number): number {
  if (quorum === 'majority') return -1;
  if (quorum === 'all') return -2;
  if (!Number.isInteger(quorum) || quorum < 0) throw invalidArgument("'majority', 'all' or a count", quorum);
  return Math.min(quorum, 2 ** 31 - 1);
}
