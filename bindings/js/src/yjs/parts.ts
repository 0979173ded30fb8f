// The stored format of a Y.Doc: one document, whose members are updates of Yjs. README.md describes it.
import * as Y from 'yjs';
import { invalidArgument, SynclineError } from '../core/errors.js';
import { hasTag } from '../core/kinds.js';
import { messageOf } from '../link/problem.js';
import { parseVersion, versionOf, withVersion } from './version.js';

/** The value of a key that holds a Y.Doc. */
export type StoredDoc = Readonly<Record<string, string>>;

const LETTERS = { snapshot: 's', pack: 'p', edit: 'e' } as const;
export type PartKind = keyof typeof LETTERS;
/** In this order, Yjs seldom has to put an update off. */
const KINDS: readonly PartKind[] = ['snapshot', 'pack', 'edit'];
const NAME = /^.[\w-]{12}(?<origin>[\w-]{4})?$/;
const ORIGIN = /^o[\w-]{4}$/;
const ARGUMENTS_MAX = 8192;

/** One member of the document. Its value never changes. */
export interface Part {
  readonly name: string;
  readonly kind: PartKind;
  /** The call of stored() whose Y.Doc this part edits. Parts of the first format name none. */
  readonly origin: string;
  /** The update in base64. It has Yjs's first encoding, because a few bytes of the second can fill any memory. */
  readonly text: string;
  /** The highest version of the editors that wrote it. */
  readonly version: number;
}

function toBase64(bytes: Uint8Array): string {
  let binary = '';
  for (let at = 0; at < bytes.length; at += ARGUMENTS_MAX)
    binary += String.fromCharCode(...bytes.subarray(at, at + ARGUMENTS_MAX));
  return btoa(binary);
}

export function bytesOf({ text }: Pick<Part, 'text'>): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; ++at) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

function randomText(bytes: number): string {
  return toBase64(crypto.getRandomValues(new Uint8Array(bytes)))
    .replaceAll('+', '-')
    .replaceAll('/', '_');
}

export function newPart(kind: PartKind, update: Uint8Array, origin: string): Part {
  const version = versionOf(Y.decodeUpdate(update).structs);
  return { name: LETTERS[kind] + randomText(9) + origin, kind, origin, text: toBase64(update), version };
}

/** Returns the origin that a member of this name marks, if it is such a mark. */
export function originOf(name: string): string | undefined {
  return ORIGIN.test(name) ? name.slice(1) : undefined;
}

/** Returns whether a part belongs to an erased Y.Doc, and not to the one with these origins. */
export function isStray({ origin }: Part, origins: ReadonlySet<string>): boolean {
  return origin !== '' && origins.size > 0 && !origins.has(origin);
}

function malformed(name: string, place: string, cause: unknown): SynclineError {
  const what = `the member ${JSON.stringify(name.slice(0, 40))} of ${place} is no update of Yjs`;
  return new SynclineError('malformed', `${what} (${messageOf(cause)}): correct it or erase it`, { cause });
}

/**
 * Returns the member as a part, or else an error that names it and `place`. Decodes the whole update, because Yjs
 * would apply the first half of a truncated one.
 */
export function parsePart(name: string, text: unknown, place: string): Part | SynclineError {
  try {
    const kind = KINDS.find((each) => name.startsWith(LETTERS[each]));
    if (!kind || !NAME.test(name)) throw new Error('this release knows no such name');
    if (typeof text !== 'string') throw new Error("it isn't a string");
    const version = versionOf(Y.decodeUpdate(bytesOf({ text })).structs);
    return { name, kind, origin: NAME.exec(name)?.groups?.origin ?? '', text, version };
  } catch (thrown) {
    return malformed(name, place, thrown);
  }
}

export function inOrder(parts: Iterable<Part>): Part[] {
  return [...parts].sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
}

/** Returns a new Y.Doc with the parts. Calls `refuse` for each one that Yjs can't apply, and leaves all of it out. */
export function docOf(
  parts: Iterable<Part>,
  place: string,
  refuse: (error: SynclineError, part: Part) => void,
): Y.Doc {
  const usable = new Set(inOrder(parts));
  const fill = (doc: Y.Doc) => {
    for (const part of usable) {
      try {
        Y.applyUpdate(doc, bytesOf(part));
      } catch (thrown) {
        usable.delete(part);
        refuse(malformed(part.name, place, thrown), part);
        return false;
      }
    }
    return true;
  };
  for (;;) {
    const doc = new Y.Doc();
    if (fill(doc)) return doc;
  }
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return hasTag(value, 'Object');
}

/**
 * Returns the value that creates a shared Y.Doc with this content, or an empty one. Write it once, together with its
 * record: `tx.doc('body/7').put(stored())`. With content, also pass the `version` of your editor, like to SharedDoc.
 */
export function stored(doc: Y.Doc | undefined, options: { version?: number | undefined }): StoredDoc;
/** Returns the value that creates a shared Y.Doc of version 1, with this content or with none. */
export function stored(doc?: Y.Doc): StoredDoc;
export function stored(doc: Y.Doc = new Y.Doc(), options?: unknown): StoredDoc {
  if (!(doc instanceof Y.Doc)) throw invalidArgument('a Y.Doc', doc);
  // `docs.map(stored)` passes an index.
  const version = parseVersion(isObject(options) ? options.version : undefined);
  const update = withVersion(Y.encodeStateAsUpdate(doc), version);
  const { name, origin, text } = newPart('snapshot', update, randomText(3));
  return { [`o${origin}`]: '', [name]: text };
}

/**
 * Returns a new Y.Doc with the content of a stored value, also of one that was exported or set aside. Its edits go
 * nowhere. Throws `malformed` for a member that is no update of Yjs. With `onError`, reports such a member, and skips it.
 */
export function restored(value: unknown, onError?: (error: SynclineError) => void): Y.Doc {
  if (!isObject(value) || value instanceof Y.Doc) throw invalidArgument('the stored value of a Y.Doc', value);
  const refuse = (error: SynclineError) => {
    if (!onError) throw error;
    onError(error);
  };
  const parts = [];
  const origins = new Set(Object.keys(value).flatMap((name) => originOf(name) ?? []));
  for (const [name, text] of Object.entries(value)) {
    if (originOf(name)) continue;
    const part = parsePart(name, text, 'the value');
    if (part instanceof SynclineError) refuse(part);
    else if (!isStray(part, origins)) parts.push(part);
  }
  return docOf(parts, 'the value', refuse);
}
