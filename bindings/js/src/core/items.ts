// The items in which arguments and answers cross to the module and back. module/boundary.h has the other side.

/** A scalar in a register, map, set or list. Integers beyond 2^53 are bigints, and have at most 64 bits. */
export type Value = null | boolean | number | bigint | string | Uint8Array;

/** The first byte of an item. */
export const Tag = {
  none: 0,
  null: 1,
  no: 2,
  yes: 3,
  number: 4,
  integer: 5,
  text: 6,
  bytes: 7,
  json: 8,
  array: 9,
  object: 10,
  end: 11,
} as const;

/** Views of the module's memory. They are replaced when the memory grows. */
export class Heap {
  bytes: Uint8Array;
  view: DataView;
  readonly #memory: WebAssembly.Memory;

  constructor(memory: WebAssembly.Memory) {
    this.#memory = memory;
    this.bytes = new Uint8Array(memory.buffer);
    this.view = new DataView(memory.buffer);
  }

  follow(): void {
    this.bytes = new Uint8Array(this.#memory.buffer);
    this.view = new DataView(this.#memory.buffer);
  }
}
