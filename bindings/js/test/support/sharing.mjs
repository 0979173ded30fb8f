// What the tests of grants, rules and files share.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { open } from '../../dist/node/index.js';
import { checkout, scratchFolder } from '../browser/harness/programs.mjs';

/** The example's rules. Owners, editors and viewers share the keyspaces under `team/`. */
export const rules = JSON.parse(readFileSync(join(checkout, 'demos/board/server/rules.json')));
export const policy = 'user:* board* write\nuser:* open/* write';

/** Opens a user's database in Node, which is closed after the test. */
export async function openDevice(t, site, user, options = {}) {
  const token = () => site.hub.token(user);
  const db = await open('test', { user, hub: site.url, token, directory: scratchFolder(), ...options });
  t.after(() => db.close({ discard: true }));
  return db;
}

export async function loaded(db, name) {
  const keyspace = await db.keyspace(name);
  await keyspace.loaded();
  return keyspace;
}
