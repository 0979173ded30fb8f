import { type Heap, Tag } from './items.js';
import { parseJson, setMember } from './json.js';

// A text may begin with U+FEFF, which the decoder would drop by default.
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
// Up to this length, a loop reads ASCII faster than a call of the browser does.
const shortText = 12;

/** Returns the UTF-8 between two addresses as a string. */
export function textAt(bytes: Uint8Array, begin: number, end: number): string {
  if (end - begin <= shortText) {
    let text = '';
    let at = begin;
    for (let code; at < end && (code = bytes[at] ?? 0) < 0x80; ++at) text += String.fromCharCode(code);
    if (at === end) return text;
  }
  return utf8.decode(bytes.subarray(begin, end));
}

/** Reads the items of an answer in their order. It is valid until the next call of the module. */
export class Decoder {
  readonly #heap: Heap;
  #at: number;
  readonly #end: number;

  constructor(heap: Heap, begin: number, size: number) {
    this.#heap = heap;
    this.#at = begin;
    this.#end = begin + size;
  }

  atEnd(): boolean {
    return this.#at >= this.#end;
  }

  flag(): boolean {
    return this.#heap.bytes[this.#at++] === Tag.yes;
  }

  number(): number {
    this.#at += 9;
    return this.#heap.view.getFloat64(this.#at - 8, true);
  }

  text(): string {
    const begin = this.#skipContent();
    return textAt(this.#heap.bytes, begin, this.#at);
  }

  /** Returns a copy. */
  bytes(): Uint8Array<ArrayBuffer> {
    const begin = this.#skipContent();
    return this.#heap.bytes.slice(begin, this.#at);
  }

  /** Reads an item of any kind. Arrays and objects are frozen. */
  read(): unknown {
    const tag = this.#heap.bytes[this.#at];
    switch (tag) {
      case Tag.text:
        return this.text();
      case Tag.number:
        return this.number();
      case Tag.bytes:
        return this.bytes();
      case Tag.json:
        return parseJson(this.text());
      case Tag.array:
        return this.#array();
      case Tag.object:
        return this.#object();
      case Tag.integer:
        this.#at += 9;
        return this.#heap.view.getBigInt64(this.#at - 8, true);
    }
    ++this.#at;
    if (tag === Tag.none) return undefined;
    return tag === Tag.null ? null : tag === Tag.yes;
  }

  #array(): readonly unknown[] {
    const array = [];
    for (++this.#at; !this.#takeEnd();) array.push(this.read());
    return Object.freeze(array);
  }

  #object(): object {
    const object = {};
    for (++this.#at; !this.#takeEnd();) setMember(object, this.text(), this.read());
    return Object.freeze(object);
  }

  #takeEnd(): boolean {
    if (this.#heap.bytes[this.#at] !== Tag.end) return false;
    ++this.#at;
    return true;
  }

  // Steps over an item with a size, and returns the address of its content.
  #skipContent(): number {
    const begin = this.#at + 5;
    this.#at = begin + this.#heap.view.getUint32(this.#at + 1, true);
    return begin;
  }
}
