// Applies the patch of a document's event to its frozen value, so that the next read needn't parse it again.
import { share } from './sharing.js';
import type { PatchOperation } from './types.js';

// Each operation copies the containers on its way, so a long patch costs more than a read.
const operationsMax = 32;

type Container = Readonly<Record<string, unknown>>;

/** Returns whether a value has so many parts that patching it is cheaper than reading it. */
export function isLarge(value: unknown): boolean {
  let partsLeft = 256;
  const exceeds = (part: unknown): boolean =>
    --partsLeft < 0 ||
    (typeof part === 'object' &&
      part !== null &&
      (Array.isArray(part) ? part : Object.values(part)).some(exceeds));
  return exceeds(value);
}

/** Returns frozen data that shares all unchanged parts with `old`, or undefined if only a read can tell it. */
export function patched(old: unknown, patch: readonly PatchOperation[]): unknown {
  const has = (op: string) => patch.some((each) => each.op === op);
  // An element that moves must stay the same object, and only share() finds it again.
  if (patch.length > operationsMax || (has('add') && has('remove'))) return undefined;
  let value = old;
  for (const operation of patch) {
    const steps = operation.path.split('/').map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
    value = applied(value, steps.slice(1), operation);
  }
  return value;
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
