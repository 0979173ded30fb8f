// Turns the values that an app writes to a document into JSON.
import { textLengthMax } from '../core/encoder.js';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { hasTag, keepRaw } from '../core/kinds.js';

const depthMax = 512;
const valuesMax = 4_000_000;

/** A string that becomes a text when it is written. See text(). */
export class NewText {
  static {
    keepRaw(this);
  }

  readonly #content: string;

  constructor(content: string) {
    if (typeof content !== 'string') throw invalidArgument('a string', content);
    this.#content = content;
  }

  toJSON(): string {
    return this.#content;
  }
}

/** An integer that becomes a counter when it is written. See counter(). */
export class NewCounter {
  static {
    keepRaw(this);
  }

  readonly #total: number | bigint;

  constructor(total: number | bigint) {
    this.#total = integer(total);
  }

  toJSON(): number | bigint {
    return this.#total;
  }
}

/** An object or array that is stored as one value. See whole(). */
export class NewWhole<T> {
  static {
    keepRaw(this);
  }

  readonly #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  toJSON(): T {
    return this.#value;
  }
}

/**
 * Makes an object or array in a document one value, which never merges by parts: `put({ geo: whole({ lat, lng }) })`.
 * Of two concurrent edits, one becomes a conflict.
 */
export function whole<T>(value: T): NewWhole<T> {
  return new NewWhole(value);
}

/** Makes a string in a document a text, in which concurrent edits all count: `put({ title: text('Pay') })`. */
export function text(content = ''): NewText {
  return new NewText(content);
}

/** Makes a number in a document a counter, to which concurrent additions all count: `put({ likes: counter() })`. */
export function counter(total: number | bigint = 0): NewCounter {
  return new NewCounter(total);
}

/** Returns the JSON Pointer with these names and positions. Use it for names that may contain `/` or `~`. */
export function pointer(...steps: readonly (string | number)[]): string {
  return steps.map((step) => `/${String(step).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}

/** @internal Returns the value if it is an exact integer, and throws `invalid_argument` otherwise. */
export function integer(value: number | bigint): number | bigint {
  if (typeof value === 'bigint') return value;
  if (Number.isSafeInteger(value)) return value + 0; // Turns -0 into 0.
  throw invalidArgument('a whole number below 2^53, or a bigint', value);
}

/**
 * @internal
 * Like JSON.stringify(), calls toJSON() and leaves out undefined members. But it writes bigints, and refuses
 * what wouldn't come back: NaN, undefined elements, functions, maps, sets and bytes.
 */
export class DocumentJson {
  readonly text: string;
  hasBigint = false;
  readonly #declared: [pointer: string, kind: string][] = [];
  readonly #steps: (string | number)[] = [];
  readonly #isBase: boolean;
  #values = 0;
  /** The length of all strings and names so far. */
  #length = 0;

  /** A base has large numbers with all their digits, so that a bigint beside one counts as a change. */
  constructor(value: unknown, { isBase = false } = {}) {
    this.#isBase = isBase;
    this.text = this.#write(value);
  }

  /** The parts that text(), counter() and whole() have marked, as the module takes them. It is empty for none. */
  get declared(): string {
    return this.#declared.length === 0 ? '' : JSON.stringify(this.#declared);
  }

  #write(value: unknown): string {
    switch (typeof value) {
      case 'string':
        this.#count(0, value.length);
        return JSON.stringify(value);
      case 'boolean':
        return String(value);
      case 'bigint':
        this.hasBigint = true;
        return String(value);
      case 'number':
        if (!Number.isFinite(value)) break;
        // With all its digits, a large number would come back as a bigint.
        return Math.abs(value) > Number.MAX_SAFE_INTEGER && !this.#isBase
          ? value.toExponential()
          : String(value);
      case 'object':
        return value === null ? 'null' : this.#writeObject(value);
    }
    throw this.#refusal(value);
  }

  #writeObject(value: object): string {
    if (Array.isArray(value)) return `[${Array.from(value, (each, at) => this.#writeAt(at, each)).join()}]`;
    if (value instanceof NewText || value instanceof NewCounter || value instanceof NewWhole) {
      const kind = value instanceof NewText ? 'text' : value instanceof NewCounter ? 'counter' : 'whole';
      this.#declared.push([pointer(...this.#steps), kind]);
      return this.#write(value.toJSON());
    }
    // An invalid date would become null.
    if (ArrayBuffer.isView(value) || (hasTag(value, 'Date') && Number.isNaN(Number(value))))
      throw this.#refusal(value);
    const plain: unknown = hasToJson(value) ? value.toJSON() : value;
    if (typeof plain !== 'object' || plain === null || Array.isArray(plain)) return this.#write(plain);
    if (Object.prototype.toString.call(plain) !== '[object Object]') throw this.#refusal(plain);
    let members = '';
    for (const [name, member] of Object.entries(plain)) {
      if (member !== undefined)
        members += `${members && ','}${JSON.stringify(name)}:${this.#writeAt(name, member)}`;
    }
    return `{${members}}`;
  }

  #writeAt(step: string | number, value: unknown): string {
    if (this.#steps.push(step) > depthMax) {
      throw new SynclineError(
        'too_large',
        `a document has at most ${depthMax} levels: does it contain itself?`,
      );
    }
    this.#count(1, typeof step === 'string' ? step.length : 0);
    const json = this.#write(value);
    this.#steps.pop();
    return json;
  }

  // A small object may contain one part many times, so its JSON can outgrow the memory.
  #count(values: number, length: number): void {
    this.#values += values;
    this.#length += length;
    if (this.#values <= valuesMax && this.#length <= textLengthMax) return;
    throw new SynclineError(
      'too_large',
      `the JSON of one call may have ${valuesMax} values, and must fit into a change: split it`,
    );
  }

  #refusal(value: unknown): SynclineError {
    return invalidArgument(`JSON${this.#steps.length > 0 ? ` at ${pointer(...this.#steps)}` : ''}`, value);
  }
}

function hasToJson(value: object): value is { toJSON(): unknown } {
  return 'toJSON' in value && typeof value.toJSON === 'function';
}
