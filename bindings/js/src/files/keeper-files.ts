// The keeper's files. The core decides what to send, fetch and delete, and this class gives it a store.
import type { Core } from '../core/core.js';
import { type ErrorCode, SynclineError } from '../core/errors.js';
import type { Keeper } from '../core/replication.js';
import { Deferred } from '../link/deferred.js';
import { problemOf } from '../link/problem.js';
import { type Job, Jobs, type Outcome } from './jobs.js';
import { describe, prefixOf } from './references.js';
import type { FileStore, StoredFile } from './store.js';
import type { FileCommand, FileNews, FileReader } from './types.js';

interface ExchangeCalls {
  files_restore(...facts: number[]): void;
  files_open(keeper: number): number;
  files_close(host: number): void;
  files_command(host: number, command: number): number;
  files_doubt(host: number): void;
  files_await_answers(host: number): number;
  files_result(host: number, job: number, obstacle: number, isAbsent: number, length: number): void;
  files_take(host: number, keeper: number, wantsAll: number): number;
}

// The numbers of the enums in C++.
const COMMANDS: readonly FileCommand['kind'][] = [
  'attach',
  'fetch',
  'pin',
  'unpin',
  'evict',
  'use',
  'check',
  'found',
];
const obstacleOf = (code: ErrorCode) => (code === 'damaged' ? 1 : code === 'disk_full' ? 2 : 6);

const RECORD_FORMAT = 1;
// The place of `is_dropped` among the facts of a record.
const IS_DROPPED_AT = 6;
const LEFTOVER_MS = 86_400_000;
// Later work waits for another event, because its timer would keep an offline process running.
const DUE_MS_MAX = 2_000;

export class KeeperFiles {
  readonly store: FileStore;
  /** Runs when collect() has work. */
  wake: () => void = () => undefined;
  readonly #keeper: Keeper;
  readonly #core: Core;
  readonly #calls: ExchangeCalls;
  readonly #jobs: Jobs;
  /** The last work on each file that has some. */
  readonly #queues = new Map<string, Promise<unknown>>();
  readonly #known = new Map<string, FileNews>();
  /** For each reader: the news that it has yet to take. */
  readonly #untold = new Set<Map<string, FileNews>>();
  /** The files whose last record says that they were given up with their keyspace. */
  readonly #dropped = new Set<string>();
  /** Exists while the hub is asked about the files. */
  #answered: Deferred | undefined;
  /** It is 0 after stop(). */
  #host: number;

  /** Call it before the keeper has links. */
  constructor(keeper: Keeper, store: FileStore, { files, records }: Awaited<ReturnType<FileStore['load']>>) {
    this.store = store;
    this.#keeper = keeper;
    this.#core = keeper.replica.core;
    this.#calls = this.#core.calls();
    this.#jobs = new Jobs(this.#core, store);
    const unrecorded = new Set(files.map(({ name }) => name));
    const doubts: FileCommand[] = [];
    for (const [name, text] of records) {
      const file = this.#restore(name, text);
      if (file && !unrecorded.delete(name)) doubts.push({ kind: 'check', ...file });
    }
    const keyspaces = unrecorded.size > 0 ? this.#keyspacesByPrefix() : undefined;
    for (const name of unrecorded) {
      const [, prefix = '', ...parts] = /^(\w+)-([\da-f]{64})-(0|[1-9]\d{0,9})$/.exec(name) ?? [];
      const keyspace = keyspaces?.get(prefix);
      const reference = ['syncline-file', ...parts, 'application/octet-stream'].join(':');
      if (keyspace !== undefined) doubts.push({ kind: 'found', keyspace, reference });
    }
    this.#host = this.#calls.files_open(keeper.replica.handle);
    for (const doubt of doubts) this.#command(doubt);
    this.#removeLeftovers(files);
    this.#take(true);
  }

