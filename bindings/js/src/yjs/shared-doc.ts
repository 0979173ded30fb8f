import type { Awareness } from 'y-protocols/awareness';
import * as Y from 'yjs';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import { checked } from '../core/options.js';
import type { Batch } from '../data/index.js';
import { LinkedKeyspace } from '../linked/index.js';
import { Carets } from './carets.js';
import { type CompactionLimits, Compactor } from './compactor.js';
import { covers } from './coverage.js';
import { bytesOf, inOrder, isObject, type Part } from './parts.js';
import { StoredParts } from './stored-parts.js';
import { parseVersion, raiseVersion, withVersion } from './version.js';
import { Words, type WordsOptions } from './words.js';

/**
 * - `editable`: each edit of the Y.Doc is a change of the keyspace.
 * - `read_only`: the user may not write the key, or the editor `isOutdated`. Edits of the Y.Doc stay in this tab, and
 *   are dropped later.
 * - `absent`: the key holds no Y.Doc, because it hasn't arrived, was never created, or was erased.
 * - `closed`: this or its Y.Doc was destroyed, or an edit has found the keyspace closed. No other state follows.
 */
export type SharedDocState = 'editable' | 'read_only' | 'absent' | 'closed';

/** What an editor needs of a SharedDoc. */
export type SharedDocView = Pick<SharedDoc, 'doc' | 'awareness' | 'state'> &
  Partial<Pick<SharedDoc, 'isOutdated'>>;

export interface SharedDocOptions {
  /**
   * The version of your editor's schema, which is 1 by default. Raise it whenever you add a node, a mark or an
   * attribute. An editor only reads a Y.Doc that a higher version has edited, because it would delete what it doesn't know.
   */
  version?: number | undefined;
  /** Is called after `doc`, `state` or `isOutdated` has changed. Mount the editor again, because a former `doc` is dead. */
  onChange?: ((shared: SharedDoc) => void) | undefined;
  /** Gets the errors of edits that were taken back, and of members that can't be read. The default logs them. */
  onError?: ((error: unknown) => void) | undefined;
  /** Keeps the plain text in a second document, for search. It is written two seconds after an edit. */
  words?: WordsOptions | undefined;
  /** @internal Lets tests compact often. */
  limits?: CompactionLimits;
}

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- A constructor can't take a type parameter.
type AnyKeyspace = LinkedKeyspace<any>;

function checkArguments(keyspace: unknown, key: unknown, options: unknown): void {
  if (!(keyspace instanceof LinkedKeyspace)) throw invalidArgument('a keyspace', keyspace);
  if (typeof key !== 'string') throw invalidArgument('a key', key);
  if (!isObject(options)) throw invalidArgument('an object with options', options);
  if (options instanceof Y.Doc || 'doc' in options)
    throw new SynclineError(
      'invalid_argument',
      'a SharedDoc makes its own Y.Doc: edit its `doc`, or pass yours to stored()',
    );
  const { onChange, onError, words } = checked(options, [
    'version',
    'onChange',
    'onError',
    'words',
    'limits',
  ]);
  for (const callback of [onChange, onError])
    if (callback !== undefined && typeof callback !== 'function')
      throw invalidArgument('a function', callback);
  if (words === undefined) return;
  if (!isObject(words) || typeof words.key !== 'string' || typeof words.of !== 'function')
    throw invalidArgument('{ key, of } as the option `words`', words);
  if (words.key === key) throw invalidArgument('another key for the words than for the Y.Doc', key);
}

/** Returns whether Yjs has put updates off, because it lacks earlier ones. */
function hasGaps({ store }: Y.Doc): boolean {
  return store.pendingStructs !== null || store.pendingDs !== null;
}

/** Updates that Yjs has put off don't show in a snapshot, so a Y.Doc with such updates equals no other. */
function isSame(a: Y.Doc, b: Y.Doc): boolean {
  return !hasGaps(a) && Y.equalSnapshots(Y.snapshot(a), Y.snapshot(b));
}

/**
 * A provider for Yjs. It keeps a Y.Doc under one key, and so saves it, shares it between tabs, and syncs it.
 *
 * It owns the Y.Doc. If the keyspace lacks something that the Y.Doc has, later edits could never be applied by peers.
 * So it then replaces the Y.Doc and calls `onChange`, as after an erasure, a start over or a failed write.
 */
export class SharedDoc {
  static {
    keepRaw(this);
  }

