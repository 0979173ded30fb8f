import type { Binding, Scope } from './binding.js';
import type { Address } from './calls.js';
import { Counter } from './counter.js';
import { integer } from './document-json.js';
import { type Change, typeNumbers } from './types.js';

const boundedTypes = typeNumbers('bounded_counter');

export interface Rights {
  /** How much this replica can spend. In a browser, each tab has rights of its own. */
  readonly available: number | bigint;
  /** The rights of each actor that holds some. */
  readonly holdings: Readonly<Record<string, number | bigint>>;
}

/**
 * A counter that never falls below zero. Adding creates rights. Adding a negative amount spends them, or throws
 * `no_rights`; the keyspace's requestRights() then asks for more. It can't be reset or erased.
 */
export class BoundedCounter extends Counter {
  readonly #scope: Scope;
  readonly #address: Address;

  /** @internal */
  constructor(scope: Scope, address: Address) {
    super(scope, address, boundedTypes);
    this.#scope = scope;
    this.#address = address;
  }

  rights(): Rights {
    const from = this.#scope.toRead().outsideUpdate('rights()');
    this.#address.writeTo(from.core.input());
    return from.answer(from.calls.rights_read(from.handle, this.#address.kind)).read() as Rights;
  }

  /** Gives rights to the actor that another replica got from reserveActor(). Throws `no_rights`. */
  give(to: string, amount: number | bigint): Change {
    return this.#move(to, integer(amount));
  }

  /** Takes all rights of an actor whose store is lost. If that store is still in use, this can overspend. */
  takeOver(lost: string): Change {
    return this.#move(lost, null);
  }

  /** @internal Returns the address, or undefined if the counter belongs to another keyspace. */
  addressIn(binding: Binding): Address | undefined {
    return binding === this.#scope.binding ? this.#address : undefined;
  }

  #move(actor: string, amount: number | bigint | null): Change {
    const to = this.#scope.toWrite();
    this.#address.writeTo(to.core.input()).name(actor).value(amount);
    return to.wrote(to.calls.rights_move(to.handle, this.#address.kind));
  }
}
