import type { Core } from '../core/core.js';
import { SynclineError } from '../core/errors.js';
import { type JournalOptions, Keeper, type Recording } from '../core/replication.js';

/** Stands for an entry that is missing or unreadable. The core reports it like any other damage. */
export const DAMAGED_ENTRY = new Uint8Array(64).fill(0xff);

/** Like `Keeper.open()`, but its errors tell the application what to do next. */
export function openKeeper(
  core: Core,
  entries: readonly Uint8Array[],
  options: JournalOptions,
  recording?: Recording,
): Keeper {
  try {
    return Keeper.open(core, entries, options, recording);
  } catch (thrown) {
    if (!(thrown instanceof SynclineError) || thrown.code !== 'damaged') throw thrown;
    const advice = 'open it with `recover: true` to keep the intact part';
    throw new SynclineError('damaged', `the stored data is damaged (${thrown.message}): ${advice}`, {
      cause: thrown,
    });
  }
}