  readonly #keyspace: LinkedKeyspace;
  readonly #key: string;
  readonly #options: SharedDocOptions;
  readonly #version: number;
  readonly #parts: StoredParts;
  readonly #compactor: Compactor;
  readonly #words: Words | undefined;
  readonly #stops: readonly (() => void)[];
  #doc: Y.Doc;
  #carets: Carets;
  #state: SharedDocState;
  #isOutdated: boolean;
  /**
   * How the Y.Doc relates to the keyspace. Only a new Y.Doc leads back to `stored`.
   *
   * - `stored`: the keyspace has all its edits.
   * - `ahead`: it has an edit that the user couldn't make. It is replaced when the user can.
   * - `failed`: it has an edit whose write failed. It is replaced at once.
   */
  #standing: 'stored' | 'ahead' | 'failed' = 'stored';
  /** The edits that wait for the end of an update of the app, which might be cancelled. */
  readonly #unwritten: Uint8Array[] = [];
  /** Whether the Y.Doc had gaps when the last parts arrived. */
  #hadGaps = false;
  #hasReportedGaps = false;
  /** Whether parts are being applied. An edit is then the editor's reaction, and not the user's work. */
  #isApplying = false;

  /** Reads the key, which it never creates: see stored(). Throws `invalid_argument`, or `closed`. */
  constructor(keyspace: AnyKeyspace, key: string, options: SharedDocOptions = {}) {
    checkArguments(keyspace, key, options);
    keyspace.binding.outsideUpdate('new SharedDoc()');
    this.#keyspace = keyspace as LinkedKeyspace;
    this.#key = key;
    this.#options = { ...options };
    this.#version = parseVersion(options.version);
    this.#parts = new StoredParts(this.#keyspace, key, this.#report);
    this.#compactor = new Compactor(this.#parts, this.#report, options.limits);
    const source = () => (this.#standing === 'stored' && this.#isEditable() ? this.#doc : undefined);
    this.#words = options.words && new Words(this.#keyspace, options.words, source, this.#report);
    this.#state = this.#presentState();
    this.#isOutdated = this.#parts.isNewerThan(this.#version);
    this.#doc = this.#newDoc();
    this.#carets = this.#attach();
    this.#reportGaps(this.#doc);
    this.#stops = [
      keyspace.watch(key, (batch) => this.#take(batch), { exact: true }),
      keyspace.watchRules(() => this.#review()),
    ];
  }

  /** The Y.Doc for the editor. */
  get doc(): Y.Doc {
    return this.#doc;
  }

  /**
   * The awareness of `doc`, for carets. It travels in the member `yjs` of this tab's presence. Each state of another
   * tab also has `provenName`, the name that the hub has checked.
   */
  get awareness(): Awareness {
    return this.#carets.awareness;
  }

  get state(): SharedDocState {
    return this.#state;
  }

  /** Whether an editor with a higher `version` has edited the Y.Doc. This one then only reads, and may show only a part. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Writes the waiting words, takes the caret away, and destroys the Y.Doc. Doesn't call `onChange`. */
  destroy(): void {
    if (this.#state === 'closed') return;
    this.#writeEdits();
    this.#words?.flush();
    this.#state = 'closed';
    for (const stop of this.#stops) stop();
    this.#detach();
    this.#bury(this.#doc, 'is closed: open a new SharedDoc');
  }

  // The handler may use the editor, which it can't during a transaction.
  readonly #report = (error: unknown): void => {
    const { onError = console.error } = this.#options;
    queueMicrotask(() => onError(error));
  };

  #presentState(): SharedDocState {
    if (this.#keyspace.binding.ending) return 'closed';
    if (!this.#parts.exists) return 'absent';
    if (this.#parts.isNewerThan(this.#version)) return 'read_only';
    return this.#keyspace.mayWrite(this.#key) ? 'editable' : 'read_only';
  }

  #isEditable(): boolean {
    return this.#presentState() === 'editable';
  }

  // ---- from the Y.Doc to the keyspace ----

  readonly #handleUpdate = (update: Uint8Array, origin: unknown): void => {
    // A part may close a gap before an update that the app has applied, and that isn't stored yet.
    if (
      origin === this &&
      (!this.#hadGaps || covers(this.#parts.all(), [this.#parts.newPart('edit', update)]))
    )
      return;
    this.#unwritten.push(update);
    if (this.#keyspace.binding.core.isUpdating) queueMicrotask(() => this.#writeEdits());
    else this.#writeEdits();
  };

  #writeEdits(): void {
    for (let update; (update = this.#unwritten.shift());) {
      if (this.#standing !== 'stored') continue;
      try {
        this.#write(update);
      } catch (thrown) {
        this.#standing = 'failed';
        this.#report(thrown);
        queueMicrotask(() => this.#review());
      }
    }
  }

  #write(update: Uint8Array): void {
    const { place } = this.#parts;
    this.#keyspace.binding.toRead();
    if (this.#isEditable()) {
      this.#parts.write(this.#parts.newPart('edit', withVersion(update, this.#version)));
      this.#words?.noteEdit();
      this.#compactor.run();
      return;
    }
    const isOutdated = this.#parts.isNewerThan(this.#version);
    if (this.#state === 'editable' && !isOutdated)
      throw new SynclineError('denied', `the user may no longer write ${place}`);
    if (this.#state === 'editable' && !this.#isApplying)
      throw new SynclineError('denied', `a newer editor has written ${place}: update the app to edit it`);
    // Editors tidy even a document that is read-only, so a viewer's edit is no error.
    this.#standing = 'ahead';
    if (this.#state === 'read_only' || isOutdated) return;
    const advice = 'create it with stored(), or wait until the state is `editable`';
    this.#report(
      new SynclineError('invalid_argument', `${place} holds no Y.Doc to take this edit: ${advice}`),
    );
  }

  // ---- from the keyspace to the Y.Doc ----

  #take(batch: Batch): void {
    const { added, removed } = this.#parts.take(batch);
    this.#writeEdits();
    // A compaction removes only what it adds. Any other removal may have taken content away.
    const isWhole = this.#apply(added) && covers(added, removed);
    const rebuilt = isWhole ? undefined : this.#newDoc();
    this.#review(rebuilt && !isSame(this.#doc, rebuilt) ? rebuilt : undefined);
    if (!hasGaps(this.#doc)) this.#hasReportedGaps = false;
    else if (!this.#hasReportedGaps) this.#reportGaps(rebuilt ?? this.#newDoc());
  }

  /** `stored` has only what the keyspace has. */
  #reportGaps(stored: Y.Doc): void {
    this.#hasReportedGaps = stored.store.pendingStructs !== null;
    if (!this.#hasReportedGaps || this.#parts.hasMalformed) return; // That has its own error.
    const advice = 'restore the changes that were set aside, or merge() the removed members back';
    this.#report(
      new SynclineError(
        'aborted',
        `${this.#parts.place} has edits that stay hidden, because an earlier edit of their writer is missing: ${advice}`,
      ),
    );
  }

  /** Returns false if Yjs has refused a part, perhaps after applying some of it. */
  #apply(parts: readonly Part[]): boolean {
    let isApplied = parts.length === 0;
    this.#hadGaps = hasGaps(this.#doc);
    const applyAll = () => {
      for (const part of inOrder(parts)) Y.applyUpdate(this.#doc, bytesOf(part));
      isApplied = true;
    };
    const wasApplying = this.#isApplying;
    this.#isApplying = true;
    try {
      if (!isApplied) Y.transact(this.#doc, applyAll, this, false);
    } catch (thrown) {
      if (isApplied) this.#report(thrown); // An observer has thrown it.
    }
    this.#isApplying = wasApplying;
    return isApplied;
  }

  // ---- the life of a Y.Doc ----

  /** Each edit of this editor names its version. So the Y.Doc has that, too, or it would differ from the parts. */
  #newDoc(): Y.Doc {
    const doc = this.#parts.newDoc();
    raiseVersion(doc, this.#version);
    return doc;
  }

  /** Brings `state` up to date, and replaces the Y.Doc if there is a `successor` or if it needs one. */
  #review(successor?: Y.Doc): void {
    if (this.#state === 'closed') return;
    const [old, before, state] = [this.#doc, this.#state, this.#presentState()];
    const wasOutdated = this.#isOutdated;
    this.#isOutdated = this.#parts.isNewerThan(this.#version);
    if (state === 'closed') {
      this.destroy();
    } else {
      this.#state = state;
      const isSpoiled = this.#standing === 'failed' || (this.#standing === 'ahead' && state === 'editable');
      if (successor ?? isSpoiled) this.#replace(successor ?? this.#newDoc());
    }
    try {
      if (this.#doc !== old || state !== before || this.#isOutdated !== wasOutdated)
        this.#options.onChange?.(this);
    } finally {
      if (this.#doc !== old) this.#bury(old, 'was replaced: mount the editor again in `onChange`');
    }
  }

  #replace(doc: Y.Doc): void {
    const user: unknown = this.awareness.getLocalState()?.user;
    this.#detach();
    this.#doc = doc;
    this.#standing = 'stored';
    this.#carets = this.#attach();
    this.#words?.noteEdit();
    if (user !== undefined) this.awareness.setLocalStateField('user', user);
  }

  #attach(): Carets {
    this.#doc.on('update', this.#handleUpdate);
    this.#doc.destroy = () => this.destroy(); // Yjs would remove the handler, and later edits would be lost.
    return new Carets(this.#doc, this.#keyspace.presence, this.#key, this.#report);
  }

  #detach(): void {
    this.#doc.off('update', this.#handleUpdate);
    Reflect.deleteProperty(this.#doc, 'destroy');
    this.#carets.stop();
  }

  /** Destroys a Y.Doc. Yjs lets the app go on editing it, so the first such edit gets an error. */
  #bury(doc: Y.Doc, fate: string): void {
    doc.destroy();
    doc.once('update', () => {
      this.#report(
        new SynclineError('closed', `an edit is lost, because the Y.Doc of ${this.#parts.place} ${fate}`),
      );
    });
  }
}