  /** Resolves when the command's effect is in the store, and in the next update of each reader. */
  async run(command: FileCommand): Promise<void> {
    const { kind, keyspace, reference } = command;
    if (kind === 'ask-hub') return this.#askHub();
    if (['attach', 'fetch', 'pin'].includes(kind) && !this.#keeper.has(keyspace))
      throw new SynclineError('closed', `this device has dropped the keyspace "${keyspace}"`);
    const { name } = describe(this.#core, keyspace, reference);
    this.collect();
    this.#command(command);
    this.wake();
    await Promise.all(this.#take().work);
    if (kind === 'attach') await this.#queues.get(name); // The record follows the job.
  }

  /** Deletes the files that aren't pinned. The core spares those that are safe nowhere else. */
  async evictCache(): Promise<void> {
    const cached = [...this.#known.values()].filter(
      ({ status }) => status.state === 'here' && !status.pinned,
    );
    await Promise.allSettled(
      cached.map(({ keyspace, reference }) => this.run({ kind: 'evict', keyspace, reference })),
    );
  }

  /** Starts the work that is due. Returns the milliseconds until the next call is due. */
  collect(): number {
    const { dueIn } = this.#take();
    if (this.#answered && !this.#calls.files_await_answers(this.#host)) this.#endAsking();
    return this.#known.size > 0 && dueIn < DUE_MS_MAX ? dueIn : Infinity;
  }

  reader(): FileReader {
    const untold = new Map(this.#known);
    let isWhole = true;
    this.#untold.add(untold);
    return {
      take() {
        if (!isWhole && untold.size === 0) return undefined;
        const update = { isWhole, news: [...untold.values()] };
        isWhole = false;
        untold.clear();
        return update;
      },
      close: () => void this.#untold.delete(untold),
    };
  }

  /** Removes the unfinished files that earlier runs have left in keyspaces which are gone now. */
  handleDrop(): void {
    void this.#enqueue('', async () => this.#removeLeftovers((await this.store.load()).files));
  }

  /** Resolves when the store is idle. Call it before the keeper is closed. */
  async stop(): Promise<void> {
    if (this.#host !== 0 && !this.#core.failure) this.#calls.files_close(this.#host);
    this.#host = 0;
    this.#endAsking();
    await Promise.all(this.#queues.values());
  }

  async #askHub(): Promise<void> {
    if (this.#host === 0) return;
    this.#calls.files_doubt(this.#host);
    const { promise } = (this.#answered ??= new Deferred());
    this.collect();
    this.wake();
    await promise;
  }

  #endAsking(): void {
    this.#answered?.resolve();
    this.#answered = undefined;
  }

  /** Gives a record to the core. Returns its file, if the record is sound and says that there are bytes. */
  #restore(name: string, text: string): Omit<FileCommand, 'kind'> | undefined {
    try {
      const [format, keyspace, reference, ...rest] = JSON.parse(text) as [
        number,
        string,
        string,
        ...unknown[],
      ];
      const facts = rest.map(Number);
      if (format !== RECORD_FORMAT || facts.length < 7 || !facts.every(Number.isSafeInteger))
        return undefined;
      if (describe(this.#core, keyspace, reference).name !== name) return undefined;
      const [bytes = 0, copies = 0, isSafe = 0, isPinned = 0, wasDropped = 0, ...more] = facts;
      // A crash may have come between an eviction and the removal of its files.
      const isGone = this.#keeper.isEvicted(keyspace) && !this.#keeper.has(keyspace);
      const isDropped = wasDropped || Number(isGone);
      if (isDropped) this.#dropped.add(name);
      this.#core.input().text(keyspace).text(reference);
      this.#calls.files_restore(bytes, copies, isSafe, isPinned, isDropped, ...more);
      // The journal lacks a keyspace that has nothing but files. It must be open for their transfer.
      if (copies === 0 && !isDropped) this.#keeper.openKeyspace(keyspace);
      return bytes === 0 ? undefined : { keyspace, reference };
    } catch {
      return undefined;
    }
  }

  #keyspacesByPrefix(): Map<string, string> {
    return new Map(this.#keeper.keyspaces().map((keyspace) => [prefixOf(this.#core, keyspace), keyspace]));
  }

  // Only drafts and partial files have a dot in their name.
  #removeLeftovers(files: readonly StoredFile[]): void {
    let keyspaces: Map<string, string> | undefined;
    for (const { name, time } of files.filter((each) => each.name.includes('.'))) {
      keyspaces ??= this.#keyspacesByPrefix();
      if (time < Date.now() - LEFTOVER_MS || !keyspaces.has(name.slice(0, 32)))
        void this.#enqueue(name.replace(/\..*/, ''), () => this.store.remove(name));
    }
  }

  #command({ kind, keyspace, reference, draft = '' }: FileCommand): void {
    if (this.#host === 0) throw new SynclineError('closed', 'the database is closed');
    this.#core.input().text(keyspace).text(reference).text(draft);
    this.#core.check(this.#calls.files_command(this.#host, COMMANDS.indexOf(kind)));
  }

  #take(wantsAll = false): { dueIn: number; work: Promise<void>[] } {
    if (this.#host === 0) return { dueIn: Infinity, work: [] };
    const dueIn = this.#calls.files_take(this.#host, this.#keeper.replica.handle, Number(wantsAll));
    const answer = this.#core.answer();
    const work = (answer.read() as Job[]).map((job) => this.#enqueue(job.name, () => this.#do(job)));
    for (const [name, ...facts] of answer.read() as [string, ...unknown[]][]) {
      const text = facts.length > 0 ? JSON.stringify([RECORD_FORMAT, ...facts]) : undefined;
      if (text) this.#dropped[facts[IS_DROPPED_AT] ? 'add' : 'delete'](name);
      work.push(this.#enqueue(name, () => this.store.setRecord(name, text)));
    }
    for (const told of answer.read() as FileNews[]) {
      if (told.status.state === 'elsewhere' && !this.#known.has(told.name)) continue;
      const news = { ...told, isSetAside: this.#dropped.has(told.name) };
      for (const all of [this.#known, ...this.#untold]) all.set(news.name, news);
    }
    return { dueIn, work };
  }

  /** Runs the work on one file in its order. The caller may ignore a failure. */
  #enqueue(name: string, work: () => Promise<void>): Promise<void> {
    const done = Promise.resolve(this.#queues.get(name)).then(work);
    const forget = (): boolean => this.#queues.get(name) === last && this.#queues.delete(name);
    const last = done.then(forget, forget);
    this.#queues.set(name, last);
    return done;
  }

  async #do(job: Job): Promise<void> {
    await this.#jobs.run(job).then(this.#answer.bind(this, job, 0), (thrown: unknown) => {
      this.#answer(job, obstacleOf(problemOf(thrown, 'storage').code), {});
      throw thrown;
    });
  }

  #answer(
    job: Job,
    obstacle: number,
    { isAbsent = false, length = 0, bytes = new Uint8Array() }: Outcome,
  ): void {
    if (this.#host === 0) return;
    this.wake();
    this.#core.input().bytes(bytes);
    this.#calls.files_result(this.#host, job.number, obstacle, Number(isAbsent), length);
    this.#take();
  }
}
