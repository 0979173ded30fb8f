// The real daemon on loopback, with a login that signs JWTs.
import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync, sign } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { daemonProgram, endProcess, scratchFolder } from './programs.mjs';
import { until } from './until.mjs';

const ISSUER = 'https://login.example';
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** The user `observer` can always read. `origins` are the pages that may connect. */
export async function startHub({ policy = 'user:* * write', origins = [] } = {}) {
  const folder = scratchFolder();
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
  let child;

  const hub = {
    /** The address of its HTTP port. It changes with each start. */
    address: undefined,

    token(user, { seconds = 3_600 } = {}) {
      const claims = { iss: ISSUER, aud: 'syncline', sub: user, exp: Date.now() / 1_000 + seconds };
      const signed = `${encode({ alg: 'EdDSA', typ: 'JWT' })}.${encode(claims)}`;
      return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
    },

    setPolicy(lines) {
      writeFileSync(join(folder, 'policy.new'), `${lines}\nuser:observer * read\n`);
      renameSync(join(folder, 'policy.new'), join(folder, 'policy.txt'));
    },

    async get(path) {
      const headers = { authorization: `Bearer ${hub.token('observer')}` };
      const answer = await fetch(`http://${hub.address}${path}`, { headers });
      const body = await answer.json();
      if (!answer.ok && answer.status !== 404) throw new Error(`${path}: ${JSON.stringify(body)}`);
      return body;
    },

    /** Returns what the hub has under a key, or undefined. */
    async value(keyspace, key) {
      return (await hub.get(`/v1/data?${new URLSearchParams({ keyspace, key })}`)).value;
    },

    /** Runs a command of the daemon as its operator, and returns what it printed. */
    command: (...words) =>
      execFileSync(daemonProgram(), ['--data', 'data', ...words], { cwd: folder, encoding: 'utf8' }),

    async start() {
      const flags =
        `serve --data data --listen 127.0.0.1:0 --http 127.0.0.1:0 --behind-proxy --policy policy.txt
        --jwt-keys keys.json --jwt-issuer ${ISSUER} --jwt-audience syncline`.split(/\s+/);
      if (origins.length > 0) flags.push('--allow-origin', origins.join(','));
      child = spawn(daemonProgram(), flags, { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
      hub.address = await until(() => {
        if (child.exitCode !== null) throw new Error(`the daemon has ended: ${output}`);
        return /http:\/\/(127\.0\.0\.1:\d+)\D/.exec(output)?.[1];
      });
    },

    /** Starts the daemon again without its data. */
    async wipe() {
      await hub.stop();
      rmSync(join(folder, 'data'), { recursive: true });
      await hub.start();
    },

    async stop() {
      hub.address = undefined;
      await endProcess(child, 'SIGKILL');
    },
  };
  process.on('exit', () => child?.kill('SIGKILL'));
  hub.setPolicy(policy);
  await hub.start();
  return hub;
}
