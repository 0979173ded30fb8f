import type { Core } from '../core/core.js';
import { invalidArgument, reportUncaught, SynclineError } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';

interface PresenceCalls {
  presence_open(keyspace: number): number;
  presence_close(presence: number): void;
  presence_set(presence: number): number;
  presence_clear(presence: number): void;
  presence_take(presence: number): number;
}

/** Anything that JSON.stringify() can write. */
export type PresenceValue = unknown;

/** Another tab, device or server that shows a value in the keyspace. */
export interface Visitor<T = PresenceValue> {
  /** Stays the same while the tab is open. */
  readonly id: string;
  /** The name that it proved to the hub, such as `user:ada`. Empty without a login. */
  readonly name: string;
  /** Its own claim, so check it like other input. Frozen. */
  readonly value: T;
}

/** Who is in a keyspace now, and what each shows, such as a cursor. Nothing of it is stored. */
export interface Presence<T = PresenceValue> {
  /**
   * Shows `value` to all who can read the keyspace, also after a reconnect. They see it only after the changes
   * that this tab has now. Call it as often as you like: at most 20 values a second leave, and always the newest.
   *
   * Throws `too_large` if the value has more than 1,024 bytes as JSON.
   */
  set(value: T): void;
  clear(): void;
  /** What this tab shows. Frozen. */
  readonly value: T | undefined;
  /** Sorted by id, and the same array until it changes. Visitors vanish with the link that brought them. */
  readonly others: readonly Visitor<T>[];
  /** Calls `notify` when `others` has changed. Returns a function that ends the watch. */
  watch(notify: (others: readonly Visitor<T>[]) => void): () => void;
}

const BYTES_MAX = 1024;
const nobody: readonly Visitor[] = Object.freeze([]);

/** Presence in the module: detached -> attached -> detached ..., and from both -> ended. */
export class KeyspacePresence implements Presence {
  static {
    keepRaw(this);
  }

  readonly #pump: () => void;
  readonly #watchers = new Set<{ notify: (others: readonly Visitor[]) => void }>();
  #attached: { core: Core; calls: PresenceCalls; handle: number } | undefined;
  #ended: SynclineError | undefined;
  #own: { json: string; value: unknown } | undefined;
  #others = nobody;
  /** The JSON of each visitor, by which unchanged ones stay the same objects. */
  #known = new Map<string, { json: string; visitor: Visitor }>();

  /** `pump` makes the links send. */
  constructor(pump: () => void) {
    this.#pump = pump;
  }

  get value(): unknown {
    return this.#own?.value;
  }

  get others(): readonly Visitor[] {
    return this.#others;
  }

  set(value: unknown): void {
    if (this.#ended) throw this.#ended;
    const json = toJson(value);
    const bytes = new TextEncoder().encode(json).length;
    if (bytes > BYTES_MAX) throw tooLarge(bytes);
    if (json === this.#own?.json) return;
    this.#show(json);
    this.#own = { json, value: parseFrozen(json) };
  }

  clear(): void {
    this.#show(undefined);
    this.#own = undefined;
  }

  watch(notify: (others: readonly Visitor[]) => void): () => void {
    if (typeof notify !== 'function') throw invalidArgument('a function', notify);
    const watcher = { notify };
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Shows the value in this keyspace of the module from now on. */
  attach(core: Core, keyspace: number): void {
    const calls = core.calls<PresenceCalls>();
    this.#attached = { core, calls, handle: calls.presence_open(keyspace) };
    this.showAgain();
  }

  /** Gives the value to a keyspace that the module has replaced. */
  showAgain(): void {
    if (this.#own) this.#show(this.#own.json);
  }

  detach(): void {
    const attached = this.#attached;
    this.#attached = undefined;
    const free = () => {
      if (attached && !attached.core.failure) attached.calls.presence_close(attached.handle);
    };
    if (attached?.core.isUpdating) queueMicrotask(free);
    else free();
  }

  end(error: SynclineError): void {
    this.#ended ??= error;
    this.detach();
    this.#own = undefined;
    this.#replaceOthers(nobody);
    this.#watchers.clear();
  }

  /** Takes what has changed in the module, and calls the watchers. */
  tend(): void {
    if (!this.#attached) return;
    const { core, calls, handle } = this.#attached;
    if (core.failure || core.isUpdating || calls.presence_take(handle) === 0) return;
    const before = this.#known;
    this.#known = new Map();
    for (const answer = core.answer(); !answer.atEnd();) {
      const [sender, name, json] = [answer.text(), answer.text(), answer.text()];
      // A user could claim the sender of another, but not the name.
      const id = name === '' ? sender : `${sender}/${name}`;
      const known = before.get(id);
      const visitor = known?.json === json ? known.visitor : toVisitor(id, name, json);
      if (visitor) this.#known.set(id, { json, visitor });
    }
    const visitors = Array.from(this.#known.values(), ({ visitor }) => visitor);
    this.#replaceOthers(visitors.sort((a, b) => (a.id < b.id ? -1 : 1)));
  }

  #show(json: string | undefined): void {
    if (!this.#attached || this.#attached.core.failure) return; // attach() shows it.
    const { core, calls, handle } = this.#attached;
    if (core.isUpdating) {
      queueMicrotask(() => {
        this.#show(this.#own?.json);
      });
      return;
    }
    if (json === undefined) {
      calls.presence_clear(handle);
    } else {
      core.input().text(json);
      core.check(calls.presence_set(handle));
    }
    this.#pump();
  }

  #replaceOthers(others: readonly Visitor[]): void {
    if (others.length === this.#others.length && others.every((each, at) => each === this.#others[at]))
      return;
    this.#others = Object.freeze(others);
    for (const watcher of [...this.#watchers]) {
      try {
        if (this.#watchers.has(watcher)) watcher.notify(this.#others);
      } catch (thrown) {
        reportUncaught(thrown);
      }
    }
  }
}

function tooLarge(bytes: number): SynclineError {
  const sizes = `at most ${String(BYTES_MAX)} bytes as JSON, not ${String(bytes)} or more`;
  return new SynclineError('too_large', `a presence has ${sizes}: write larger values to the keyspace`);
}

/** Stops early at a value that is far too large. */
function toJson(value: unknown): string {
  let json: string | undefined;
  let leastBytes = 0;
  function count(this: unknown, name: string, member: unknown): unknown {
    if (Array.isArray(this)) ++leastBytes;
    else if (!['undefined', 'function', 'symbol'].includes(typeof member)) leastBytes += name.length + 1;
    if (typeof member === 'string') leastBytes += member.length;
    if (leastBytes > BYTES_MAX) throw tooLarge(leastBytes);
    return member;
  }
  try {
    json = JSON.stringify(value, count);
  } catch (thrown) {
    if (leastBytes > BYTES_MAX) throw thrown;
    json = undefined; // It has a cycle or a bigint.
  }
  if (json === undefined) throw invalidArgument('a value that JSON can hold', value);
  return json;
}

function parseFrozen(json: string): unknown {
  return JSON.parse(json, (_, value: unknown) => Object.freeze(value));
}

/** Returns undefined if the value isn't JSON, because native programs can show any bytes. */
function toVisitor(id: string, name: string, json: string): Visitor | undefined {
  try {
    return Object.freeze({ id, name, value: parseFrozen(json) });
  } catch {
    return undefined;
  }
}
