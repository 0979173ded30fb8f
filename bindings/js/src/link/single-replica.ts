// A database whose application edits the keeper's replica directly: in Node, and in memory.
import type { Command, Dot, GivenUp } from '../core/delivery.js';
import type { Arrival } from '../core/link.js';
import type { ReplicaRef } from '../core/replica.js';
import type { Keeper } from '../core/replication.js';
import type { KeeperFiles } from '../files/keeper-files.js';
import type { FileStore } from '../files/store.js';
import type { FileCommand, FileReader } from '../files/types.js';
import type { WaitOptions } from '../linked/index.js';
import { Deferred } from './deferred.js';
import { Gate, type Journal, type Outbox } from './gate.js';
import type { HubAccess } from './hub-socket.js';
import { errorOf, evictionOf, lockOf, type Problem } from './problem.js';
import type { Report } from './status.js';
import { Uplink } from './uplink.js';
import type { Backend, Workspace } from './workspace.js';

export interface OwnJournal extends Journal {
  /** Waits for a running write, and releases the journal. With `erase`, removes it first. */
  close(erase: boolean): Promise<void>;
}

/** The journal of a database in memory. */
export const NO_JOURNAL: OwnJournal = { write: () => Promise.resolve(), close: () => Promise.resolve() };

// The hub has its pushes on disk, and watchers get them at once. So their round waits for others, up to these limits.
const PUSHES_WAIT_MS = 1_000;
const WAITING_BYTES_MAX = 16_384;

/** Returns true only if a report says what the former one said, as after most incoming edits. */
function repeats(former: Report, { isPartial, work, connection, problem, summary }: Report): boolean {
  if (!isPartial || work.length > 0 || connection !== former.connection || problem !== former.problem)
    return false;
  return (
    summary?.problems.length === 0 &&
    former.summary?.problems.length === 0 &&
    summary.safe === former.summary.safe &&
    summary.current === former.summary.current &&
    summary.current_at === former.summary.current_at
  );
}

export class SingleReplica implements Backend {
  readonly hasHub: boolean;
  readonly #keeper: Keeper;
  readonly #files: KeeperFiles;
  readonly #fileNews: FileReader;
  readonly #journal: OwnJournal;
  readonly #workspace: Workspace;
  readonly #gate: Gate;
  readonly #uplink: Uplink;
  readonly #questions = new Set<Deferred>();
  /** The commands whose effect the next round saves. */
  readonly #commands: Deferred[] = [];
  /** For each keyspace that was emptied: the last report from before that, which may still wait at the gate. */
  readonly #emptied = new Map<string, number>();
  /** The keyspaces that have gone since the last report was taken. That report may still wait at the gate. */
  readonly #lost = new Set<string>();
  /** The pushes that have come since the last round began. */
  #pushes: { bytes: number; readonly timer: ReturnType<typeof setTimeout> } | undefined;
  #reports = 0;
  #lastReport: Report;
  #stopped: Promise<void> | undefined;

