import { parseJson } from '../core/json.js';
import type { Scope } from './binding.js';
import type { Address } from './calls.js';
import { integer } from './document-json.js';
import { eraseObjects, readObject } from './objects.js';
import { type Change, typeNumbers } from './types.js';

const counterTypes = typeNumbers('pn_counter', 'g_counter', 'bounded_counter');

/** An integer of 64 bits to which concurrent additions all count. */
export class Counter {
  readonly #scope: Scope;
  readonly #address: Address;

  /** @internal */
  constructor(scope: Scope, address: Address) {
    this.#scope = scope;
    this.#address = address;
  }

  /** Returns the total, which is 0 at first. Beyond 2^53, it is a bigint. */
  get(): number | bigint {
    const { key, kind, pointer } = this.#address;
    const total = pointer === undefined ? readObject(this.#scope, key, counterTypes) : this.#inDocument(kind);
    return typeof total === 'number' || typeof total === 'bigint' ? total : 0;
  }

  /** Adds a whole number, which may be negative. Throws `overflow` beyond 64 bits. */
  add(by: number | bigint = 1): Change {
    const to = this.#scope.toWrite();
    this.#address.writeTo(to.core.input()).value(integer(by));
    return to.wrote(to.calls.counter_change(to.handle, this.#address.kind));
  }

  /** Takes back all additions that this replica has seen. Concurrent ones stay. */
  reset(): Change {
    const { key, pointer } = this.#address;
    return pointer === undefined ? eraseObjects(this.#scope, key, counterTypes) : this.add(-this.get());
  }

  #inDocument(kind: number): unknown {
    const from = this.#scope.toRead();
    this.#address.writeTo(from.core.input());
    const json = from.answer(from.calls.document_json(from.handle, kind)).read();
    return typeof json === 'string' ? parseJson(json) : undefined;
  }
}
