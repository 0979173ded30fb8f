// The two kinds of replicas in a browser: a keeper with a journal, and a front in memory for each tab. Nothing
// here has timers or does I/O. sync/border/README.md explains the rules.
import { discard } from './buffers.js';
import type { Core } from './core.js';
import type { CallArguments, Command, Dot, GivenUp } from './delivery.js';
import { invalidArgument, SynclineError } from './errors.js';
import { FrontLink, Link } from './link.js';
import type { Delivery, SyncSummary } from './records.js';
import { closeReplica, type ReplicaRef } from './replica.js';

export { FrontLink, Link, type LinkState } from './link.js';

interface ReplicationCalls {
  journal_buffer(size: number): number;
  journal_open(onDamage: number, mayBeCopy: number): number;
  journal_close(journal: number): void;
  journal_has_dropped(journal: number): number;
  journal_take(journal: number, keeper: number, compacts: number): number;
  keeper_open(journal: number, judged: number): number;
  keeper_write_as(keeper: number): number;
  keeper_call(keeper: number): number;
  keeper_keyspaces(keeper: number): void;
  keeper_given_up(keeper: number): void;
  keeper_evicted(keeper: number): void;
  keeper_locked(keeper: number): void;
  keeper_grants_revision(keeper: number): number;
  keeper_delivery(keeper: number): void;
  keeper_knows_loss(keeper: number): number;
  keeper_is_unserved(keeper: number): number;
  keeper_plain_access(keeper: number): number;
  keeper_plain_at(keeper: number): number;
  keeper_news(keeper: number): number;
  keeper_check_loading(keeper: number): number;
  keeper_check_judged(keeper: number): number;
  keeper_note_denied(keeper: number): void;
  keeper_needs_login(keeper: number, on: boolean): void;
  keeper_fate(keeper: number, counter: number): number;
  keeper_keep_unsaved(keeper: number): number;
  front_unsaved_values(front: number): void;
  keyspace_open(keeper: number, id: number): number;
  keyspace_close(keyspace: number): void;
  copy_head(journal: number, isNeeded: boolean): number;
  copy_leaves(journal: number): void;
  paste_head(front: number): number;
  paste_leaves(front: number): void;
  front_open(judged: number): number;
  front_borrow(front: number): number;
  device_version(device: number): void;
  device_has(device: number): number;
  device_pending(device: number): number;
  device_drop(device: number): number;
  link_to_hub(keeper: number, idleMs: number): number;
  link_to_front(keeper: number, slot: number, onlyReads: boolean): number;
  link_to_keeper(front: number): number;
}

/** How many fronts a keeper can have at once. Their slots are numbered from 0 on. */
export const SLOTS_MAX = 48;

const ACTOR_BYTES = 16;
/** Saved entries take up to half as much again as their data, which the module limits to half of this. */
export const JOURNAL_BYTES_MAX = 2 ** 30;
/** The copies of one message may have so many bytes, because browsers limit its size. */
export const COPY_BYTES_MAX = 96 << 20;

// In the order of the enums in C++.
const fates = ['unknown', 'waiting', 'delivered', 'set-aside'] as const;
const onDamage = { fail: 0, dropUnfinishedEnd: 1, keepBeginning: 2 } as const;

/** Where a replica records its edits, and under which name. */
export interface Recording {
  readonly name: string;
  readonly judged?: readonly string[] | undefined;
}

/** With each of these options, the keeper may have to write and lend under fresh actors. */
export interface JournalOptions {
  /** Drops a last entry that was written only in part, as a crash leaves it in a file. */
  mayBeTorn?: boolean;
  /** Keeps the entries before the first damaged one. Saved changes may be lost. */
  salvage?: boolean;
  /** Says that another process may have continued these entries. */
  mayBeCopy?: boolean;
}

export interface JournalEntry {
  bytes: Uint8Array;
  /** The entry has the whole store. Delete all earlier entries in the transaction that saves it. */
  replaces: boolean;
}

/** A keyspace as a keeper has it; see module/keyspace_copy.cc. */
export interface KeyspaceCopy {
  readonly head: Uint8Array;
  readonly leaves: readonly Uint8Array[];
}

/** What keepers and fronts have in common: each is a device of one peer. */
abstract class Device {
  readonly replica: ReplicaRef;
  protected readonly core: Core;
  protected readonly calls: ReplicationCalls;
  readonly #links = new Set<Link>();
  #isClosed = false;