  constructor(
    keeper: Keeper,
    journal: OwnJournal,
    files: KeeperFiles,
    access: HubAccess,
    workspace: Workspace,
  ) {
    this.hasHub = access.identity.hub !== undefined;
    this.#keeper = keeper;
    this.#files = files;
    this.#fileNews = files.reader();
    files.wake = this.wake.bind(this);
    this.#journal = journal;
    this.#workspace = workspace;
    // The keeper's chores may start a keyspace over, and watchers run before the next round.
    const takeEntry = () => {
      const entry = keeper.takeEntry();
      this.#followRoles();
      return entry;
    };
    this.#gate = new Gate({ takeEntry }, journal, {
      collect: this.#collect.bind(this),
      handleFull: (problem) => {
        workspace.setStorage(problem ? 'full' : 'ok', problem);
      },
      handleFailure: this.#handleFailure.bind(this),
    });
    this.#uplink = new Uplink(keeper, access, {
      wake: this.wake.bind(this),
      followRoles: this.#followRoles.bind(this),
      handleArrival: this.#handleArrival.bind(this),
    });
    workspace.setStorage(journal === NO_JOURNAL ? 'memory' : 'ok');
    workspace.board.setPersistent(journal !== NO_JOURNAL);
    this.#showLists(keeper.setAside(), keeper.grants());
    workspace.handleFiles(this.#fileNews.take());
    this.#lastReport = this.#uplink.takeReport();
    workspace.handleReport(this.#lastReport);
    this.wake();
  }

  get replica(): ReplicaRef {
    return this.#keeper.replica;
  }

  get fileStore(): FileStore {
    return this.#files.store;
  }

  load(keyspace: string): Promise<void> {
    if (this.#keeper.isLocked(keyspace)) return Promise.reject(lockOf(keyspace));
    return this.#keeper.isEvicted(keyspace) ? Promise.reject(evictionOf(keyspace)) : Promise.resolve();
  }

  wake(): void {
    this.#gate.wake();
  }

  async askHub(keyspace?: string, dot?: Dot): Promise<void> {
    const done = new Deferred();
    this.#questions.add(done);
    this.#uplink.askHub(this, { keyspace, dot }, (problem) => {
      if (problem) done.reject(errorOf(problem));
      else done.resolve();
    });
    await done.promise.finally(() => this.#questions.delete(done));
  }

  async run(command: Command): Promise<void> {
    this.#keeper.run(command);
    if ('keyspace' in command) this.#handleGivenUp(command);
    await this.#nextRound();
  }

  async catchUp(keyspace: string | undefined, options: WaitOptions): Promise<void> {
    await this.#uplink.catchUp(keyspace, options);
    if (this.#workspace.ending) throw this.#workspace.ending;
    // While the disk is full, no round ends. The data can be read anyway.
    if (this.#workspace.board.status.storage !== 'full') await this.#nextRound();
  }

  async runOnFile(command: FileCommand): Promise<void> {
    await this.#files.run(command).finally(() => {
      if (this.#workspace.ending) throw this.#workspace.ending;
      this.#workspace.handleFiles(this.#fileNews.take());
    });
  }

  setOnline(online: boolean): void {
    // Changes count as sent while there is a link, so it ends at once. Inside update(), it must not be closed.
    if (!online && !this.replica.core.isUpdating) this.#uplink.setOnline(false);
    queueMicrotask(() => {
      if (this.#stopped) return;
      this.#uplink.setOnline(online);
      this.#uplink.probe();
    });
  }

  async countUnsynced(): Promise<number> {
    await Promise.resolve();
    return this.#workspace.board.status.unsynced;
  }

  stop(erase: boolean): Promise<void> {
    if (this.#stopped) return this.#stopped;
    const saved = erase ? undefined : this.#savePushes();
    this.#gate.stop();
    this.#forgetPushes();
    this.#uplink.stop(this.#workspace.end('closed'));
    for (const question of this.#questions) question.reject(this.#workspace.ending);
    const idle = this.#files.stop();
    if (!this.replica.core.failure) this.#keeper.close();
    return (this.#stopped = Promise.all([idle, saved]).then(() => this.#journal.close(erase)));
  }

  async #nextRound(): Promise<void> {
    const done = new Deferred();
    this.#questions.add(done);
    this.#commands.push(done);
    this.wake();
    await done.promise.finally(() => this.#questions.delete(done));
  }

  // A tick joins the pushes that wait, but begins no wait itself.
  #handleArrival(arrival: Arrival, bytes: number): void {
    if (arrival === 'other' || (arrival === 'ticks' && !this.#pushes)) {
      this.wake();
      return;
    }
    this.#pushes ??= { bytes: 0, timer: setTimeout(this.wake.bind(this), PUSHES_WAIT_MS) };
    this.#pushes.bytes += bytes;
    if (this.#pushes.bytes > WAITING_BYTES_MAX || this.#awaitsChanges()) this.wake();
  }

  // Returns whether a wait or the status may depend on the hub's changes.
  #awaitsChanges(): boolean {
    if (this.#uplink.hasWaits || !this.#lastReport.summary?.current) return true;
    return [...this.#workspace.keyspaces.values()].some(({ keyspace }) => keyspace.awaitsChanges);
  }

  #followRoles(): void {
    for (const each of this.#keeper.takeGivenUp()) this.#handleGivenUp(each);
  }

  #handleGivenUp({ keyspace, kind }: GivenUp): void {
    if (kind !== 'move' && kind !== 'lock') {
      this.#emptied.set(keyspace, this.#reports);
      this.#workspace.board.setIncomplete(this.#emptied.keys());
    }
    this.#workspace.handleGivenUp(keyspace, kind);
    if (kind === 'drop' || kind === 'evict') this.#handleLoss(keyspace);
    this.wake();
    this.#files.handleDrop();
  }

  // The application has just lost the keyspace's data, so the status doesn't wait for the disk. The work that was set
  // aside must show in the same moment, or logout() wouldn't ask.
  #handleLoss(keyspace: string): void {
    this.#lost.add(keyspace);
    this.#uplink.work.repeatAll();
    this.#workspace.board.remove(keyspace);
    this.#showLists(this.#keeper.setAside(), this.#keeper.grants());
  }

  #showLists(setAside: string, grants: string): void {
    this.#workspace.setAside.replace(setAside);
    this.#workspace.handleGrants(grants);
  }

  // The next start should show what the user has seen, even offline. If this write fails, the hub sends it again.
  async #savePushes(): Promise<void> {
    if (!this.#pushes || !this.#gate.isIdle || this.replica.core.failure) return;
    const entry = this.#keeper.takeEntry();
    if (entry) await this.#journal.write(entry).catch(() => undefined);
  }

  #forgetPushes(): void {
    clearTimeout(this.#pushes?.timer);
    this.#pushes = undefined;
  }

  #collect(outbox: Outbox): number {
    this.#forgetPushes();
    const open = [...this.#workspace.keyspaces.values()];
    this.replica.core.deliver();
    for (const { keyspace } of open) keyspace.tend();
    const dueIn = Math.min(this.#uplink.collect(outbox), this.#files.collect());
    this.#followRoles();
    this.#workspace.handleFiles(this.#fileNews.take());
    const unsaved = open.filter(({ progress }) => progress.unsaved > 0);
    for (const { progress } of unsaved) outbox.push(progress.noteSaved.bind(progress, progress.written));
    this.#lost.clear();
    const report = this.#uplink.takeReport();
    const isAwaited = this.#emptied.size > 0 || unsaved.length > 0;
    if (isAwaited || !repeats(this.#lastReport, report))
      outbox.push(this.#handleReport.bind(this, report, ++this.#reports));
    this.#lastReport = report;
    const [setAside, grants] = [this.#keeper.setAside(), this.#keeper.grants()];
    outbox.push(() => {
      if (this.#lost.size === 0) this.#showLists(setAside, grants);
    });
    this.#uplink.collectAnswers(outbox);
    for (const done of this.#commands.splice(0)) outbox.push(done.resolve);
    return dueIn;
  }

  #handleReport(report: Report, number: number): void {
    for (const [keyspace, last] of this.#emptied) if (last < number) this.#emptied.delete(keyspace);
    this.#workspace.board.setIncomplete(this.#emptied.keys());
    const work = report.work.filter(({ keyspace }) => !this.#lost.has(keyspace));
    this.#workspace.handleReport({ ...report, work });
  }

  // After a failed sync, nobody knows what the file holds. Only opening it again tells.
  #handleFailure(problem: Problem): void {
    this.#workspace.end('failed', problem);
    this.stop(false).catch(() => undefined); // close() reports it.
  }
}
