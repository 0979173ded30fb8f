// The format of the journal's file: a header, and then the entries, one after the other.
//
// The header has the text "SYNJ", the format number in 4 bytes, and three numbers of 8 bytes: how many bytes of the
// file are known to be on disk, the complement of that, and the file's inode. All numbers are little-endian.
import type { Core } from '../core/core.js';
import { SynclineError } from '../core/errors.js';
import type { Keeper, Recording } from '../core/replication.js';
import { DAMAGED_ENTRY, openKeeper } from '../link/open-keeper.js';

export const HEADER_BYTES = 32;
const MAGIC = 'SYNJ';
const FORMAT = 1;

export interface JournalFile {
  readonly bytes: Buffer;
  readonly inode: bigint;
}

export function headerOf(syncedBytes: number, inode: bigint): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.write(MAGIC, 'latin1');
  header.writeUInt32LE(FORMAT, 4);
  header.writeBigInt64LE(BigInt(syncedBytes), 8);
  header.writeBigInt64LE(~BigInt(syncedBytes), 16);
  header.writeBigUInt64LE(BigInt.asUintN(64, inode), 24);
  return header;
}

// Returns undefined if the header is damaged, or names more bytes than the file has.
function syncedBytesOf(bytes: Buffer): number | undefined {
  if (bytes.length < HEADER_BYTES || bytes.toString('latin1', 0, 4) !== MAGIC) return undefined;
  const [format, synced] = [bytes.readUInt32LE(4), bytes.readBigInt64LE(8)];
  if (format > FORMAT)
    throw new SynclineError('unsupported', `the journal has the format ${format}: upgrade the package`);
  const isValid = format === FORMAT && synced === ~bytes.readBigInt64LE(16);
  return isValid && synced > HEADER_BYTES && synced <= bytes.length ? Number(synced) : undefined;
}

/**
 * Opens a keeper on the file's content. Drops a torn end, which was never reported as saved. For other damage it
 * throws `damaged`, or with `recover` keeps the entries before the damage and sets `hasLoss`.
 */
export function loadJournalFile(
  core: Core,
  { bytes, inode }: JournalFile,
  recover: boolean,
  recording?: Recording,
): { keeper: Keeper; hasLoss: boolean } {
  const synced = syncedBytesOf(bytes);
  const entries = bytes.subarray(HEADER_BYTES);
  try {
    const mayBeCopy = synced === undefined || bytes.readBigUInt64LE(24) !== BigInt.asUintN(64, inode);
    const keeper = openKeeper(
      core,
      [synced ? bytes.subarray(HEADER_BYTES, synced) : DAMAGED_ENTRY],
      {
        mayBeCopy,
      },
      recording,
    );
    if (synced === bytes.length) return { keeper, hasLoss: false };
    keeper.close();
    return { keeper: openKeeper(core, [entries], { mayBeCopy, salvage: true }, recording), hasLoss: false };
  } catch (thrown) {
    if (!recover || !(thrown instanceof SynclineError) || thrown.code !== 'damaged') throw thrown;
    return {
      keeper: openKeeper(core, [entries, DAMAGED_ENTRY], { salvage: true }, recording),
      hasLoss: true,
    };
  }
}
