// Opens idle streams of events, and prints what each costs the daemon. Fails from 10 kB on.
// usage: node idle.mjs HTTP-PORT PROCESS-ID COUNT
import { on } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';

const [port, daemon, count] = process.argv.slice(2).map(Number);
const residentBytes = () => 1024 * readFileSync(`/proc/${daemon}/status`, 'utf8').match(/VmRSS:\s+(\d+)/)[1];

const before = residentBytes();
for (let i = 0; i < count; ++i) {
  const reader = connect(port, '127.0.0.1').on('close', () => { throw new Error('the daemon closed a stream'); });
  reader.write('GET /v1/events?keyspace=shop HTTP/1.1\r\nHost: localhost\r\n\r\n');
  for await (const [bytes] of on(reader, 'data')) if (bytes.includes('event: snapshot')) break;
}
const each = (residentBytes() - before) / count / 1000;
console.log(`${count} idle readers take ${each.toFixed(1)} kB each`);
process.exit(each < 10 ? 0 : 1);
