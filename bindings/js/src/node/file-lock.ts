// Lets one process at a time use a folder.
//
// Node has no file locks. So each contender listens on a socket of its own in the folder, and then tries the
// sockets of the others. The system ends a dead process's socket, so no lock is ever stale or guessed by time.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, open, readdir, realpath, rm, symlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { SynclineError } from '../core/errors.js';

export type Unlock = () => Promise<void>;

const PREFIX = 'lock-';
const FOLDER_BYTES_MAX = 80;
const DESCRIPTORS = '/proc/self/fd';
// Contenders that start together see each other and all withdraw. They then try again at random times.
const ATTEMPTS = 4;
const PAUSE_MS_MAX = 50;

export function codeOf(thrown: unknown): string | undefined {
  return (thrown as NodeJS.ErrnoException | undefined)?.code;
}

async function listen(path: string): Promise<Server> {
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen({ path, exclusive: true }), 'listening');
  return server;
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch (thrown) {
    return codeOf(thrown) !== 'ECONNREFUSED' && codeOf(thrown) !== 'ENOENT';
  } finally {
    socket.destroy();
  }
}

// `alias` is a short path to the folder.
async function contend(folder: string, alias: string): Promise<Unlock | undefined> {
  const own = PREFIX + randomBytes(8).toString('hex');
  const server = await listen(join(alias, own));
  const unlock = async (): Promise<void> => {
    server.close();
    await rm(join(folder, own), { force: true });
  };
  let isAlone = false;
  try {
    for (const name of await readdir(folder)) {
      if (!name.startsWith(PREFIX) || name === own) continue;
      if (await isListening(join(alias, name))) return undefined;
      await rm(join(folder, name), { force: true });
    }
    // Another contender may have removed our socket in the moment before it listened.
    isAlone = (await readdir(folder)).includes(own);
    return isAlone ? unlock : undefined;
  } finally {
    if (!isAlone) await unlock();
  }
}

function hasDescriptors(): boolean {
  try {
    return existsSync(DESCRIPTORS);
  } catch {
    return false; // Deno refuses that path unless it has all permissions.
  }
}

// The path of a socket has about 100 bytes at most. A link in the temporary folder is the last choice, because a
// container may have no such folder to write to.
async function withShortPath<T>(folder: string, use: (alias: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(folder) <= FOLDER_BYTES_MAX) return use(folder);
  if (hasDescriptors()) {
    const handle = await open(folder, 'r');
    return use(`${DESCRIPTORS}/${handle.fd}`).finally(() => handle.close());
  }
  const scratch = await mkdtemp(join(tmpdir(), 'sl-'));
  try {
    await symlink(folder, join(scratch, 'd'));
    return await use(join(scratch, 'd'));
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

function lockBySocket(folder: string): Promise<Unlock | undefined> {
  return withShortPath(folder, async (alias) => {
    for (let attempt = 1; ; ++attempt) {
      const unlock = await contend(folder, alias);
      if (unlock !== undefined || attempt === ATTEMPTS) return unlock;
      await pause(Math.random() * PAUSE_MS_MAX);
    }
  });
}

// Windows has no sockets in folders, but gives the name of a pipe to one process only.
async function lockByPipe(folder: string): Promise<Unlock | undefined> {
  const id = createHash('sha256').update(folder.toLowerCase()).digest('hex');
  try {
    const server = await listen(`\\\\.\\pipe\\syncline-${id}`);
    return async () => {
      await once(server.close(), 'close');
    };
  } catch (thrown) {
    if (codeOf(thrown) === 'EADDRINUSE') return undefined;
    throw thrown;
  }
}

/** Locks an existing folder against all processes of this machine. Throws `locked` if it is in use. */
export async function lockFolder(folder: string): Promise<Unlock> {
  const real = await realpath(folder);
  const unlock = await (process.platform === 'win32' ? lockByPipe(real) : lockBySocket(real));
  if (unlock) return unlock;
  throw new SynclineError('locked', `the database in ${folder} is open already: close it there first`);
}
