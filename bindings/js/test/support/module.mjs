// Opens keyspaces in memory, without a database around them.
import { readFileSync } from 'node:fs';

import { compile, instantiate, moduleUrl } from '../../dist/core/load.js';
import { openInMemory } from '../../dist/core/replica.js';
import { Keyspace } from '../../dist/data/keyspace.js';

const module = await compile(readFileSync(moduleUrl()));

export const newCore = (options) => instantiate(module, options);

/** Returns an empty keyspace in an instance of its own. */
export async function newKeyspace(host) {
  return new Keyspace(openInMemory(await newCore()), 'shop', host);
}

/** Returns the array to which the batches of a watch are added. */
export function batchesOf(keyspace, prefix, options) {
  const batches = [];
  keyspace.watch(prefix, (batch) => batches.push(batch), options);
  return batches;
}

/** Returns a string after some edits. */
export function edited(text, edits) {
  return edits.reduce(
    (old, { at, erased, inserted }) => old.slice(0, at) + inserted + old.slice(at + erased),
    text,
  );
}

/** Returns what is reported as uncaught while `action` and its microtasks run. */
export async function uncaughtIn(action) {
  const uncaught = [];
  const listeners = process.listeners('uncaughtException');
  process.removeAllListeners('uncaughtException').on('uncaughtException', (error) => uncaught.push(error));
  try {
    action();
    await new Promise(setImmediate);
  } finally {
    process.removeAllListeners('uncaughtException');
    for (const listener of listeners) process.on('uncaughtException', listener);
  }
  return uncaught;
}
