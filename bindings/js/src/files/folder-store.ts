// Files in a folder beside the journal, for Node. The journal's lock covers it.
import { type FileHandle, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { FILES, makeFolder, storageError, syncFolder, writeAt } from '../node/file-journal.js';
import { codeOf } from '../node/file-lock.js';
import type { FileStore, StoredFile } from './store.js';

const RECORD = '.json';

function unlessAbsent(thrown: unknown): undefined {
  if (codeOf(thrown) !== 'ENOENT') throw thrown;
}

export class FolderFiles implements FileStore {
  readonly #folder: string;

  /** `folder` is that of the journal. */
  constructor(folder: string) {
    this.#folder = join(folder, FILES);
  }

  load(): ReturnType<FileStore['load']> {
    return this.#use('', async (folder) => {
      const [files, records] = [[] as StoredFile[], new Map<string, string>()];
      for (const name of (await readdir(folder).catch(unlessAbsent)) ?? []) {
        const path = join(folder, name);
        if (name.endsWith(RECORD)) records.set(name.slice(0, -RECORD.length), await readFile(path, 'utf8'));
        else files.push({ name, time: (await stat(path)).mtimeMs });
      }
      return { files, records };
    });
  }

  sizeOf(name: string): Promise<number | undefined> {
    return this.#use(name, async (path) => (await stat(path).catch(unlessAbsent))?.size);
  }

  write(name: string, offset: number, chunk: Uint8Array): Promise<void> {
    return this.#use(name, async (path) => {
      if (offset === 0) await makeFolder(this.#folder);
      const file = await open(path, offset === 0 ? 'w' : 'r+', 0o600);
      await writeAt(file, chunk, offset).finally(() => file.close());
    });
  }

  rename(from: string, to: string): Promise<boolean> {
    return this.#use(from, async (path) => {
      const file = await open(path, 'r+').catch(unlessAbsent);
      if (!file) return false;
      await file.datasync().finally(() => file.close());
      await rename(path, join(this.#folder, to));
      await syncFolder(this.#folder);
      return true;
    });
  }

  read(name: string, offset: number, size: number): Promise<Blob> {
    return this.#use(name, async (path) => {
      const file = await open(path, 'r').catch(unlessAbsent);
      return new Blob(file ? [await readAt(file, offset, size).finally(() => file.close())] : []);
    });
  }

  remove(name: string): Promise<void> {
    return this.#use(name, (path) => rm(path, { force: true }));
  }

  // A torn record counts as absent, and its file is then offered to the hub again.
  setRecord(name: string, record: string | undefined): Promise<void> {
    if (record === undefined) return this.remove(name + RECORD);
    return this.#use(name + RECORD, async (path) => {
      await makeFolder(this.#folder);
      await writeFile(path, record, { mode: 0o600, flush: true });
    });
  }

  #use<T>(name: string, work: (path: string) => Promise<T>): Promise<T> {
    return work(join(this.#folder, name)).catch((thrown: unknown) => {
      throw storageError(thrown, this.#folder);
    });
  }
}

async function readAt(file: FileHandle, offset: number, size: number): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = new Uint8Array(size);
  for (let done = 0; ;) {
    const { bytesRead } = await file.read(bytes, done, size - done, offset + done);
    done += bytesRead;
    if (bytesRead === 0 || done === size) return bytes.subarray(0, done);
  }
}
