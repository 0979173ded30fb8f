// What the golden journals hold. The user `golden` wrote it offline to the keyspace `golden`, in two visits.
// Never change a golden file: a new format gets a new one.
import assert from 'node:assert/strict';

const CONTENT = { n: 7, note: 'tea 🍵 for two', 'order/7': { item: 'tea', tags: ['green', 'hot'] } };

/** Checks the JSON of the opened keyspace, and that the hub has got all of it. */
export async function checkGolden(json, hub) {
  assert.deepEqual(JSON.parse(json), CONTENT);
  for (const [key, value] of Object.entries(CONTENT)) assert.deepEqual(await hub.value('golden', key), value);
}
