// Makes and reads references with the module's code.
import type { Core } from '../core/core.js';

interface ReferenceCalls {
  file_prefix(): void;
  file_describe(): number;
  file_admit(size: number): number;
  hash_begin(): number;
  hash_add(hash: number): void;
  hash_finish(hash: number, size: number): void;
}

export interface Described {
  /** The file's name in the store. */
  readonly name: string;
  readonly size: number;
  readonly type: string;
  /** The type under which the file can run no script. */
  readonly safeType: string;
}

/** Throws `invalid_argument` for a malformed reference. */
export function describe(core: Core, keyspace: string, reference: string): Described {
  core.input().text(keyspace).text(reference);
  core.check(core.calls<ReferenceCalls>().file_describe());
  const answer = core.answer();
  return { name: answer.text(), size: answer.number(), type: answer.text(), safeType: answer.text() };
}

/** Returns what the names of a keyspace's stored files begin with. */
export function prefixOf(core: Core, keyspace: string): string {
  core.input().text(keyspace);
  core.calls<ReferenceCalls>().file_prefix();
  return core.answer().text();
}

/** Throws `too_large` or `invalid_argument` if there can be no such file. */
export function admit(core: Core, size: number, type: string): void {
  core.input().text(type);
  core.check(core.calls<ReferenceCalls>().file_admit(size));
}

/** Returns the reference of the bytes that `feed` adds. WebCrypto could only hash them all at once. */
export async function referenceOf(
  core: Core,
  type: string,
  feed: (add: (bytes: Uint8Array) => void) => Promise<void>,
): Promise<string> {
  const calls = core.calls<ReferenceCalls>();
  const hash = calls.hash_begin();
  let size = 0;
  try {
    await feed((bytes) => {
      core.input().bytes(bytes);
      calls.hash_add(hash);
      size += bytes.length;
    });
  } finally {
    core.input().text(type);
    calls.hash_finish(hash, size);
  }
  return core.answer().text();
}
