// The writes that a text and its history share. `history` is the handle of a history, or `noHistory`.
import { changeBytesMax } from '../core/encoder.js';
import { SynclineError } from '../core/errors.js';
import type { Value } from '../core/items.js';
import type { Binding } from './binding.js';
import { type Address, choice, position } from './calls.js';

/** At which of its edges a format also covers text that is typed later. Bold expands `after`, a link doesn't. */
export type Expand = (typeof expansions)[number];
const expansions = ['none', 'before', 'after', 'both'] as const;

/** @internal */
export const noHistory = 0;

/** @internal Makes the call, and returns its status. */
export function spliceText(
  to: Binding,
  address: Address,
  history: number,
  at: number,
  erased: number,
  inserted: string,
): number {
  address.writeTo(to.core.input()).text(inserted, changeBytesMax);
  return to.calls.text_replace(to.handle, address.kind, history, position(at), at + position(erased));
}

/** @internal */
export interface Format {
  readonly begin: number;
  readonly end: number;
  readonly attribute: string;
  readonly value: Value;
  readonly expand: Expand;
}

/** @internal Makes the call, and returns its status. */
export function formatText(to: Binding, address: Address, history: number, format: Format): number {
  const { begin, end, attribute, value, expand } = format;
  if (position(begin) > position(end)) {
    throw new SynclineError('invalid_argument', `the range from ${begin} to ${end} ends before it begins`);
  }
  address.writeTo(to.core.input()).name(attribute).value(value);
  return to.calls.text_format(to.handle, address.kind, history, begin, end, choice(expansions, expand));
}
