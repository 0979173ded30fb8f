// Applies the patch of a document's event to its frozen value, so that the next read needn't parse it again.
import { share } from './sharing.js';
import type { KeyEvent, PatchOperation } from './types.js';

/** A value with more parts is cheaper to follow than to read again. */
export const LARGE_PARTS = 256;
// Each operation copies the containers on its way, so a long patch costs more than a read.
const operationsMax = 32;
// Such a step leads into no array, so edits beside it don't shift its place.
const memberName = /^[a-z]/i;

type Container = Readonly<Record<string, unknown>>;

export function isLarge(value: unknown): boolean {
  let partsLeft = LARGE_PARTS;
  const exceeds = (part: unknown): boolean =>
    --partsLeft < 0 ||
    (typeof part === 'object' &&
      part !== null &&
      !(part instanceof Uint8Array) &&
      (Array.isArray(part) ? part : Object.values(part)).some(exceeds));
  return exceeds(value);
}

/**
 * Returns what the place `pointer` has after the events, as frozen data that shares all unchanged parts with `old`.
 * Returns undefined if only a read can tell it.
 */
export function patched(old: unknown, events: readonly KeyEvent[], pointer: string): unknown {
  const place = stepsOf(pointer);
  let value = old;
  for (const { patch = [] } of events) {
    const has = (op: string) => patch.some((each) => each.op === op);
    // An element that moves must stay the same object, and only share() finds it again.
    if (patch.length > operationsMax || (has('add') && has('remove'))) return undefined;
    for (const operation of patch) {
      const steps = stepsOf(operation.path);
      const fork = place.findIndex((step, at) => step !== steps[at]);
      if (operation.op === 'move') return undefined;
      if (fork < 0) value = applied(value, steps.slice(place.length), operation);
      else if (fork >= steps.length || !memberName.test(place[fork] ?? '')) return undefined;
    }
  }
  return value;
}

function stepsOf(pointer: string): string[] {
  const steps = pointer.split('/').slice(1);
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

function applied(old: unknown, [step, ...rest]: readonly string[], operation: PatchOperation): unknown {
  if (step === undefined || typeof old !== 'object' || old === null) return undefined;
  const former = Object.hasOwn(old, step) ? (old as Container)[step] : undefined;
  const op = rest.length > 0 ? 'replace' : operation.op;
  if (op === 'remove' && Array.isArray(old)) return spliced(old, step, 1);
  const given = 'value' in operation ? operation.value : undefined;
  const inner =
    rest.length > 0 ? applied(former, rest, operation) : op === 'add' ? given : share(former, given);
  if (inner === undefined || (op !== 'add' && op !== 'replace')) return undefined;
  if (Array.isArray(old)) return spliced(old, step, op === 'add' ? 0 : 1, inner);
  // Only a read knows where a new member stands.
  return former === undefined ? undefined : Object.freeze({ ...old, [step]: inner });
}

function spliced(old: readonly unknown[], step: string, erased: number, ...inserted: unknown[]): unknown {
  const copy = [...old];
  copy.splice(step === '-' ? old.length : Number(step), erased, ...inserted);
  return Object.freeze(copy);
}
