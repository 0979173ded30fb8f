import { setTimeout as pause } from 'node:timers/promises';
import { inspect, isDeepStrictEqual } from 'node:util';

/** How long any wait may take. Only a failing test waits so long. */
export const PATIENCE_MS = Number(process.env.SYNCLINE_TEST_PATIENCE_MS ?? 120_000);

/** Calls `read` until its result equals `expected`, or satisfies it if that is a function. Returns the result. */
export async function until(read, expected = Boolean) {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    const value = await read();
    if (typeof expected === 'function' ? expected(value) : isDeepStrictEqual(value, expected)) return value;
    if (performance.now() > deadline)
      throw new Error(
        `waited for ${typeof expected === 'function' ? expected : inspect(expected)}, and last saw ${inspect(value)}`,
      );
    await pause(40);
  }
}
