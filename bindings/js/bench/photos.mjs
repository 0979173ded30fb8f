// Compares the processor time of a backlog of photos with that of a tenth of it. A device attaches them offline and
// uploads them, while its app watches each. Another device then fetches them all.
import { open } from '../dist/node/index.js';
import { startHub } from '../test/browser/harness/hub.mjs';
import { judge, printRow } from './report.mjs';

const RATIO_MAX = 13;
const PHOTO_BYTES = 1_000;

async function millisecondsOf(work) {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

async function measure(hub, user, count) {
  const login = { user, token: hub.token(user), hub: `http://${hub.address}`, storage: 'memory' };
  const [camera, office] = [await open('bench', { ...login, online: false }), await open('bench', login)];
  try {
    const [taken, references] = [await camera.keyspace(user), []];
    const attaching = await millisecondsOf(async () => {
      for (let number = 0; number < count; ++number) {
        const photo = await taken.attach(Buffer.alloc(PHOTO_BYTES, `${number} `), 'image/jpeg');
        taken.doc(`check/${number}`).put({ photo });
        taken.file(photo).watch(() => undefined);
        references.push(photo);
      }
    });
    const uploading = await millisecondsOf(() => {
      camera.setOnline(true);
      return Promise.all([camera.uploaded(), camera.synced()]);
    });
    const shown = await office.keyspace(user);
    await shown.loaded();
    const fetching = await millisecondsOf(() =>
      Promise.all(references.map((each) => shown.file(each).fetch())),
    );
    return { attaching, uploading, fetching };
  } finally {
    await Promise.all([camera.close(), office.close()]);
  }
}

export async function comparePhotos({ count, rounds }) {
  const hub = await startHub({ more: ['--files-free-mib', '1'] });
  try {
    const [counts, best] = [
      [count / 10, count],
      [{}, {}],
    ];
    await measure(hub, 'warm-up', counts[0]);
    for (let round = 0; round < rounds; ++round)
      for (const [at, each] of counts.entries())
        for (const [step, time] of Object.entries(await measure(hub, `user-${round}-${at}`, each)))
          best[at][step] = Math.min(best[at][step] ?? Infinity, time);
    printRow('ms for waiting photos', [...counts, 'ratio', 'limit']);
    for (const step of Object.keys(best[0])) {
      const times = best.map((each) => each[step]);
      const ratio = times[1] / times[0];
      printRow(
        `  ${step}`,
        [...times.map(Math.round), ratio.toFixed(1), RATIO_MAX],
        judge(ratio <= RATIO_MAX),
      );
    }
  } finally {
    await hub.stop();
  }
}
