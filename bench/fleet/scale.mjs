// Compares a daemon with many devices and one with a hundredth of them, on both transports.
//
//   node bench/fleet/scale.mjs BUILD [DEVICES [TRANSPORT]]
//
// Each device has a user with a JWT, and a role in the keyspace of its team. The hub checks each edit against a schema.
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, sign } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Child, EDITS_A_SECOND, freePort, report, scratchIn, TEAM } from './meter.mjs';

const [build, most = 10_000, only] = process.argv.slice(2);
const LOGINS = 500;
// As long as the pause of a quiet link, so the edits also pay for one tick of each device.
const EDITS = 50 * EDITS_A_SECOND;
const BURST = 20_000;
const RULES = {
  'team/{owner}/*': {
    roles: { owner: 'manage', editor: 'write' },
    keys: { 'task/*': { write: ['owner', 'editor'], schema: { type: 'object', required: ['mark'] } } },
  },
};

/** Writes the files of a hub and its users. Returns their tokens. */
function prepare(folder, count) {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const encoded = (json) => Buffer.from(JSON.stringify(json)).toString('base64url');
  const tokens = Array.from({ length: count }, (_, user) => {
    const claims = {
      iss: 'bench',
      aud: 'bench',
      sub: `u${user}u`,
      exp: Math.floor(Date.now() / 1000) + 7200,
    };
    const signed = `${encoded({ alg: 'EdDSA' })}.${encoded(claims)}`;
    return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
  });
  fs.writeFileSync(`${folder}/tokens`, tokens.join('\n'));
  fs.writeFileSync(`${folder}/keys.json`, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
  fs.writeFileSync(`${folder}/rules.json`, JSON.stringify(RULES));
  for (const words of [
    ['authority', 'default'],
    ['node', 'hub'],
  ])
    execFileSync(path.resolve(build, 'tools/syncline-keys'), words, { cwd: folder, stdio: 'pipe' });
  return tokens;
}

async function startHub(folder, ports, transport) {
  // WebSockets stay plain, as behind a proxy.
  const tls =
    transport === 'tcp'
      ? `--listen 127.0.0.1:${ports.tcp} --authority authority.pem --certificate hub.pem --key hub.key`
      : '--behind-proxy';
  const words = `serve --data hub --http 127.0.0.1:${ports.websocket}
    ${tls} --rules rules.json
    --jwt-keys keys.json --jwt-issuer bench --jwt-audience bench --log-level error`;
  const program = path.resolve(build, 'service/syncline');
  const hub = new Child(program, words.split(/\s+/), folder);
  await hub.line();
  execFileSync(program, ['--data', 'hub', 'bootstrap'], { cwd: folder });
  return hub;
}

async function grantRoles(port, tokens) {
  for (const user of tokens.keys()) {
    const owner = user - (user % TEAM);
    if (user === owner) continue;
    const url = `http://127.0.0.1:${port}/v1/grants?keyspace=team/u${owner}u/1&user=u${user}u&role=editor`;
    const answer = await fetch(url, { method: 'PUT', headers: { authorization: `Bearer ${tokens[owner]}` } });
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
  }
}

async function editsASecond(devices, writers) {
  const began = performance.now();
  await devices.ask(`edit ${BURST} 0 ${writers}`);
  return (BURST * 1000) / (performance.now() - began);
}

async function measure(transport, count, withEdits) {
  const folder = scratchIn(build);
  const ports = { websocket: await freePort(), tcp: await freePort() };
  const tokens = prepare(folder, count);
  let hub = await startHub(folder, ports);
  await grantRoles(ports.websocket, tokens);
  await hub.stop();
  hub = await startHub(folder, ports, transport);
  const address = `${transport === 'tcp' ? '' : 'ws://'}127.0.0.1:${ports[transport]}`;
  const devices = new Child(path.resolve(build, 'bench/fleet_devices'), [address], folder);
  await devices.ask(`edit ${count} 0`); // A device's first change is dearer than the others.
  const figures = {};
  if (withEdits) {
    await setTimeout(3_000);
    figures.edit = (await hub.timeFor(() => devices.ask(`edit ${EDITS} ${EDITS_A_SECOND}`))) / EDITS;
    figures.login = (await hub.timeFor(() => devices.ask(`login ${LOGINS}`))) / LOGINS;
    figures.memory = hub.mebibytes;
    figures.rate = await editsASecond(devices, count);
    // Few teams have many edits on the way each, which share packets.
    figures.rateOfFew = await editsASecond(devices, most / 100);
  }
  await hub.stop();
  await devices.ask('lose');
  hub = await startHub(folder, ports, transport);
  await devices.ask('return');
  figures.restart = hub.time;
  await Promise.all([hub.stop(), devices.stop()]);
  return figures;
}

for (const transport of only ? [only] : ['websocket', 'tcp']) {
  const few = await measure(transport, most / 100, true);
  const some = await measure(transport, most / 10, false);
  const many = await measure(transport, Number(most), true);
  console.log(`${transport}: ${most} devices against ${most / 100}`);
  report("  the hub's ms for an edit", many.edit, few.edit, 1.5);
  report("  the hub's ms for a login", many.login, few.login, 1.5);
  report("  the hub's MiB", many.memory, few.memory);
  report('  edits a second without a pause', many.rate, few.rate);
  report(`  edits a second if only ${most / 100} devices write`, many.rateOfFew, few.rateOfFew);
  report(`  the hub's ms until all are back, against ${most / 10}`, many.restart, some.restart, 15);
}