  protected constructor(core: Core, handle: number) {
    this.replica = { core, handle };
    this.core = core;
    this.calls = core.calls();
  }

  /** Returns what the replica has in a keyspace, for Link.peerHas(). */
  version(keyspace: string): Uint8Array {
    this.calls.device_version(this.about(keyspace));
    return this.core.answer().bytes();
  }

  /** Returns the entries of version(). Version::to_bytes() in crdt/version.cc has their format. */
  lastDots(keyspace: string): Dot[] {
    const bytes = this.version(keyspace);
    let at = 0;
    const varint = (): number => {
      const byte = bytes[at++] ?? 0;
      return byte < 128 ? byte : byte - 128 + 128 * varint();
    };
    return Array.from({ length: varint() }, () => ({
      actor: bytes.slice(at, (at += ACTOR_BYTES)),
      counter: varint(),
    }));
  }

  /** Returns whether the keyspace has no change. A version begins with the number of its writers. */
  isEmpty(keyspace: string): boolean {
    return this.version(keyspace)[0] === 0;
  }

  /** Closes the replica and its links. Further calls of close() have no effect, and others throw `closed`. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const link of this.#links) link.close();
    closeReplica(this.replica);
  }

  protected get isClosed(): boolean {
    return this.#isClosed;
  }

  protected get handle(): number {
    if (this.#isClosed) throw new SynclineError('closed', 'the replica was closed');
    return this.replica.handle;
  }

  /** Makes the keyspace the input of the next call, and returns the replica's handle. */
  protected about(keyspace: string): number {
    this.core.input().name(keyspace);
    return this.handle;
  }

  protected adopt<Kind extends Link>(
    kind: new (...parts: ConstructorParameters<typeof Link>) => Kind,
    handle: number,
  ): Kind {
    const link = new kind(this.replica, handle, (closed) => this.#links.delete(closed));
    this.#links.add(link);
    return link;
  }
}

/**
 * The replica that is on disk. It is a device of the hub, and serves the fronts.
 *
 * Nothing may leave it before it is saved. So take frames and loans first, and then call takeEntry(). Send them
 * when that entry and all earlier ones are on disk. If saving fails, close the keeper and open the journal again.
 */
export class Keeper extends Device {
  /** Another id than before means that the journal was evicted or removed. */
  readonly storeId: string;
  /** Whether open() has dropped a part of the journal. */
  readonly wasSalvaged: boolean;
  readonly #journal: number;
  #setAside: string | undefined;
  #grants = { revision: -1, mine: '[]' };
  #evicted = { revision: -1, names: new Set<string>() };
  #locked = { revision: -1, names: new Set<string>() };
  /** The locks that takeGivenUp() has seen. */
  #reportedLocks = this.#locked.names;
  /** Whether earlier entries have the data of an evicted keyspace. */
  #mustCompact = false;
  #name = '';

  private constructor(core: Core, handle: number, journal: number, storeId: string) {
    super(core, handle);
    this.#journal = journal;
    this.storeId = storeId;
    this.wasSalvaged = this.calls.journal_has_dropped(journal) !== 0;
  }

  /**
   * Opens the saved entries, which may be cut anywhere. Without any, makes a new store. Throws `damaged`,
   * `too_large`, or `unsupported` for a newer format.
   */
  static open(
    core: Core,
    entries: readonly Uint8Array[],
    options: JournalOptions = {},
    recording?: Recording,
  ): Keeper {
    const calls = core.calls<ReplicationCalls>();
    const size = entries.reduce((sum, entry) => sum + entry.length, 0);
    if (size > JOURNAL_BYTES_MAX) throw new SynclineError('too_large', 'the stored data has more than 1 GiB');
    let at = calls.journal_buffer(size);
    for (const entry of entries) {
      core.memory.set(entry, at);
      at += entry.length;
    }
    const ifTorn = options.mayBeTorn ? onDamage.dropUnfinishedEnd : onDamage.fail;
    const choice = options.salvage ? onDamage.keepBeginning : ifTorn;
    const journal = handleOf(core, calls.journal_open(choice, Number(options.mayBeCopy ?? false)));
    try {
      const handle = handleOf(core, calls.keeper_open(journal, passRecording(core, recording)));
      return new Keeper(core, handle, journal, core.answer().text());
    } catch (error) {
      if (!core.failure) calls.journal_close(journal);
      throw error;
    }
  }

