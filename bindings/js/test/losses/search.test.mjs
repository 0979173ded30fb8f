// A seeded search for faults in losing a keyspace, with the real daemon. A seed decides the moves of a life, and the
// order of the events that wait. `SYNCLINE_SEEDS=100-199` plays other lives.
import { after, before, test } from 'node:test';

import { open } from '../../dist/node/index.js';
import { startHub } from '../browser/harness/hub.mjs';
import { policy, rules } from '../support/sharing.mjs';
import { Life } from './life.mjs';

const [first, last = first] = (process.env.SYNCLINE_SEEDS ?? '1-30').split('-').map(Number);

let hub, ada;
before(async () => {
  hub = await startHub({ policy, rules });
  const login = { user: 'ada', hub: `http://${hub.address}`, token: hub.token('ada') };
  ada = await open('test', { ...login, storage: 'memory' });
});
after(() => Promise.all([ada?.close({ discard: true }), hub?.stop()]));

for (let seed = first; seed <= last; ++seed)
  test(`a lost keyspace goes at once from each tab, and stays away: seed ${seed}`, async (t) => {
    const life = new Life(seed, hub, ada);
    await life.play().catch((error) => {
      t.diagnostic(life.trace.join(', '));
      throw error;
    });
  });
