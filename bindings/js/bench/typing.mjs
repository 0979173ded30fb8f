// Keystrokes to replay. Each is [position, erased, inserted].
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

/** Returns bursts of typing with some backspaces, between which the cursor jumps. They are always the same. */
export function madeUpTyping(count) {
  let state = 1;
  const below = (limit) => (state = (state * 48271) % 2147483647) % limit;
  const keystrokes = [];
  for (let length = 0, cursor = 0; keystrokes.length < count;) {
    if (below(40) === 0) cursor = below(length + 1);
    if (cursor > 0 && below(4) === 0) {
      keystrokes.push([--cursor, 1, '']);
      --length;
    } else {
      keystrokes.push([cursor++, 0, 'etaoin shrdlu '[below(14)]]);
      ++length;
    }
  }
  return keystrokes;
}

/** Reads a trace in the format that bench/text.cc takes. */
export function recordedTyping(path) {
  const { pos, ins, del_char: backspace } = JSON.parse(gunzipSync(readFileSync(path)));
  return pos.map((at, i) => (ins[i] === backspace ? [at, 1, ''] : [at, 0, ins[i]]));
}
