// Starts the processes of a fleet, and reads what they have used.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { createInterface } from 'node:readline';

export const TEAM = 5;
export const EDITS_A_SECOND = 100;

export class Child {
  #process;
  #lines;
  #kill = () => this.#process.kill('SIGKILL');

  constructor(program, words, cwd) {
    this.#process = spawn(program, words, { cwd, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#lines = createInterface(this.#process.stdout)[Symbol.asyncIterator]();
    process.on('exit', this.#kill);
  }

  async line() {
    const { value, done } = await this.#lines.next();
    if (done) throw new Error(`${this.#process.spawnfile} has ended`);
    return value;
  }

  ask(line) {
    this.#process.stdin.write(`${line}\n`);
    return this.line();
  }

  /** The processor time of its threads, in milliseconds. */
  get time() {
    const tasks = `/proc/${this.#process.pid}/task`;
    const of = (task) => parseInt(fs.readFileSync(`${tasks}/${task}/schedstat`, 'utf8'));
    return fs.readdirSync(tasks).reduce((sum, task) => sum + of(task), 0) / 1e6;
  }

  get mebibytes() {
    return /VmRSS:\s*(\d+)/.exec(fs.readFileSync(`/proc/${this.#process.pid}/status`, 'utf8'))[1] / 1024;
  }

  async timeFor(work) {
    const before = this.time;
    await work();
    return this.time - before;
  }

  async stop() {
    process.off('exit', this.#kill);
    if (this.#kill()) await once(this.#process, 'exit');
  }
}

export async function freePort() {
  const server = net.createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** Returns a new folder on the disk of the build, which goes when this process ends. */
export function scratchIn(build) {
  const folder = fs.mkdtempSync(path.resolve(build, 'bench/fleet-'));
  process.on('exit', () => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

/** Prints two figures with their ratio, and fails the run if that is above the limit. */
export function report(title, figure, baseline, limit = Infinity) {
  const cells = [figure, baseline, figure / baseline].map((each) => each.toFixed(2).padStart(10));
  const isMissed = !(figure / baseline <= limit);
  console.log(title.padEnd(60) + cells.join('') + (isMissed ? `  above ${limit}` : ''));
  if (isMissed) process.exitCode = 1;
}
