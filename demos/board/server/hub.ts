// Runs the daemon that the browsers sync with.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Login } from './login.js';
import rules from './rules.json';

export interface Hub {
  /** The port of its HTTP API on 127.0.0.1. */
  readonly port: number;
  /** Resolves when the daemon has ended, for whatever reason. */
  readonly ended: Promise<unknown>;
  stop(): void;
}

export async function startHub(program: string, folder: string, login: Login): Promise<Hub> {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'keys.json'), login.keySet());
  writeFileSync(join(folder, 'policy.txt'), 'user:*  board*  write\n');
  writeFileSync(join(folder, 'rules.json'), JSON.stringify(rules));
  const options = {
    data: join(folder, 'data'),
    http: '127.0.0.1:0',
    policy: join(folder, 'policy.txt'),
    rules: join(folder, 'rules.json'),
    grants: 'agreed/grants',
    'jwt-keys': join(folder, 'keys.json'),
    'jwt-issuer': login.issuer,
    'jwt-audience': login.audience,
  };
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
  const daemon = spawn(program, ['serve', '--behind-proxy', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(daemon, 'spawn');
  const ended = once(daemon, 'exit');
  for await (const line of createInterface(daemon.stdout)) {
    const port = /http:\/\/127\.0\.0\.1:(\d+)/.exec(line)?.[1];
    if (port === undefined) continue;
    daemon.stdout.resume();
    // The demo has only this hub, so an empty folder means a new cluster.
    execFileSync(program, ['--data', options.data, 'bootstrap']);
    return { port: Number(port), ended, stop: () => daemon.kill() };
  }
  throw new Error(`${program} ended before it listened: see its message above`);
}
