// Reads and writes the journal's file. Each database and user has a folder.
import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { SynclineError } from '../core/errors.js';
import { JOURNAL_BYTES_MAX, type JournalEntry } from '../core/replication.js';
import { storageKey } from '../link/options.js';
import { messageOf } from '../link/problem.js';
import type { OwnJournal } from '../link/single-replica.js';
import { HEADER_BYTES, headerOf, type JournalFile } from './file-format.js';
import { codeOf, lockFolder, type Unlock } from './file-lock.js';

const JOURNAL = 'journal';
const DRAFT = 'journal.new';
/** The folder with attached files. */
export const FILES = 'files';

/** Returns the folder of a database. The hash tells names apart on file systems that ignore case. */
export function folderOf(name: string, user: string | undefined, directory = 'syncline-data'): string {
  const hash = createHash('sha256').update(storageKey(name, user)).digest('hex').slice(0, 32);
  return resolve(directory, `${name.replace(/[^\w-]/g, '_').slice(0, 40)}-${hash}`);
}

export function storageError(thrown: unknown, folder: string): SynclineError {
  if (thrown instanceof SynclineError) return thrown;
  const isFull = ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(codeOf(thrown) ?? '');
  const what = isFull ? `there is no room for the data in ${folder}` : `the data in ${folder} can't be used`;
  return new SynclineError(isFull ? 'disk_full' : 'storage', `${what}: ${messageOf(thrown)}`, {
    cause: thrown,
  });
}

export async function syncFolder(folder: string): Promise<void> {
  if (process.platform === 'win32') return; // Windows can't sync a folder.
  const handle = await open(folder, 'r');
  await handle.sync().finally(() => handle.close());
}

export async function makeFolder(folder: string): Promise<void> {
  const first = await mkdir(folder, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let made = folder; made.length >= first.length; made = dirname(made)) await syncFolder(dirname(made));
}

export async function writeAt(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten;
}

// After a crash, the next call moves the rest.
async function moveFiles(from: string, to: string): Promise<void> {
  if (!existsSync(from)) return;
  await makeFolder(to);
  for (const name of await readdir(from)) await rename(join(from, name), join(to, name));
  await syncFolder(to);
}

export class FileJournal implements OwnJournal {
  readonly #folder: string;
  readonly #unlock: Unlock;
  #file: FileHandle | undefined;
  #inode = 0n;
  #size = 0;
  #lastWrite: Promise<unknown> = Promise.resolve();

  private constructor(folder: string, unlock: Unlock) {
    this.#folder = folder;
    this.#unlock = unlock;
  }

  /** Creates and locks the folder. Throws `locked`, `disk_full` or `storage`. */
  static async open(folder: string): Promise<FileJournal> {
    try {
      await makeFolder(folder);
      return new FileJournal(folder, await lockFolder(folder));
    } catch (thrown) {
      throw storageError(thrown, folder);
    }
  }

  get exists(): boolean {
    return existsSync(join(this.#folder, JOURNAL));
  }

  /** Gives the file to another journal in one step, unless that has one. Call it instead of read(). */
  async moveTo(target: FileJournal): Promise<boolean> {
    if (target.exists) return false;
    try {
      await moveFiles(join(this.#folder, FILES), join(target.#folder, FILES));
      await rename(join(this.#folder, JOURNAL), join(target.#folder, JOURNAL));
      await syncFolder(target.#folder);
      return true;
    } catch (thrown) {
      throw storageError(thrown, target.#folder);
    }
  }

  /** Returns the file, or undefined if there is none yet. Call it once, before the first write. */
  async read(): Promise<JournalFile | undefined> {
    try {
      await rm(join(this.#folder, DRAFT), { force: true });
      const file = await this.#openFile();
      if (this.#size > JOURNAL_BYTES_MAX)
        throw new SynclineError('too_large', `the journal in ${this.#folder} exceeds 1 GiB: use the daemon`);
      // A killed process may have written entries without syncing them. Peers must not see these before (I4).
      await file.datasync();
      return { bytes: await file.readFile(), inode: this.#inode };
    } catch (thrown) {
      if (codeOf(thrown) === 'ENOENT') return undefined;
      throw storageError(thrown, this.#folder);
    }
  }

  write({ bytes, replaces }: JournalEntry): Promise<void> {
    const written = this.#file && !replaces ? this.#append(this.#file, bytes) : this.#replace(bytes);
    this.#lastWrite = written.catch(() => undefined);
    return written.catch((thrown: unknown) => {
      throw storageError(thrown, this.#folder);
    });
  }

  async close(erase: boolean): Promise<void> {
    try {
      await this.#lastWrite;
      await this.#file?.close();
      if (!erase) return;
      for (const name of [FILES, JOURNAL, DRAFT])
        await rm(join(this.#folder, name), { force: true, recursive: true });
      await syncFolder(this.#folder);
    } catch (thrown) {
      throw storageError(thrown, this.#folder);
    } finally {
      await this.#unlock();
      // This fails if another process has opened the database meanwhile, and then the folder must stay.
      if (erase) await rmdir(this.#folder).catch(() => undefined);
    }
  }

  async #openFile(): Promise<FileHandle> {
    const file = (this.#file = await open(join(this.#folder, JOURNAL), 'r+'));
    const { ino, size } = await file.stat({ bigint: true });
    [this.#inode, this.#size] = [ino, Number(size)];
    await syncFolder(this.#folder);
    return file;
  }

  // Writes to a removed file succeed, but nobody reads them again. A folder that took its place isn't locked.
  #checkInPlace(): void {
    const found = statSync(join(this.#folder, JOURNAL), { bigint: true, throwIfNoEntry: false });
    if (this.#file ? found?.ino === this.#inode && found.size >= this.#size : !found) return;
    throw new SynclineError(
      'storage',
      `the journal in ${this.#folder} was removed or replaced while the database was open: ` +
        'open it again, and close it before you move its folder',
    );
  }

  // A failed write leaves a torn entry. The next attempt writes the same bytes over it.
  async #append(file: FileHandle, bytes: Uint8Array): Promise<void> {
    this.#checkInPlace();
    await writeAt(file, bytes, this.#size);
    await file.datasync();
    this.#checkInPlace();
    // The header only ever names bytes that are on disk, so it needs no sync of its own.
    await writeAt(file, headerOf(this.#size + bytes.length, this.#inode), 0);
    this.#size += bytes.length;
  }

  async #replace(bytes: Uint8Array): Promise<void> {
    this.#checkInPlace();
    const path = join(this.#folder, DRAFT);
    const draft = await open(path, 'w', 0o600);
    try {
      await writeAt(
        draft,
        headerOf(HEADER_BYTES + bytes.length, (await draft.stat({ bigint: true })).ino),
        0,
      );
      await writeAt(draft, bytes, HEADER_BYTES);
      await draft.datasync();
      await this.#file?.close(); // Windows doesn't replace an open file.
      await rename(path, join(this.#folder, JOURNAL));
    } finally {
      await draft.close().finally(() => rm(path, { force: true }));
    }
    await this.#openFile();
  }
}
