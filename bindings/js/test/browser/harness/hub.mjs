// The real daemon on loopback, with a login that signs JWTs.
import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync, sign } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { daemonProgram, endProcess, scratchFolder } from './programs.mjs';
import { until } from './until.mjs';

const ISSUER = 'https://login.example';
const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** The user `observer` can always read. `origins` are the pages that may connect. `more` are further flags. */
export async function startHub({ policy = 'user:* * write', origins = [], rules, more = [] } = {}) {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
  let child;
  const replace = (name, content) => {
    writeFileSync(join(folder, 'new'), content);
    renameSync(join(folder, 'new'), join(folder, name));
  };

  const hub = {
    /** The address of its HTTP port. It changes with each start. */
    address: undefined,

    token(user, { seconds = 3_600 } = {}) {
      const claims = { iss: ISSUER, aud: 'syncline', sub: user, exp: Date.now() / 1_000 + seconds };
      const signed = `${encode({ alg: 'EdDSA', typ: 'JWT' })}.${encode(claims)}`;
      return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
    },

    setPolicy(lines) {
      // The hub refuses a line that gives less than a wider one.
      const observer = lines.includes('user:* * write') ? '' : 'user:observer * read\n';
      replace('policy.txt', `${lines}\n${observer}`);
    },
    setRules: (content) => replace('rules.json', JSON.stringify(content)),
    signal: (name) => child.kill(name),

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

    async start({ bootstrap = !more.includes('--join') } = {}) {
      const flags = `serve --data data --http 127.0.0.1:0 --behind-proxy --policy policy.txt
        --jwt-keys keys.json --jwt-issuer ${ISSUER} --jwt-audience syncline`.split(/\s+/);
      if (origins.length > 0) flags.push('--allow-origin', origins.join(','));
      if (rules) flags.push('--rules', 'rules.json');
      child = spawn(daemonProgram(), [...flags, ...more], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
      hub.address = await until(() => {
        if (child.exitCode !== null) throw new Error(`the daemon has ended: ${output}`);
        return /http:\/\/(127\.0\.0\.1:\d+)\D/.exec(output)?.[1];
      });
      if (bootstrap) hub.command('bootstrap');
    },

    /** Starts the daemon again without its data, or with that of a backup. */
    async wipe({ backup, bootstrap } = {}) {
      await hub.stop();
      rmSync(join(folder, 'data'), { recursive: true });
      if (backup) {
        mkdirSync(join(folder, 'data'), { mode: 0o700 });
        copyFileSync(backup, join(folder, 'data/replica.db'));
      }
      await hub.start({ bootstrap });
    },

    /** Deletes the attached files behind the back of the running daemon. */
    loseFiles() {
      const files = join(folder, 'data/replica.db-files');
      for (const name of readdirSync(files, { recursive: true }))
        if (name.split('/').length === 3) rmSync(join(files, name));
    },

    async stop() {
      hub.address = undefined;
      await endProcess(child, 'SIGKILL');
    },
  };
  process.on('exit', () => child?.kill('SIGKILL'));
  hub.setPolicy(policy);
  if (rules) hub.setRules(rules);
  await hub.start();
  return hub;
}
