// A tab's replica in memory. It borrows keyspaces from each keeper in turn, and learns which changes are saved.
import { SynclineError } from '../core/errors.js';
import type { Front } from '../core/replication.js';
import { Deferred } from '../link/deferred.js';
import { errorOf, evictionOf, lockOf } from '../link/problem.js';
import { LOSSES } from '../link/summary.js';
import { until } from '../link/until.js';
import type { Workspace } from '../link/workspace.js';
import type { WaitOptions } from '../linked/index.js';
import { KeeperLine } from './keeper-line.js';
import { exchangeMarker } from './marker.js';
import type { Hello, Lent, Loan, News, Question, ToFront, Versions, Wish } from './messages.js';
import { RELEASE } from './release.js';

// The keeper's timeout names the reason, so it should come first.
const ANSWER_MS = 500;

interface Borrowed {
  /** `loading` begins with the first loan, and ends when the data has arrived. */
  state: 'asked' | 'loading' | 'ready';
  readonly loaded: Deferred;
  /** Says that the front wants the keyspace only if the keeper still has it. */
  readonly ifStored: boolean;
  /** The actor of the last loan. */
  actor?: string | undefined;
  /** Says that the storage was full at the last loan. The next keeper may know neither its actor nor the keyspace. */
  isLoanUnsaved?: boolean;
  /** The newest change whose saving is watched, with the version that includes it. */
  mark: { number: number; version: Uint8Array } | undefined;
  /** The keeper's version after the first sync, until this front has it. */
  firstSync: 'awaited' | Uint8Array | 'here';
}

export class Borrower {
  readonly #key: string;
  readonly #front: Front;
  readonly #workspace: Workspace;
  readonly #keyspaces = new Map<string, Borrowed>();
  readonly #questions = new Map<number, { question: Question; done: Deferred }>();
  #lastQuestion = 0;
  /** The answers on this line that count only once this front has their data. */
  readonly #answered = new Map<number, Versions>();
  /** What the keeper had when it became current, until this front has it. */
  #current: Versions = [];
  #line: KeeperLine | undefined;
  #store: string | undefined;
  #wasAway = false;

  constructor(key: string, front: Front, workspace: Workspace) {
    this.#key = key;
    this.#front = front;
    this.#workspace = workspace;
  }

  /** The id of the keeper that serves this front, if one does. */
  get keeper(): string | undefined {
    return this.#line?.keeper;
  }

