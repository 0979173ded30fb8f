// Checks the options of a call, so that none is ignored.
import { invalidArgument, SynclineError } from './errors.js';

// Returns whether the names become equal without at most one letter of each, other than the first.
function isTypo(given: string, known: string): boolean {
  const forms = (name: string) =>
    Array.from(name, (_, at) => (name.slice(0, at + 1) + name.slice(at + 2)).toLowerCase());
  return given.length <= known.length + 1 && forms(given).some((form) => forms(known).includes(form));
}

/** Throws `invalid_argument` for a further argument that may be meant to narrow a call, such as a pointer. */
export function refuseMore(call: string, [given]: readonly unknown[]): void {
  if (typeof given === 'string' || (typeof given === 'object' && given?.constructor === Object))
    throw new SynclineError('invalid_argument', `${call} takes no further argument: name a place with at()`);
}

/** Throws `invalid_argument` for a second argument of a write, which would be lost. */
export function refuseSecond(call: string, [given]: readonly unknown[]): void {
  if (given !== undefined)
    throw new SynclineError('invalid_argument', `${call} takes one value, and no pointer or second value`);
}

/**
 * Returns the options. Throws `invalid_argument` if one is neither among `names` nor among `switches`, or if a switch
 * is no boolean.
 */
export function checked<Options extends object>(
  options: Options,
  names: readonly (keyof Options & string)[],
  switches: readonly (keyof Options & string)[] = [],
): Options {
  const given: unknown = options;
  if (typeof given !== 'object' || given === null || 'throwIfAborted' in given)
    throw invalidArgument('an object with options', given);
  const known: readonly string[] = [...names, ...switches];
  for (const [name, value] of Object.entries<unknown>({ ...given })) {
    const at = known.indexOf(name);
    if (at >= names.length && value !== undefined && typeof value !== 'boolean')
      throw invalidArgument(`true or false as the option \`${name}\``, value);
    if (at >= 0) continue;
    const meant = known.find((each) => !(each in given) && isTypo(name, each));
    const advice = meant ? `: write \`${meant}\`` : `, only ${known.join(', ')}`;
    throw new SynclineError('invalid_argument', `there is no option \`${name}\`${advice}`);
  }
  return options;
}
