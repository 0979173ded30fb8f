// The unfinished work in each keyspace of the keeper. A round costs nothing for a keyspace that stays as it is.
import type { Delivery } from '../core/delivery.js';
import type { Keeper } from '../core/replication.js';
import { type Problem, problemOf } from './problem.js';
import type { Report, Work } from './status.js';

function problemIn(check: () => void): Problem | undefined {
  try {
    check();
    return undefined;
  } catch (thrown) {
    return problemOf(thrown, 'crashed');
  }
}

export class WorkTable {
  readonly #keeper: Keeper;
  /** It has the order of Keeper.keyspaces(). */
  #all = new Map<string, Work>();
  readonly #unsynced = new Set<string>();
  readonly #refused = new Set<string>();
  readonly #unserved = new Set<string>();
  /** The keyspaces whose state changes without news: those of votes, and those whose data is arriving. */
  readonly #polled = new Set<string>();
  /** Keeper.plainState() when the work was read. */
  readonly #plain = new Map<string, number>();
  /** What has changed since takeChanges(). It is absent if the table has gained or lost a keyspace. */
  #changed: Map<string, Work> | undefined;
  #count = -1;
  #obstacle: Problem | null = null;

  constructor(keeper: Keeper) {
    this.#keeper = keeper;
  }

  /** The work of the keyspaces with changes that wait for the hub, sorted by name. */
  get unsynced(): Work[] {
    return [...this.#unsynced].sort().flatMap((name) => this.#all.get(name) ?? []);
  }

  /** The work of the first keyspace whose changes the hub refuses. */
  get firstRefused(): Work | undefined {
    return this.#all.get([...this.#refused].sort()[0] ?? '');
  }

  /** The keyspaces with changes that wait for the hub, and those that it doesn't serve. */
  get awaited(): string[] {
    return [...this.#unsynced, ...this.#unserved];
  }

  get isReceiving(): boolean {
    return [...this.#polled].some((name) => this.#all.get(name)?.delivery.progress);
  }

  get(keyspace: string): Work | undefined {
    return this.#all.get(keyspace);
  }

  all(): Work[] {
    return [...this.#all.values()];
  }

  /** Brings the table up to date. `obstacle` says why no keyspace can get its first sync at present. */
  refresh(obstacle: Problem | null): void {
    const { count, names } = this.#keeper.takeNews();
    const stale = new Set(obstacle === this.#obstacle ? [...names, ...this.#polled] : this.#all.keys());
    this.#obstacle = obstacle;
    // Only the count shows a new keyspace of votes. It may hide a loss, because it includes Syncline's own keyspaces.
    let isListStale = count !== this.#count || names.some((name) => !this.#all.has(name));
    for (const name of stale) {
      const plain = this.#plain.get(name);
      if (plain && plain === this.#keeper.plainState(name)) continue;
      const former = this.#all.get(name);
      const work = former && this.#read(name);
      if (!work || JSON.stringify(work) === JSON.stringify(former)) continue;
      isListStale ||= work.delivery.keyspace !== name;
      this.#all.set(name, work);
      this.#changed?.set(name, work);
    }
    if (isListStale) this.#list(count);
  }

  /** Makes the next takeChanges() return all work. */
  repeatAll(): void {
    this.#changed = undefined;
  }

  /** Returns the work that has changed since the last call, or else all of it. */
  takeChanges(): Pick<Report, 'work' | 'isPartial'> {
    const changed = this.#changed;
    this.#changed = new Map();
    return changed ? { work: [...changed.values()], isPartial: true } : { work: this.all() };
  }

  #list(count: number): void {
    const former = this.#all;
    this.#all = new Map(this.#keeper.keyspaces().map((name) => [name, former.get(name) ?? this.#read(name)]));
    for (const names of [this.#unsynced, this.#refused, this.#unserved, this.#polled, this.#plain])
      for (const name of names.keys()) if (!this.#all.has(name)) names.delete(name);
    this.#count = count;
    this.#changed = undefined;
  }

  #read(keyspace: string): Work {
    const delivery = this.#keeper.delivery(keyspace);
    const { state, waiting, access, progress } = delivery;
    this.#plain.set(keyspace, state === 'synced' ? this.#keeper.plainState(keyspace) : 0);
    this.#unsynced[waiting > 0 ? 'add' : 'delete'](keyspace);
    this.#refused[state === 'refused' && waiting > 0 ? 'add' : 'delete'](keyspace);
    this.#polled[progress || keyspace.startsWith('votes/') ? 'add' : 'delete'](keyspace);
    const isUnserved = !delivery.connected && this.#keeper.isUnserved(keyspace);
    this.#unserved[isUnserved ? 'add' : 'delete'](keyspace);
    return {
      keyspace,
      unsynced: waiting,
      refused: state === 'refused' ? waiting : 0,
      access: access === 'read' ? access : 'carry',
      delivery,
      hubLacks: this.#keeper.knowsLoss(keyspace),
      isUnserved,
      isLocked: this.#keeper.isLocked(keyspace),
      isEmpty: delivery.cause !== null && this.#keeper.isEmpty(keyspace),
      loadingProblem: this.#loadingProblem(delivery),
      missingOption: access === 'read' ? problemIn(() => this.#keeper.checkJudged(keyspace)) : undefined,
    };
  }

  #loadingProblem({ keyspace, loaded, cause, progress }: Delivery): Problem | null {
    if (loaded) return null;
    return ((cause ?? progress) && problemIn(() => this.#keeper.checkLoading(keyspace))) ?? this.#obstacle;
  }
}
