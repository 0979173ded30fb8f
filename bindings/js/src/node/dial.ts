// Opens WebSockets in Node.
import { isIP, type Socket as TcpSocket } from 'node:net';
import { connect as encrypt } from 'node:tls';

import WebSocket from 'ws';

import type { Socket } from '../link/hub-socket.js';
import type { Connector } from './connector.js';

// A dead link never answers its closing, and would keep the process running for half a minute.
const CLOSE_TIMEOUT_MS = 1_000;

export function dial(connector: Connector, url: string, protocol: string): Socket {
  const ending = new AbortController();
  const createConnection = (
    { host, port }: { host: string; port: number | string },
    done: (error: unknown, socket?: TcpSocket) => void,
  ): void => {
    connector
      .connect(host, Number(port), ending.signal)
      .then((socket) =>
        url.startsWith('wss:') ? encrypt({ socket, host, servername: isIP(host) ? '' : host }) : socket,
      )
      .then((socket) => {
        done(null, socket);
      }, done);
  };
  // The types of `ws` know neither the timeout, nor that Node takes a connection later.
  const options: object = { closeTimeout: CLOSE_TIMEOUT_MS, createConnection };
  const socket = new WebSocket(url, protocol, options);
  socket.once('close', () => {
    ending.abort();
  });
  return socket;
}
