import type { Socket } from '../link/hub-socket.js';

export function dialFromBrowser(url: string, protocol: string): Socket {
  return new WebSocket(url, protocol);
}
