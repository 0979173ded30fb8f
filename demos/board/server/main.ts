// Starts the example: a daemon, and a web server with a login in front of it. `make web-demo` runs this.
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { parseArgs } from 'node:util';
import { startHub } from './hub.js';
import { Login } from './login.js';
import { createSite } from './site.js';

const usage = `Options:
  --port N        the port on 127.0.0.1; 0 takes a free one (7950)
  --folder DIR    where the daemon keeps the board (build/web-demo/hub)
  --site DIR      the built page (build/web-demo/site)
  --daemon FILE   the daemon's program (build/release/service/syncline)`;

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      // A browser keeps data for each port, so the default is always the same one.
      port: { type: 'string', default: '7950' },
      folder: { type: 'string', default: 'build/web-demo/hub' },
      site: { type: 'string', default: 'build/web-demo/site' },
      daemon: { type: 'string', default: 'build/release/service/syncline' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(usage);
    return;
  }
  if (!/^\d{1,5}$/.test(values.port) || Number(values.port) > 65535)
    throw new Error(`--port ${values.port} isn't a port: give a number from 0 to 65535`);

  const login = new Login();
  const hub = await startHub(values.daemon, values.folder, login);
  try {
    const stopped = Promise.race(['SIGINT', 'SIGTERM', 'SIGHUP'].map((signal) => once(process, signal)));
    const site = createSite(values.site, login, hub.port).listen(Number(values.port), '127.0.0.1');
    await once(site, 'listening').catch((error: unknown) => {
      throw new Error(`${String(error)}: choose another port with ARGS='--port N'`);
    });
    const { port } = site.address() as AddressInfo;
    console.log(`The board is at http://127.0.0.1:${String(port)}/ (Ctrl-C ends it)`);
    if (await Promise.race([stopped.then(() => false), hub.ended.then(() => true)]))
      throw new Error('the daemon has ended: see its message above');
  } finally {
    hub.stop();
    await hub.ended;
  }
}

main().then(
  () => process.exit(0),
  (error: unknown) => {
    console.error(`web-demo: ${error instanceof Error ? error.message : String(error)}`);
    process.exit(2);
  },
);
