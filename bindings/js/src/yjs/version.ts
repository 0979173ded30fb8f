// The version of a Y.Doc, which is the highest one of the editors that wrote it. README.md explains it.
import * as Y from 'yjs';
import { invalidArgument } from '../core/errors.js';

/** The client of Yjs whose clock is the version. It has only deleted content, so no editor shows anything of it. */
const VERSION_CLIENT = 0x73_79_6e_63;
const VERSION_MAX = 2 ** 31 - 1;
/** The version of an editor that names none, and of a Y.Doc without a mark. */
const FIRST_VERSION = 1;

/** Returns the value of the option `version`, or its default. Throws `invalid_argument`. */
export function parseVersion(version: unknown = FIRST_VERSION): number {
  if (typeof version !== 'number' || !Number.isInteger(version) || version < 1 || version > VERSION_MAX)
    throw invalidArgument(`an integer from 1 to ${VERSION_MAX} as the option \`version\``, version);
  return version;
}

function varintOf(value: number): number[] {
  return value < 0x80 ? [value] : [0x80 | (value & 0x7f), ...varintOf(value >>> 7)];
}

/** Returns an update with one struct of collected content, whose length is the version. */
function markOf(version: number): Uint8Array {
  const [clients, structs, clock, collected, deletions] = [1, 1, 0, 0, 0];
  const client = varintOf(VERSION_CLIENT);
  return Uint8Array.of(clients, structs, ...client, clock, collected, ...varintOf(version), deletions);
}

/** Returns the update, which then also raises a Y.Doc to this version. */
export function withVersion(update: Uint8Array, version: number): Uint8Array {
  return version === FIRST_VERSION ? update : Y.mergeUpdates([markOf(version), update]);
}

export function raiseVersion(doc: Y.Doc, version: number): void {
  if (version !== FIRST_VERSION) Y.applyUpdate(doc, markOf(version));
}

/** Returns the version that the structs of an update name. */
export function versionOf(structs: readonly { readonly id: Y.ID; readonly length: number }[]): number {
  let version = FIRST_VERSION;
  for (const { id, length } of structs)
    if (id.client === VERSION_CLIENT) version = Math.max(version, id.clock + length);
  return version;
}
