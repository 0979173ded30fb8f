// A web server for tests, like that of an app: it has files, a login at /token, and the hub at /v1/.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer, request as ask } from 'node:http';
import { connect } from 'node:net';
import { extname, join } from 'node:path';

import { startHub } from './hub.mjs';
import { checkout, scratchFolder } from './programs.mjs';

const TYPES = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.mjs': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.wasm': 'application/wasm',
};

/** Builds the example with Vite, and returns the folder of the result. */
export async function buildBoard() {
  const outDir = process.env.SYNCLINE_TEST_BOARD ?? scratchFolder();
  if (existsSync(join(outDir, 'index.html'))) return outDir;
  const { build } = await import('vite');
  await build({ root: join(checkout, 'demos/board'), logLevel: 'error', build: { outDir } });
  return outDir;
}

// /blank is an empty page, and /package/ has the package without a bundler. /package-9.0.0-2/ has it as well, but
// there it claims to be the release 9.0.0 with the protocol 2.
async function readPath(root, path) {
  if (path === '/blank') return ['.html', '<!doctype html><title>Test</title>'];
  const [, release, protocol, file] = /^\/package(?:-([\d.]+)-(\d+))?\/(.+)$/.exec(path) ?? [];
  if (release && file === 'worker.js') return ['.js', "import './browser/worker.js';"];
  const name = file
    ? join(checkout, 'bindings/js/dist', file)
    : join(root, path.replace(/\/$/, '/index.html'));
  const content = await readFile(name);
  if (!release || file !== 'browser/release.js') return [extname(name), content];
  const changed = String(content)
    .replace(/@[\d.]+'/, `@${release}'`)
    .replace(/OLDEST_VERSION = '.*'/, "OLDEST_VERSION = '0'") // Only today's package refuses old tabs.
    .replace(/PROTOCOL = \d+/, `PROTOCOL = ${protocol}`);
  return ['.js', changed];
}

function forward(request, socket, head, address) {
  const [host, port] = address.split(':');
  const hub = connect({ host, port, noDelay: true });
  const headers = Object.entries({ ...request.headers, host: address }).map(
    ([name, value]) => `${name}: ${value}\r\n`,
  );
  hub.write(`GET ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
  hub.write(head);
  socket.pipe(hub).pipe(socket);
  hub.on('error', () => socket.destroy());
  socket.on('close', () => hub.destroy());
}

function forwardRequest(request, answer, address) {
  if (!address) return answer.writeHead(502).end();
  const options = { method: request.method, headers: { ...request.headers, host: address }, agent: false };
  const hub = ask(`http://${address}${request.url}`, options, (got) =>
    got.pipe(answer.writeHead(got.statusCode, got.headers)),
  );
  request.pipe(hub.on('error', () => answer.destroy()));
}

/** Starts the server for the files in `root`, and a hub behind it. The hub may restart under the same address. */
export async function startSite({ root = scratchFolder(), origins = [], ...settings } = {}) {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  const sockets = new Set();
  const hub = await startHub({ ...settings, origins: [url, ...origins] }).catch((error) => {
    server.close();
    throw error;
  });
  const site = {
    url,
    hub,
    /** How many WebSockets were opened so far. */
    connections: 0,
    /** Answers /token. Tests may replace it. */
    login: (user) => hub.token(user),
    async stop() {
      server.close().closeAllConnections();
      for (const socket of sockets) socket.destroy();
      await hub.stop();
    },
  };
  server.on('request', async (request, answer) => {
    const { pathname, searchParams } = new URL(request.url, url);
    try {
      if (pathname === '/token') return answer.end(site.login(searchParams.get('user')));
      if (pathname.startsWith('/v1/grants')) return forwardRequest(request, answer, hub.address);
      const [extension, content] = await readPath(root, pathname);
      const type = TYPES[extension] ?? 'application/octet-stream';
      answer
        .writeHead(200, {
          'content-type': type,
          'cache-control': 'max-age=3600',
          'access-control-allow-origin': '*',
        })
        .end(content);
    } catch (error) {
      answer.writeHead(error.code === 'ENOENT' ? 404 : 500).end(error.message);
    }
  });
  server.on('upgrade', (request, socket, head) => {
    ++site.connections;
    sockets.add(socket);
    socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket));
    if (hub.address) forward(request, socket, head, hub.address);
    else socket.destroy();
  });
  return site;
}
