import { invalidArgument, SynclineError } from './errors.js';
import { type Heap, Tag, type Value } from './items.js';
import { isBytes } from './kinds.js';

const utf8 = new TextEncoder();
const loneSurrogate = /\p{Surrogate}/u;
// The tag and the size before a text.
const headBytes = 5;
// Up to this length, a loop copies ASCII faster than a call of the browser does.
const shortText = 64;
const usualBytes = 1 << 16;
/** The most bytes that the arguments of one call may have. */
const argumentBytesMax = 1 << 29;
/** The most UTF-16 units that one text among them may have. */
export const textLengthMax = Math.floor(argumentBytesMax / 3);
/** The most bytes that one change may have. */
export const changeBytesMax = 16 << 20;
// The module has the exact limits of names and values. It never frees memory, so far larger ones don't reach it.
const itemBytesMax = 1 << 20;

function checkSize(size: number, bytesMax: number): void {
  if (size <= bytesMax) return;
  const limits = 'a key may have 16 KiB, a value outside of documents 64 KiB, and a change 16 MiB';
  throw new SynclineError('too_large', `an argument has ${size} bytes or more, but ${limits}: split it`);
}

/** Writes the arguments of the next call into the module's memory. */
export class Encoder {
  readonly #heap: Heap;
  readonly #resize: (size: number) => number;
  #begin: number;
  #capacity = usualBytes;
  #size = 0;

  /** `resize` changes the size of the module's buffer, and returns its address. */
  constructor(heap: Heap, resize: (size: number) => number) {
    this.#heap = heap;
    this.#resize = resize;
    this.#begin = resize(usualBytes);
  }

  /** Forgets the former arguments, and frees their memory if they were large. */
  restart(): this {
    this.#size = 0;
    if (this.#capacity > 16 * usualBytes) this.#begin = this.#resize((this.#capacity = usualBytes));
    return this;
  }

  /** The arguments so far. The view is valid until the next call. */
  get written(): Uint8Array {
    return this.#heap.bytes.subarray(this.#begin, this.#begin + this.#size);
  }

  /** Writes the arguments that `written` had at an earlier time. */
  items(written: Uint8Array): void {
    const at = this.#reserve(written.length);
    this.#heap.bytes.set(written, at);
    this.#size += written.length;
  }

  /** Fails with `invalid_argument` for half of a surrogate pair, which UTF-8 can't hold. */
  text(text: string, bytesMax = Infinity): this {
    if (typeof text !== 'string') throw invalidArgument('a string', text);
    checkSize(text.length, bytesMax);
    const at = this.#reserve(headBytes + 3 * text.length);
    const bytes = this.#heap.bytes;
    const content = at + headBytes;
    let size = 0;
    if (text.length <= shortText) {
      for (let code; size < text.length && (code = text.charCodeAt(size)) < 0x80; ++size) {
        bytes[content + size] = code;
      }
    }
    if (size < text.length) {
      size = utf8.encodeInto(text, bytes.subarray(content, content + 3 * text.length)).written;
      if (size !== text.length && loneSurrogate.test(text)) {
        throw invalidArgument('a string without half of a surrogate pair', text);
      }
    }
    return this.#finish(at, Tag.text, size);
  }

  /** Like text(), for a key, a field or another name that the app has chosen. */
  name(name: string): this {
    return this.text(name, itemBytesMax);
  }

  bytes(content: Uint8Array, bytesMax = Infinity): this {
    checkSize(content.length, bytesMax);
    const at = this.#reserve(headBytes + content.length);
    this.#heap.bytes.set(content, at + headBytes);
    return this.#finish(at, Tag.bytes, content.length);
  }

  /** Writes a whole number as an integer, and any other one as a double. */
  value(value: Value, bytesMax = itemBytesMax): this {
    switch (typeof value) {
      case 'string':
        return this.text(value, bytesMax);
      case 'boolean':
        return this.#tag(value ? Tag.yes : Tag.no);
      case 'number':
        return Number.isSafeInteger(value) && !Object.is(value, -0)
          ? this.#integer(value)
          : this.double(value);
      case 'bigint':
        return this.#bigint(value);
    }
    if (value === null) return this.#tag(Tag.null);
    if (isBytes(value)) return this.bytes(value, bytesMax);
    throw invalidArgument('a string, number, bigint, boolean, Uint8Array or null', value);
  }

  double(value: number): this {
    const at = this.#fixed(Tag.number);
    this.#heap.view.setFloat64(at, value, true);
    return this;
  }

  #integer(value: number): this {
    const at = this.#fixed(Tag.integer);
    this.#heap.view.setUint32(at, value >>> 0, true);
    this.#heap.view.setInt32(at + 4, Math.floor(value / 2 ** 32), true);
    return this;
  }

  #bigint(value: bigint): this {
    if (BigInt.asIntN(64, value) !== value) throw invalidArgument('an integer of at most 64 bits', value);
    const at = this.#fixed(Tag.integer);
    this.#heap.view.setBigInt64(at, value, true);
    return this;
  }

  #tag(tag: number): this {
    const at = this.#reserve(1);
    this.#heap.bytes[at] = tag;
    this.#size += 1;
    return this;
  }

  // Adds an item of 8 bytes, and returns where they belong.
  #fixed(tag: number): number {
    const at = this.#reserve(9);
    this.#heap.bytes[at] = tag;
    this.#size += 9;
    return at + 1;
  }

  #finish(at: number, tag: number, size: number): this {
    this.#heap.bytes[at] = tag;
    this.#heap.view.setUint32(at + 1, size, true);
    this.#size += headBytes + size;
    return this;
  }

  // Returns the address of room for `count` more bytes. The memory may grow, so take its views afterwards.
  #reserve(count: number): number {
    const needed = this.#size + count;
    if (needed > this.#capacity) {
      if (needed > argumentBytesMax) {
        throw new SynclineError(
          'too_large',
          'the arguments of one call may have at most 512 MiB: split them',
        );
      }
      this.#begin = this.#resize((this.#capacity = needed + usualBytes));
    }
    return this.#begin + this.#size;
  }
}
