// Runs the native library's rules of search and sort, which module/unicode/calls.cc exports.
import base64 from './unicode-module.js';

/** As in query/unicode/words.h. */
export const TextSource = { query: 0, columns: 1, jsonColumns: 2 } as const;

/** Gets bytes that are valid during the call, and for a token its offsets. Returns whether it wants more. */
type Take = (bytes: Uint8Array, begin: number, end: number) => boolean;

interface Calls {
  readonly memory: WebAssembly.Memory;
  _initialize(): void;
  resize_input(size: number): number;
  compare(middle: number): number;
  fold(): void;
  all_words(): void;
  split(source: number): void;
}

export class Unicode {
  #calls!: Calls;
  #heap = new Uint8Array();
  #take: Take = () => false;

  static async load(): Promise<Unicode> {
    const unicode = new Unicode();
    const text = atob(base64);
    const bytes = new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
    const follow = () => (unicode.#heap = new Uint8Array(unicode.#calls.memory.buffer));
    const take = (at: number, size: number, begin: number, end: number) =>
      unicode.#take(unicode.#heap.subarray(at, at + size), begin, end);
    const { instance } = await WebAssembly.instantiate(bytes, {
      host: { take },
      env: { emscripten_notify_memory_growth: follow },
    });
    unicode.#calls = instance.exports as unknown as Calls;
    follow();
    unicode.#calls._initialize();
    return unicode;
  }

  compare(a: Uint8Array, b: Uint8Array): number {
    const at = this.#calls.resize_input(a.length + b.length);
    this.#heap.set(a, at);
    this.#heap.set(b, at + a.length);
    return this.#calls.compare(a.length);
  }

  /** Runs the function of SQL with this name. */
  convert(name: 'fold' | 'all_words', text: Uint8Array): Uint8Array {
    let result = new Uint8Array();
    this.#begin(text, (bytes) => {
      result = bytes.slice();
      return false;
    });
    this.#calls[name]();
    return result;
  }

  /** `take` must not call this object. */
  split(text: Uint8Array, source: number, take: Take): void {
    this.#begin(text, take);
    this.#calls.split(source);
  }

  #begin(text: Uint8Array, take: Take): void {
    const at = this.#calls.resize_input(text.length);
    this.#heap.set(text, at);
    this.#take = take;
  }
}
