// Serves the page and its tokens, and passes the WebSocket and grants on to the daemon, as nginx would.
import { readdirSync, readFileSync } from 'node:fs';
import {
  createServer,
  request as ask,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { connect } from 'node:net';
import { extname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { Login } from './login.js';

type Answer = [status: number, type: string, body: string | Buffer];

const plain = 'text/plain; charset=utf-8';
const types: Partial<Record<string, string>> = {
  '.css': 'text/css',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.svg': 'image/svg+xml',
  '.wasm': 'application/wasm',
  '.woff2': 'font/woff2',
};

function readSite(folder: string): Map<string, Answer> {
  const files = new Map<string, Answer>();
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const type = types[extname(name)];
    if (type)
      files.set(name === 'index.html' ? '/' : `/${name}`, [200, type, readFileSync(join(folder, name))]);
  }
  return files;
}

// Another site can give its own name the address 127.0.0.1. Its pages must get no token.
const namesThisMachine = (request: IncomingMessage) =>
  /^(127\.0\.0\.1|localhost)(:\d+)?$/.test(request.headers.host ?? '');

function forward(request: IncomingMessage, page: Duplex, early: Buffer, hubPort: number): void {
  const hub = connect({ host: '127.0.0.1', port: hubPort, noDelay: true });
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
  hub.write(`GET /v1/peer HTTP/1.1\r\n${headers.join('')}\r\n`);
  hub.write(early);
  hub.on('error', () => page.destroy()).pipe(page);
  page.on('error', () => hub.destroy()).pipe(hub);
}

function forwardRequest(request: IncomingMessage, response: ServerResponse, hubPort: number): void {
  const { method, url: path, headers } = request;
  const hub = ask({ host: '127.0.0.1', port: hubPort, method, path, headers }, (answer) => {
    answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
  });
  request.pipe(hub.on('error', () => response.destroy()));
}

export function createSite(folder: string, login: Login, hubPort: number): Server {
  const files = readSite(folder);
  const answer = (request: IncomingMessage): Answer => {
    if (!namesThisMachine(request)) return [403, plain, 'open this page at 127.0.0.1 or localhost'];
    const [path = '', query] = (request.url ?? '').split('?');
    if (path !== '/token') return files.get(path) ?? [404, plain, 'there is no such page'];
    const user = new URLSearchParams(query).get('user') ?? '';
    if (!/^[\w-]{1,40}$/.test(user)) return [400, plain, 'A name has 1 to 40 letters, digits, - or _.'];
    return [200, plain, login.token(user)];
  };
  return createServer((request, response) => {
    if (request.url?.startsWith('/v1/grants') && namesThisMachine(request)) {
      forwardRequest(request, response, hubPort);
      return;
    }
    const [status, type, body] = answer(request);
    response.writeHead(status, {
      'content-type': type,
      'cache-control': 'no-cache',
      'x-content-type-options': 'nosniff',
    });
    response.end(body);
  }).on('upgrade', (request, page, early) => {
    if (request.url === '/v1/peer' && namesThisMachine(request)) forward(request, page, early, hubPort);
    else page.destroy();
  });
}