  /** Whether the application waits for the keeper: to open the database or a keyspace, or in synced(). */
  get isWaiting(): boolean {
    const isLoading = [...this.#keyspaces.values()].some(({ state }) => state !== 'ready');
    return this.#store === undefined || isLoading || this.#questions.size > 0;
  }

  /** Replaces the line, and returns what the hello must say about it. */
  openLine(receive: (message: ToFront) => void): Pick<Hello, 'line' | 'keyspaces' | 'held' | 'actors'> {
    this.closeLine();
    const line = (this.#line = new KeeperLine(receive));
    for (const [id, { question }] of this.#questions) line.post({ ...question, id });
    const keyspaces = [...this.#keyspaces.keys()];
    const lent = keyspaces.filter((name) => this.#keyspaces.get(name)?.state !== 'asked');
    const saved = lent.filter((name) => !this.#keyspaces.get(name)?.isLoanUnsaved);
    const held = [...new Set([...saved, ...keyspaces.filter((name) => this.#keyspaces.get(name)?.ifStored)])];
    const actorOf = (name: string) => (this.#wasAway ? undefined : this.#keyspaces.get(name)?.actor);
    const actors = new Map(lent.map((name) => [name, actorOf(name)]));
    return { line: line.name, keyspaces, held: { store: this.#store, keyspaces: held }, actors };
  }

  closeLine(): void {
    this.#line?.close();
    this.#line = undefined;
    this.#answered.clear(); // The next line gets the questions again.
  }

  /** Notes that the page gives up its slot for a while. Another page may write under its actors meanwhile. */
  noteAway(): void {
    this.closeLine();
    this.#wasAway = true;
  }

  /** Frees a keyspace without unsaved changes. Ends the line, on which the keeper would go on serving it. */
  unload(keyspace: string): void {
    this.closeLine();
    this.#front.drop(keyspace);
    this.#keyspaces.delete(keyspace);
  }

  load(keyspace: string, ifStored: boolean): Promise<void> {
    let borrowed = this.#keyspaces.get(keyspace);
    if (!borrowed) {
      borrowed = { state: 'asked', loaded: new Deferred(), ifStored, mark: undefined, firstSync: 'awaited' };
      this.#keyspaces.set(keyspace, borrowed);
      this.#line?.post({ type: 'borrow', keyspace, copyFor: RELEASE, ifStored });
    }
    return borrowed.loaded.promise;
  }

  /** Fails the calls of load() that still wait. They can be repeated. */
  failLoads(error: SynclineError): void {
    for (const [name, { state, loaded }] of this.#keyspaces) {
      if (state === 'ready') continue;
      this.#keyspaces.delete(name);
      loaded.reject(error);
    }
  }

  ask(question: Question): Promise<void> {
    const [id, done] = [++this.#lastQuestion, new Deferred()];
    this.#questions.set(id, { question, done });
    this.#line?.post({ ...question, id });
    return done.promise;
  }

  /** Resolves when the keeper has caught up, and its data has arrived here. */
  async catchUp(keyspace: string | undefined, { timeout = 10_000, ...options }: WaitOptions): Promise<void> {
    if (this.#front.replica.core.isUpdating)
      throw new SynclineError('invalid_argument', 'wait outside of an update');
    let answer: Promise<void> | undefined;
    const watch = (check: () => void) => {
      const asked = this.ask({ type: 'catch-up', keyspace, timeout });
      const id = this.#lastQuestion;
      const settle = () => {
        answer = asked;
        check();
      };
      asked.then(settle, settle);
      return () => void this.#questions.delete(id);
    };
    const late = () => `the data didn't arrive within ${String(timeout)} ms: see \`status\``;
    await until(
      { isMet: () => answer !== undefined, watch, late },
      { ...options, timeout: timeout >= 0 ? timeout + ANSWER_MS : timeout },
    );
    await answer;
  }

  handleAnswer({ id, problem, versions = [] }: Extract<ToFront, { type: 'answer' }>): void {
    if (!this.#hasAll(versions)) {
      this.#answered.set(id, versions);
      return;
    }
    this.#answered.delete(id);
    const done = this.#questions.get(id)?.done;
    this.#questions.delete(id);
    if (problem) done?.reject(errorOf(problem));
    else done?.resolve();
  }

  handleNews(news: News): void {
    const isOtherStore = this.#noteStore(news);
    if (news.setAside !== undefined) this.#workspace.setAside.replace(news.setAside);
    for (const loan of news.loans) {
      this.#borrow(loan, isOtherStore);
      const borrowed = this.#keyspaces.get(loan.keyspace);
      if (borrowed) borrowed.isLoanUnsaved = news.full !== undefined;
    }
    if (news.grants !== undefined) this.#workspace.handleGrants(news.grants);
    for (const { keyspace, reference } of this.#workspace.handleFiles(news.files))
      this.ask({ type: 'file', command: { kind: 'fetch', keyspace, reference } }).catch(() => undefined);
    this.#wasAway = false;
    for (const [name, version] of news.firstSyncs) {
      const borrowed = this.#keyspaces.get(name);
      if (borrowed && borrowed.firstSync !== 'here') borrowed.firstSync = version;
    }
    this.#current = news.current ?? this.#current;
    this.#showIncomplete(); // The frames run watchers.
    this.#line?.receive(this.#front, news.frames);
    this.#noteLoaded();
    this.#showIncomplete();
    this.#noteSaved();
    this.#workspace.handleReport(news.report);
    for (const [id, versions] of this.#answered)
      this.handleAnswer({ type: 'answer', id, problem: undefined, versions });
  }

  /** Sends what is new. Returns the milliseconds until the next call is due, or undefined if the line is dead. */
  flush(wish: Wish): number | undefined {
    for (const { keyspace } of this.#workspace.keyspaces.values()) keyspace.tend();
    this.#noteSaved();
    return this.#line ? this.#line.flush(wish) : Infinity;
  }

  stop(error: SynclineError): void {
    this.failLoads(error);
    this.#failQuestions(error);
    this.closeLine();
    if (!this.#front.replica.core.failure) this.#front.close();
  }

  // Returns whether the journal that this front knew is gone, as a whole or in part.
  #noteStore({ store, wasSalvaged }: News): boolean {
    const known = this.#store;
    if (store === known) return false;
    this.#store = store;
    const marked = exchangeMarker(this.#key, store);
    const loss = wasSalvaged ? 'damaged' : 'evicted';
    const { board } = this.#workspace;
    if (wasSalvaged || (known ?? marked ?? store) !== store)
      board.setLost(loss, known !== undefined && !this.#wasAway && board.status.summary.safe);
    if (known === undefined) return false;
    const error = new SynclineError('storage', `the change may be lost, because ${LOSSES[loss]}`);
    for (const { progress } of this.#workspace.keyspaces.values()) progress.noteLost('synced', error);
    this.#failQuestions(error);
    return true;
  }

  #borrow(loan: Loan, isOtherStore: boolean): void {
    const borrowed = this.#keyspaces.get(loan.keyspace);
    const open = this.#workspace.keyspaces.get(loan.keyspace);
    if ('problem' in loan) {
      if (open) throw errorOf(loan.problem);
      this.#keyspaces.delete(loan.keyspace);
      borrowed?.loaded.reject(errorOf(loan.problem));
      return;
    }
    if ('wasDropped' in loan) {
      if (open?.progress.unsaved) this.#keepUnsaved(loan.keyspace, this.#front.unsavedValues(loan.keyspace));
      this.#workspace.handleGivenUp(
        loan.keyspace,
        loan.isLocked ? 'lock' : loan.wasEvicted ? 'evict' : 'drop',
      );
      this.#front.drop(loan.keyspace);
      this.#keyspaces.delete(loan.keyspace);
      borrowed?.loaded.reject(
        loan.wasEvicted
          ? (loan.isLocked ? lockOf : evictionOf)(loan.keyspace)
          : new SynclineError('closed', `the keyspace "${loan.keyspace}" was dropped`),
      );
      return;
    }
    this.#take(loan, isOtherStore);
  }

  // If the front starts over, no watcher runs before it has the copy and its unsaved changes again.
  #take(loan: Lent, isOtherStore: boolean): void {
    const borrowed = this.#keyspaces.get(loan.keyspace);
    const open = this.#workspace.keyspaces.get(loan.keyspace);
    const isLoanUnsaved = borrowed?.isLoanUnsaved ?? false;
    const values =
      (loan.wasGivenUp || isLoanUnsaved) && open?.progress.unsaved
        ? this.#front.unsavedValues(loan.keyspace)
        : '{}';
    // The verdict on a judged change names its dot, which a second call wouldn't have.
    const mayRepeat =
      (loan.wasMoved || isLoanUnsaved) &&
      loan.copy &&
      open &&
      !(open.keyspace.isJudged && open.progress.unsaved);
    const repeat = mayRepeat ? open.writes?.prepare(open.keyspace, open.progress.saved) : undefined;
    const hasStartedOver = this.#front.borrow(loan.keyspace, loan.bytes, loan.copy);
    if (!borrowed) return;
    borrowed.actor = loan.actor;
    if (borrowed.state === 'asked') borrowed.state = 'loading';
    if (hasStartedOver) borrowed.firstSync = loan.isLoaded ? 'here' : 'awaited';
    if (!hasStartedOver || !open) return;
    borrowed.mark = undefined;
    const hasRepeated = !isOtherStore && repeat?.();
    open.keyspace.handleNewCopy();
    if (hasRepeated) this.#workspace.handleGivenUp(loan.keyspace, 'move');
    if (isOtherStore || hasRepeated) return;
    // The list also tells of earlier keepers.
    const hasItem = this.#workspace.setAside.list().some((item) => item.keyspace === loan.keyspace);
    if (loan.wasGivenUp || isLoanUnsaved || hasItem) {
      this.#workspace.handleGivenUp(loan.keyspace, 'start-over');
      this.#keepUnsaved(loan.keyspace, values);
      return;
    }
    if (this.#wasAway && open.progress.unsaved === 0) return;
    this.#workspace.board.setLost('copied');
    open.progress.noteLost(
      'saved',
      new SynclineError('storage', `the change is lost, because ${LOSSES.copied}`),
    );
  }

  // Sets aside what this tab has written since the keeper gave the keyspace up.
  #keepUnsaved(keyspace: string, values: string): void {
    const command = { kind: 'keep-unsaved', of: keyspace, values } as const;
    if (values !== '{}') this.ask({ type: 'command', command }).catch(() => undefined); // saved() rejects.
  }

  // In a tab, the first sync counts only when its data has come on from the keeper.
  #showIncomplete(): void {
    const lacking = [...this.#keyspaces].filter(([, { firstSync }]) => firstSync !== 'here');
    this.#workspace.board.setIncomplete(lacking.map(([name]) => name));
    if (this.#hasAll(this.#current)) this.#current = [];
    this.#workspace.board.setLagging(this.#current.length > 0);
  }

  #hasAll(versions: Versions): boolean {
    return versions.every(([name, version]) => !this.#keyspaces.has(name) || this.#front.has(name, version));
  }

  #noteLoaded(): void {
    for (const [name, borrowed] of this.#keyspaces) {
      if (typeof borrowed.firstSync !== 'string' && this.#front.has(name, borrowed.firstSync))
        borrowed.firstSync = 'here';
      if (borrowed.state !== 'loading' || !this.#front.isLoaded(name)) continue;
      borrowed.state = 'ready';
      borrowed.loaded.resolve();
    }
  }

  // Reading a version costs more than a keystroke. So only one change at a time gets a mark.
  #noteSaved(): void {
    for (const [name, { progress }] of this.#workspace.keyspaces) {
      const borrowed = this.#keyspaces.get(name);
      while (borrowed && progress.unsaved > 0) {
        borrowed.mark ??= { number: progress.written, version: this.#front.version(name) };
        if (!this.#line?.keeperHas(name, borrowed.mark.version)) break;
        progress.noteSaved(borrowed.mark.number);
        borrowed.mark = undefined;
        this.#workspace.board.touch();
      }
    }
  }

  #failQuestions(error: SynclineError): void {
    for (const { done } of this.#questions.values()) done.reject(error);
    this.#questions.clear();
  }
}