  /**
   * Writes and lends under the actors of this name, such as `user:ada`, and returns their prefix. Call it
   * after each open(), before there are links.
   */
  writeAs(cluster: string, name: string): Uint8Array {
    this.core.input().text(cluster).text(name);
    this.core.check(this.calls.keeper_write_as(this.handle));
    this.#name = name;
    return this.core.answer().bytes();
  }

  /** Returns what must be saved now. A new store always has a first entry. */
  takeEntry({ compact = false }: { compact?: boolean } = {}): JournalEntry | undefined {
    const size = this.calls.journal_take(this.#journal, this.handle, Number(compact || this.#mustCompact));
    this.#mustCompact = false;
    if (size === 0) return undefined;
    const answer = this.core.answer();
    const at = answer.number();
    const entry = { bytes: this.core.memory.slice(at, at + size), replaces: answer.flag() };
    this.calls.journal_buffer(0);
    return entry;
  }

  connectHub({ cluster = 'default', idleMs = 0 }: { cluster?: string; idleMs?: number } = {}): Link {
    this.core.input().text(cluster);
    return this.adopt(Link, this.calls.link_to_hub(this.handle, idleMs));
  }

  /**
   * Ends the slot's former link. The new one serves only the keyspaces that are lent on it. A front that `onlyReads`
   * keeps its changes for a later link.
   */
  connectFront(slot: number, { onlyReads = false } = {}): FrontLink {
    if (!Number.isInteger(slot) || slot < 0 || slot >= SLOTS_MAX)
      throw invalidArgument(`a slot from 0 to ${String(SLOTS_MAX - 1)}`, slot);
    this.core.input().text(this.#name);
    return this.adopt(FrontLink, this.calls.link_to_front(this.handle, slot, onlyReads));
  }

  /**
   * Returns a copy for the front, unless it would exceed `bytesMax`. If a pass does better, returns one only if it
   * `isNeeded`. Call it right after the keyspace was lent.
   */
  copy(keyspace: string, { isNeeded = false, bytesMax = COPY_BYTES_MAX } = {}): KeyspaceCopy | undefined {
    this.about(keyspace);
    if (this.calls.copy_head(this.#journal, isNeeded) === 0) return undefined;
    const [head, leaves] = [this.core.answer().bytes(), [] as Uint8Array[]];
    for (let next = new Uint8Array(), size = 0; size < bytesMax;) {
      this.core.input().text(keyspace).bytes(next);
      this.calls.copy_leaves(this.#journal);
      const answer = this.core.answer();
      const piece = answer.bytes();
      leaves.push(piece);
      size += piece.length;
      next = answer.bytes();
      if (next.length === 0) return { head, leaves };
    }
    discard(leaves);
    return undefined;
  }

  /** Syncs the keyspace from now on. */
  openKeyspace(keyspace: string): void {
    this.calls.keyspace_close(this.calls.keyspace_open(this.about(keyspace), 0));
  }

  keyspaces(): readonly string[] {
    this.calls.keeper_keyspaces(this.handle);
    return this.core.answer().read() as readonly string[];
  }

  has(keyspace: string): boolean {
    return this.delivery(keyspace).keyspace !== '';
  }

  /** Is also right after a restart without a hub. Its `keyspace` is empty if the keeper lacks the keyspace. */
  delivery(keyspace: string): Delivery {
    this.calls.keeper_delivery(this.about(keyspace));
    return this.core.answer().read() as Delivery;
  }

  /** Returns whether the hub lacks changes of other writers that it once had. It may only be behind. */
  knowsLoss(keyspace: string): boolean {
    return this.calls.keeper_knows_loss(this.about(keyspace)) !== 0;
  }

  /** Returns whether the last hub left out a keyspace that this device has loaded, and gave no reason. */
  isUnserved(keyspace: string): boolean {
    return this.calls.keeper_is_unserved(this.about(keyspace)) !== 0;
  }

  /** Returns 0 unless all is well with a keyspace. Equal other numbers mean equal delivery() and knowsLoss(). */
  plainState(keyspace: string): number {
    return this.calls.keeper_plain_access(this.about(keyspace));
  }

  /** Needs no JSON while all is well. */
  summary(): SyncSummary {
    const time = this.calls.keeper_plain_at(this.handle);
    if (time < 0) return JSON.parse(this.call('summary')) as SyncSummary;
    return { safe: true, current: true, current_at: time, problems: [] };
  }

  /**
   * Returns the keyspaces that were opened or dropped since the last call, or whose delivery() may have changed. Leaves
   * out those of votes. `count` counts all keyspaces, also Syncline's own.
   */
  takeNews(): { count: number; names: readonly string[] } {
    const count = this.calls.keeper_news(this.handle);
    return { count, names: this.core.answer().read() as readonly string[] };
  }

  /** Throws if the keyspace's first sync can't come at present. */
  checkLoading(keyspace: string): void {
    this.core.check(this.calls.keeper_check_loading(this.about(keyspace)));
  }

  /** Throws if the hub lets this keeper only read the keyspace, because it lacks the option `judged`. */
  checkJudged(keyspace: string): void {
    this.core.check(this.calls.keeper_check_judged(this.about(keyspace)));
  }

  /** Notes that the hub doesn't let this user in. Close the link first. */
  noteDenied(): void {
    this.calls.keeper_note_denied(this.handle);
  }

  setNeedsLogin(on: boolean): void {
    this.calls.keeper_needs_login(this.handle, on);
  }

  /** Follows a change of this device, also if it has got another dot. */
  fateOf(keyspace: string, { actor, counter }: Dot): (typeof fates)[number] {
    this.core.input().text(keyspace).bytes(actor);
    return fates[this.calls.keeper_fate(this.handle, counter)] ?? 'unknown';
  }

  /** Makes a portable call of the table, and returns its result as JSON. It needs all arguments. */
  call(name: string, given: CallArguments = {}): string {
    const input = this.core.input().text(name);
    for (const [argument, value] of Object.entries(given))
      input.text(argument).value(typeof value === 'string' ? value : Number(value));
    input.text('');
    this.core.check(this.calls.keeper_call(this.handle));
    return this.core.answer().text();
  }

  /** Returns the work that was set aside, as JSON. */
  setAside(): string {
    return (this.#setAside ??= this.call('set_aside'));
  }

  run(command: Command): void {
    this.#setAside = undefined;
    if (command.kind === 'call') this.call(command.name, command.given);
    else if (command.kind === 'keep-unsaved') {
      this.core.input().text(command.of).text(command.values);
      this.core.check(this.calls.keeper_keep_unsaved(this.handle));
    } else if (command.kind === 'drop') this.core.check(this.calls.device_drop(this.about(command.keyspace)));
    else this.call('start_over', { keyspace: command.keyspace, force: command.force ?? false });
  }

  /**
   * Returns the keyspaces that new roles, new rules or a hub's recovery have made the keeper give up. Call it before
   * each takeEntry().
   */
  takeGivenUp(): readonly GivenUp[] {
    this.grants();
    this.calls.keeper_given_up(this.handle);
    const all = this.core.answer().read() as readonly (GivenUp | { kind: 'arrival'; keyspace: string })[];
    for (const { kind } of all) {
      this.#setAside = undefined;
      this.#mustCompact ||= kind === 'evict';
    }
    const givenUp = all.filter((each): each is GivenUp => each.kind !== 'arrival');
    const [former, locks] = [this.#reportedLocks, this.#locks()];
    this.#reportedLocks = locks;
    if (locks !== former)
      for (const keyspace of locks) if (!former.has(keyspace)) givenUp.push({ kind: 'lock', keyspace });
    return givenUp;
  }

  /** Returns the user's roles as JSON. Carries out the evictions that wait, so open the files first. */
  grants(): string {
    const revision = this.calls.keeper_grants_revision(this.handle);
    if (revision !== this.#grants.revision) this.#grants = { revision, mine: this.call('my_grants') };
    return this.#grants.mine;
  }

  isEvicted(keyspace: string): boolean {
    const revision = this.calls.keeper_grants_revision(this.handle);
    if (revision !== this.#evicted.revision) {
      this.calls.keeper_evicted(this.handle);
      this.#evicted = { revision, names: new Set(this.core.answer().read() as string[]) };
    }
    return this.#evicted.names.has(keyspace);
  }

  /** Returns whether the keeper has the keyspace, but may not show it, because the hub denies it to the user. */
  isLocked(keyspace: string): boolean {
    return this.#locks().has(keyspace);
  }

  #locks(): Set<string> {
    const revision = this.calls.keeper_grants_revision(this.handle);
    if (revision !== this.#locked.revision) {
      this.calls.keeper_locked(this.handle);
      this.#locked = { revision, names: new Set(this.core.answer().read() as string[]) };
    }
    return this.#locked.names;
  }

  override close(): void {
    if (this.isClosed) return;
    super.close();
    if (!this.core.failure) this.calls.journal_close(this.#journal);
  }
}

/** The replica of one tab. It is in memory, and is linked only to a keeper. */
export class Front extends Device {
  /** For each keyspace with a loan: the version that it waits for, or `loaded`. */
  readonly #awaited = new Map<string, Uint8Array | 'loaded'>();

  static open(core: Core, recording?: Recording): Front {
    const judged = passRecording(core, recording);
    return new Front(core, handleOf(core, core.calls<ReplicationCalls>().front_open(judged)));
  }

  /**
   * Opens a keyspace, and writes under the actor of the loan. Call it before the link gets later frames.
   *
   * Returns true if the keyspace started over, because the keeper has retired its actor. Its unsaved changes are gone
   * then. With the `copy` of this loan, it has the keeper's data at once. Otherwise it is empty, and fills again.
   */
  borrow(keyspace: string, loan: Uint8Array, copy?: KeyspaceCopy): boolean {
    if (copy) this.paste(keyspace, loan, copy);
    this.core.input().text(keyspace).bytes(loan);
    const startsOver = this.core.check(this.calls.front_borrow(this.handle)) !== 0;
    if (startsOver || !this.#awaited.has(keyspace)) this.#awaited.set(keyspace, this.core.answer().bytes());
    if (startsOver && copy) {
      this.drop(keyspace);
      this.borrow(keyspace, loan, copy);
    }
    return startsOver;
  }

  /** Fills a keyspace, unless it is open, with the copy of this loan. Uses the copy up. Call borrow() next. */
  paste(keyspace: string, loan: Uint8Array, { head, leaves }: KeyspaceCopy): void {
    this.core.input().text(keyspace).bytes(loan).bytes(head);
    if (this.core.check(this.calls.paste_head(this.handle)) === 0) return;
    for (const piece of leaves) {
      this.core.input().text(keyspace).bytes(piece);
      discard([piece]);
      this.calls.paste_leaves(this.handle);
    }
  }

  /** Returns whether the data has arrived since the first loan, or since the keyspace started over. */
  isLoaded(keyspace: string): boolean {
    const awaited = this.#awaited.get(keyspace);
    if (awaited === undefined || awaited === 'loaded') return awaited === 'loaded';
    if (!this.has(keyspace, awaited)) return false;
    this.#awaited.set(keyspace, 'loaded');
    return true;
  }

  has(keyspace: string, version: Uint8Array): boolean {
    this.core.input().text(keyspace).bytes(version);
    return this.core.check(this.calls.device_has(this.handle)) !== 0;
  }

  /** Removes a keyspace that the keeper has dropped. */
  drop(keyspace: string): void {
    this.core.check(this.calls.device_drop(this.about(keyspace)));
    this.#awaited.delete(keyspace);
  }

  /** Makes a link to the keeper, over which the unsaved changes go again. Close the former link first. */
  connect(): Link {
    return this.adopt(Link, this.calls.link_to_keeper(this.handle));
  }

  /** Returns the keys that unsaved changes have touched, with their values, as JSON. */
  unsavedValues(keyspace: string): string {
    this.calls.front_unsaved_values(this.about(keyspace));
    return this.core.answer().text();
  }

  /** Returns how many changes the keeper hasn't acknowledged. */
  unsaved(keyspace: string): number {
    return this.calls.device_pending(this.about(keyspace));
  }
}

/** Makes the name and the prefixes the input of the next call. Returns the number of prefixes. */
function passRecording(core: Core, { name, judged = [] }: Recording = { name: '' }): number {
  const input = core.input().text(name);
  for (const prefix of judged) input.text(prefix);
  return judged.length;
}

/** Returns the address that a call has returned. If it is null, throws the error that the call answered. */
function handleOf(core: Core, address: number): number {
  return address === 0 ? core.check(-1) : address;
}
