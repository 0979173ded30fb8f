// Devices whose messages, writes and bytes from the hub wait until a schedule lets them pass. All else is the
// package's own code: tabs elect a keeper, and talk to it as they do in a browser.
import { readFileSync } from 'node:fs';
import { setImmediate as nextTask, setTimeout as pause } from 'node:timers/promises';

import WebSocket from 'ws';

import { KeeperService } from '../../dist/browser/keeper-service.js';
import { openTab } from '../../dist/browser/open-tab.js';
import { compile, instantiate, moduleUrl } from '../../dist/core/load.js';
import { Keeper } from '../../dist/core/replication.js';
import { KeeperFiles } from '../../dist/files/keeper-files.js';
import { filesInMemory } from '../../dist/files/memory-store.js';
import { Database } from '../../dist/link/database.js';
import { identityOf, storageKey, tokenFetcher } from '../../dist/link/options.js';
import { SingleReplica } from '../../dist/link/single-replica.js';
import { Workspace } from '../../dist/link/workspace.js';

const module = await compile(readFileSync(moduleUrl()));

/** Events that wait. Those of one receiver keep their order. */
export class Schedule {
  #random;
  #queues = new Map();

  constructor(random) {
    this.#random = random;
  }

  add(receiver, event) {
    this.#queues.set(receiver, [...(this.#queues.get(receiver) ?? []), event]);
  }

  /** Lets one event pass, or else gives the hub and the timers a moment. Returns whether there was an event. */
  async step() {
    if (this.#queues.size === 0) return pause(2, false);
    const [receiver, [event, ...rest]] = this.#random.pick([...this.#queues]);
    if (rest.length > 0) this.#queues.set(receiver, rest);
    else this.#queues.delete(receiver);
    event();
    return nextTask(true);
  }
}

function socketsOn(schedule) {
  return class extends WebSocket {
    addEventListener(type, listener) {
      super.addEventListener(type, (event) => schedule.add(this, () => listener(event)));
    }
  };
}

function channelsOn(schedule) {
  const open = new Set();
  return class {
    constructor(name) {
      this.name = name;
      open.add(this);
    }

    postMessage(message) {
      for (const other of open) {
        if (other === this || other.name !== this.name) continue;
        const data = structuredClone(message);
        schedule.add(other, () => open.has(other) && other.onmessage?.({ data }));
      }
    }

    close() {
      open.delete(this);
    }
  };
}

/** Web Locks that can't be stolen, so that a slow machine sees no other takeovers than a fast one. */
class Locks {
  #held = new Set();

  async request(name, { mode, ifAvailable, signal }, use) {
    const holder = () => [...this.#held].find((each) => each.name === name && mode !== 'shared');
    await Promise.resolve();
    if (ifAvailable && holder()) return use(null);
    while (holder()) await holder().released;
    signal?.throwIfAborted();
    const lock = { name };
    this.#held.add(lock);
    lock.released = Promise.resolve(use(lock)).finally(() => this.#held.delete(lock));
    return lock.released;
  }

  async query() {
    return { held: [...this.#held] };
  }
}

/** A journal in memory. An entry counts at once, but its writer hears of that later. */
function journalOn(schedule) {
  const entries = [];
  return {
    entries,
    write({ bytes, replaces }) {
      entries.splice(replaces ? 0 : entries.length, Infinity, bytes);
      return new Promise((resolve) => schedule.add(entries, resolve));
    },
    removeTables: async () => undefined,
    close: async () => undefined,
  };
}

async function startKeeper(journal, identity) {
  const [keeper, store] = [
    Keeper.open(await instantiate(module), journal.entries, {}, identity),
    filesInMemory(),
  ];
  return { keeper, files: new KeeperFiles(keeper, store, await store.load()) };
}

function workersWith(journal) {
  return class {
    #service;

    postMessage({ type, keeper: id, settings }) {
      this.terminate();
      if (type !== 'start') return;
      const fail = ({ message }) => Promise.reject(new Error(`the keeper failed: ${message}`));
      this.#service = startKeeper(journal, settings.identity).then((parts) => {
        this.onmessage({ data: { type: 'ready', keeper: id } });
        return new KeeperService({ ...parts, id, settings, journal, fail });
      });
    }

    terminate() {
      this.#service?.then((service) => service.stop());
      this.#service = undefined;
    }
  };
}

/** Makes this process a new browser. Returns a function that opens the user's database in another tab. */
export function newBrowser(schedule, given) {
  const options = { ...given, workerUrl: '/worker.js' };
  const globals = {
    BroadcastChannel: channelsOn(schedule),
    WebSocket: socketsOn(schedule),
    Worker: workersWith(journalOn(schedule)),
    addEventListener: () => undefined,
    location: new URL('https://app.example'),
    navigator: { locks: new Locks() },
  };
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true });
  return async () => {
    const [key, identity, workspace] = [
      storageKey('test', options.user),
      identityOf(options),
      new Workspace(),
    ];
    const tab = await openTab({ key, core: await instantiate(module), module, identity, options, workspace });
    return new Database('test', options.user, workspace, tab, {
      identity,
      fetchToken: tokenFetcher(options),
    });
  };
}

/** Returns a function that opens the user's database as Node does, each time on the same journal. */
export function newProcess(schedule, options) {
  const [journal, Socket, identity] = [journalOn(schedule), socketsOn(schedule), identityOf(options)];
  const access = { identity, fetchToken: tokenFetcher(options), dial: (...words) => new Socket(...words) };
  return async () => {
    const [{ keeper, files }, workspace] = [await startKeeper(journal, identity), new Workspace()];
    const backend = new SingleReplica(keeper, journal, files, access, workspace);
    backend.setOnline(true);
    return new Database('test', options.user, workspace, backend, access);
  };
}
