import { open } from '../../dist/node/index.js';

/** Opens a database in memory, which is closed after the test. With a `site`, it syncs as this user. */
export async function openShop(t, { site, user = 'guest', keyspace = 'shop', judged } = {}) {
  const link = site ? { user, hub: site.url, token: () => site.hub.token(user) } : {};
  const db = await open('test', { storage: 'memory', judged, ...link });
  t.after(() => db.close({ discard: true }));
  return { db, shop: await db.keyspace(keyspace) };
}
