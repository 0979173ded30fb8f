// Tells whether some parts contain others, without building a Y.Doc.
import * as Y from 'yjs';
import { bytesOf, type Part } from './parts.js';

/** The ids that a client of Yjs has inserted, or that any client has deleted. */
interface Range {
  readonly isDeletion: boolean;
  readonly client: number;
  readonly clock: number;
  readonly length: number;
}

function rangesOf(part: Part): Range[] {
  const { structs, ds } = Y.decodeUpdate(bytesOf(part));
  const ranges = structs
    .filter((struct) => struct instanceof Y.Item || struct instanceof Y.GC) // The others stand for gaps.
    .map(({ id: { client, clock }, length }) => ({ isDeletion: false, client, clock, length }));
  for (const [client, deleted] of ds.clients)
    for (const { clock, len } of deleted) ranges.push({ isDeletion: true, client, clock, length: len });
  return ranges;
}

/** Counts each insertion and each deletion of an id once. */
function countIds(ranges: readonly Range[]): number {
  const ends = new Map<number, number>();
  let count = 0;
  for (const { isDeletion, client, clock, length } of ranges.toSorted((a, b) => a.clock - b.clock)) {
    const line = isDeletion ? -1 - client : client;
    const begin = Math.max(clock, ends.get(line) ?? 0);
    const end = Math.max(begin, clock + length);
    count += end - begin;
    ends.set(line, end);
  }
  return count;
}

/** Returns whether `parts` have each insertion and deletion of `others`. */
export function covers(parts: readonly Part[], others: readonly Part[]): boolean {
  if (others.length === 0) return true;
  const ranges = parts.flatMap(rangesOf);
  return countIds(ranges) === countIds(ranges.concat(others.flatMap(rangesOf)));
}
