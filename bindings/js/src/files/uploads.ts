// Stores new files, and waits until a hub has them.
import { invalidArgument, SynclineError } from '../core/errors.js';
import { hasTag, isBytes } from '../core/kinds.js';
import { errorOf, NO_HUB } from '../link/problem.js';
import { until } from '../link/until.js';
import type { WaitOptions } from '../linked/waits.js';
import type { Attachment, FileContext } from './attachment.js';
import { checkTransfer, type Upload } from './file-board.js';
import { admit, prefixOf, referenceOf } from './references.js';
import { CHUNK_BYTES, ChunkWriter } from './store.js';
import type { FileNews, FileSource } from './types.js';

const isBlob = (source: unknown): source is Blob => hasTag(source, 'Blob') || hasTag(source, 'File');

async function* piecesOf(source: FileSource): AsyncGenerator {
  if (isBytes(source)) {
    yield source;
  } else if (isBlob(source)) {
    for (let at = 0; at < source.size; at += CHUNK_BYTES)
      yield new Uint8Array(await source.slice(at, at + CHUNK_BYTES).arrayBuffer());
  } else if (hasTag(source, 'ReadableStream')) {
    const reader = (source as ReadableStream<unknown>).getReader(); // Safari can't iterate over a stream.
    try {
      for (let next; !(next = await reader.read()).done;) yield next.value;
    } finally {
      reader.cancel().catch(() => undefined);
    }
  } else if (Symbol.asyncIterator in Object(source)) {
    yield* source as AsyncIterable<unknown>;
  } else {
    throw invalidArgument('a Blob, a Uint8Array or a stream', source);
  }
}

export async function* contentOf(file: Attachment, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < file.size; at += CHUNK_BYTES) {
    yield file.read(at, CHUNK_BYTES);
    signal?.throwIfAborted();
  }
}

/** Hashes and stores a draft in this tab, which the keeper then takes over. Returns the reference. */
export async function attach(
  context: FileContext,
  keyspace: string,
  source: FileSource,
  type = isBlob(source) ? source.type : '',
): Promise<string> {
  const { core, store } = context;
  admit(core, isBlob(source) ? source.size : 0, type);
  const draft = `${prefixOf(core, keyspace)}.${crypto.getRandomValues(new Uint32Array(4)).join('-')}`;
  const writer = new ChunkWriter(store, draft);
  try {
    const reference = await referenceOf(core, type, async (hash) => {
      for await (const piece of piecesOf(source)) {
        if (!isBytes(piece)) throw invalidArgument('a stream of Uint8Array', piece);
        admit(core, writer.size + piece.length, type);
        for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
          context.checkOpen();
          const part = new Uint8Array(piece.subarray(at, at + CHUNK_BYTES)); // The caller may change its bytes.
          hash(part);
          await writer.add(part);
        }
      }
    });
    context.checkOpen();
    await writer.finish();
    context.checkOpen();
    await context.run({ kind: 'attach', keyspace, reference, draft });
    return reference;
  } catch (thrown) {
    await store.remove(draft).catch(() => undefined); // Otherwise a keeper removes it after a day.
    throw thrown;
  }
}

/** Throws if the file has met an obstacle, or was given up. A file that was erased needs no hub any more. */
function checkUpload(news: FileNews | undefined): void {
  if (news?.isUnsent) checkTransfer(news);
  else if (!news || (news.isSetAside && news.status.copies === 0))
    throw new SynclineError('denied', 'a file was given up before a hub had it: see `setAside`');
}

/** Waits for the files that are unsent now, in one keyspace or in all. */
export function whenUploaded(
  context: FileContext,
  keyspace: string | undefined,
  options: WaitOptions,
): Promise<void> {
  const { board } = context;
  const isInside = (upload: Upload) => upload.keyspace === (keyspace ?? upload.keyspace);
  // An app may wait after each file of a backlog, so a wait keeps a count instead of all names.
  const unchecked = [...board.unsent.values()].filter(isInside);
  const last = unchecked.at(-1)?.number ?? 0;
  let left = unchecked.length;
  const isMet = () => {
    context.checkOpen();
    if (left > 0 && !context.hasHub) throw errorOf(NO_HUB);
    for (const { name } of unchecked.splice(0)) {
      checkUpload(board.get(name));
      if (!board.unsent.has(name)) --left;
    }
    return left === 0;
  };
  const watch = (check: () => void) => {
    const follow = (upload: Upload) => {
      if (upload.number > last || !isInside(upload)) return;
      unchecked.push(upload);
      check();
    };
    const stops = [board.watchUploads(follow), board.endings.add(check)];
    return () => stops.forEach((stop) => stop());
  };
  const late = (ms: number) => `no hub has stored ${left} of the files within ${ms} ms: see their status()`;
  return until({ isMet, late, watch }, options);
}
