// Fuzzes the reader of the journal's file. FUZZ_SECONDS makes it go on for that long.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { HEADER_BYTES, headerOf, loadJournalFile } from '../../dist/node/file-format.js';
import { newCore } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

const golden = readFileSync(new URL('../../../../tests/releases/f8f9ec6/file-1.journal', import.meta.url));
const inode = golden.readBigUInt64LE(24);

function mutated(bytes, random) {
  const at = random.below(Math.min(random.pick([HEADER_BYTES, Infinity]), bytes.length) + 1);
  const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)];
  return Buffer.concat(
    random.pick([
      [before],
      [before, Buffer.of(random.below(256)), after.subarray(1)],
      [before, after.subarray(random.below(64))],
      [before, golden.subarray(random.below(golden.length))],
      [bytes, Buffer.alloc(random.below(64), random.pick([0, 255]))],
      [headerOf(at, inode), bytes.subarray(HEADER_BYTES)],
    ]),
  );
}

function load(core, bytes, recover) {
  try {
    const { keeper, hasLoss } = loadJournalFile(core, { bytes, inode }, recover);
    keeper.close();
    return hasLoss ? 'loss' : 'whole';
  } catch (thrown) {
    if (thrown.code === 'unsupported' || (thrown.code === 'damaged' && !recover)) return thrown.code;
    throw thrown;
  }
}

test('a damaged file is refused or recovered, and never counts as whole', async (t) => {
  const core = await newCore();
  const until = performance.now() + 1000 * Number(process.env.FUZZ_SECONDS ?? 0);
  const outcomes = new Set();
  let seed = 0;
  for (; seed < 500 || performance.now() < until; ++seed) {
    const random = new Random(seed);
    let bytes = golden;
    for (let left = random.below(3); left >= 0; --left) bytes = mutated(bytes, random);
    const outcome = load(core, bytes, false);
    outcomes.add(outcome);
    if (outcome === 'whole') {
      const saved = bytes.subarray(HEADER_BYTES, Math.min(Number(bytes.readBigInt64LE(8)), golden.length));
      assert.deepEqual(saved, golden.subarray(HEADER_BYTES, HEADER_BYTES + saved.length), `seed ${seed}`);
    } else {
      assert.notEqual(load(core, bytes, true), 'whole', `seed ${seed}`);
    }
  }
  assert.deepEqual([...outcomes].sort(), ['damaged', 'unsupported', 'whole']);
  t.diagnostic(`${seed} inputs`);
});
