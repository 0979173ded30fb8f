// Keeps the base of a form, so that a save neither repeats an edit nor forgets one.
import { parseJson, setMember } from '../core/json.js';
import type { Binding } from './binding.js';
import { DocumentJson } from './document-json.js';
import { share } from './sharing.js';
import type { Frozen, Written } from './types.js';

/** A place that a user edits and saves, perhaps many times. */
export interface Form<T> {
  /** What the form began with, and the edits that it has stored since. It is undefined for a new record. */
  readonly base: Frozen<T> | undefined;
  /**
   * Like save() of a document. The next save doesn't repeat what this one has stored. It does write again what a
   * cancelled update or startOver() has taken back.
   */
  save(value: Written<T>): boolean;
}

interface Place {
  read(): unknown;
  save(json: DocumentJson, base: unknown): boolean;
}

/** A save that no hub is known to have. */
interface OpenSave {
  /** The number of its change. */
  readonly number: number;
  readonly base: unknown;
}

// A device may be offline for long, while its form saves at each keystroke.
const OPEN_SAVES_MAX = 64;

type Members = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Builds a value from `versions`. Descends while all are objects, and lets `choose` pick each other part. */
function combine(versions: readonly unknown[], choose: (parts: readonly unknown[]) => unknown): unknown {
  if (!versions.every(isObject)) return choose(versions);
  const members = {};
  for (const name of new Set(versions.flatMap((each) => Object.keys(each)))) {
    const parts = versions.map((each) => (Object.hasOwn(each, name) ? each[name] : undefined));
    const member = combine(parts, choose);
    if (member !== undefined) setMember(members, name, member);
  }
  return Object.freeze(members);
}

const areEqual = (one: unknown, other: unknown) => Object.is(share(one, other), one);

/** Picks the old base for a part that the save hasn't written, so that the edit of that part stays unsaved. */
const ifWritten = ([before, stored, base, saved]: readonly unknown[]) =>
  areEqual(before, stored) && !areEqual(saved, stored) ? base : saved;

/** Picks the base that the stored part equals. If a peer has changed the part, picks the oldest. */
const surviving = ([stored, ...bases]: readonly unknown[]) =>
  bases.some((base) => areEqual(base, stored)) ? stored : bases[0];

class Bases {
  readonly #binding: Binding;
  readonly #place: Place;
  #base: unknown;
  #saves: readonly OpenSave[] = [];
  #update: unknown; // The last update in which the form has saved.

  constructor(binding: Binding, place: Place) {
    this.#binding = binding;
    this.#place = place;
    this.#base = place.read();
  }

  get base(): unknown {
    if (this.#saves.some(({ number }) => this.#binding.fateOf(number) === 'taken back')) this.#stepBack();
    return this.#base;
  }

  save(json: DocumentJson): boolean {
    const { base } = this;
    const number = this.#binding.nextChange;
    const before = this.#place.read();
    const isSaved = this.#place.save(json, base);
    this.#undoIfCancelled();
    const saved = parseJson(json.text);
    this.#base = isSaved ? saved : combine([before, this.#place.read(), base, saved], ifWritten);
    const open = this.#saves.filter((each) => this.#binding.fateOf(each.number) !== 'synced');
    if (open.length >= OPEN_SAVES_MAX) open.splice(1, 1);
    this.#saves = [...open, { number, base }];
    return isSaved;
  }

  #undoIfCancelled(): void {
    const update = this.#binding.runningUpdate;
    if (!update || update === this.#update) return;
    this.#update = update;
    const [base, saves] = [this.#base, this.#saves];
    update.whenCancelled(() => {
      [this.#base, this.#saves] = [base, saves];
    });
  }

  // Only the data tells which of the saves a hub had got. Until it has loaded again, the record is absent.
  #stepBack(): void {
    const stored = this.#place.read();
    const bases = this.#saves.map(({ base }) => base);
    if (stored === undefined && bases[0] !== undefined) return;
    this.#base = combine([stored, ...bases, this.#base], surviving);
    this.#saves = [];
  }
}

/** @internal */
export function openForm<T>(binding: Binding, place: Place): Form<T> {
  const bases = new Bases(binding, place);
  return {
    get base() {
      return bases.base as Frozen<T> | undefined;
    },
    save: (value) => bases.save(new DocumentJson(value)),
  };
}
