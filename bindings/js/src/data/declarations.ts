// Makes the texts and counters that a written value declares. A declaration alone is no edit.
import { parseJson } from '../core/json.js';
import type { Scope } from './binding.js';
import type { Address } from './calls.js';
import { Counter } from './counter.js';
import type { Conversion } from './document-json.js';
import { Text } from './text.js';
import { onlyType } from './types.js';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

function hasKind(value: unknown, { toText }: Conversion): boolean {
  if (toText) return typeof value === 'string';
  return typeof value === 'bigint' ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);
}

/** @internal The places that text() and counter() have marked in one value. Lives within one update. */
export class Declarations {
  readonly #scope: Scope;
  readonly #conversions: readonly Conversion[];
  readonly #isSave: boolean;
  readonly #base: unknown;

  /** `base` is the JSON that a save began with, which is empty for an absent place. Other writes have none. */
  constructor(scope: Scope, conversions: readonly Conversion[], base: string | undefined) {
    this.#scope = scope;
    this.#isSave = base !== undefined;
    this.#base = base ? parseJson(base) : undefined;
    this.#conversions = scope.binding.isSeeding
      ? conversions
      : conversions.filter((each) => !this.#isUnchanged(each));
  }

  /** Converts before the write where that lets the write merge with concurrent ones. */
  prepare(root: Address): void {
    if (this.#scope.binding.isSeeding) return;
    for (const conversion of this.#conversions) {
      const isEmpty = !conversion.value;
      if (conversion.isInArray || !(isEmpty || this.#isSave)) continue;
      const place = root.below(conversion.pointer);
      const now = this.#read(place);
      const old = this.#isSave ? this.#inBase(conversion) : now;
      if (isEmpty && (old === undefined || old === null)) {
        const isFree = now === null || (now === undefined && old === undefined && this.#isInObject(place));
        if (isFree || hasKind(now, conversion)) this.#declare(place, conversion);
      } else if (this.#isSave && now === old && hasKind(now, conversion)) {
        if (conversion.toText) new Text(this.#scope, place).splice(0, 0);
        else new Counter(this.#scope, place, onlyType('document')).add(0);
      }
    }
  }

  /** Converts what the write has written. A peer may have erased a place since the base was read. */
  finish(root: Address): void {
    for (const conversion of this.#conversions) {
      const place = root.below(conversion.pointer);
      const to = this.#scope.toRead();
      place.writeTo(to.core.input());
      if (to.answer(to.calls.document_exists(to.handle, place.kind)).read()) this.#declare(place, conversion);
    }
  }

  #declare(place: Address, { toText }: Conversion): void {
    const to = this.#scope.toWrite();
    place.writeTo(to.core.input());
    to.wrote(to.calls.document_convert(to.handle, place.kind, toText));
  }

  #isUnchanged(conversion: Conversion): boolean {
    const old = this.#inBase(conversion);
    return hasKind(old, conversion) && String(old) === String(conversion.value);
  }

  #inBase({ steps }: Conversion): unknown {
    return steps.reduce(
      (part: unknown, step) => (isObject(part) && Object.hasOwn(part, step) ? part[step] : undefined),
      this.#base,
    );
  }

  #isInObject(place: Address): boolean {
    return Boolean(place.pointer) && this.#json(place.above())?.startsWith('{') === true;
  }

  #read(place: Address): unknown {
    const json = this.#json(place);
    return json === undefined ? undefined : parseJson(json);
  }

  #json(place: Address): string | undefined {
    const from = this.#scope.toRead();
    place.writeTo(from.core.input());
    return from.answer(from.calls.document_json(from.handle, place.kind)).read() as string | undefined;
  }
}
