// Moves a journal to another IndexedDB database. No transaction spans two, so each step leaves a state from which
// the next call goes on. "The first login" in bindings/js/src/README.md has the reasons.
import { eraseStorage } from '../browser/erase.js';
import { commit, FENCE, numbered, openDatabase, resultOf, STORE } from '../browser/indexed-journal.js';
import { hold, lockNames, type Release } from '../browser/locks.js';
import { removeMarkers } from '../browser/marker.js';
import { Channel, type LobbyMessage } from '../browser/messages.js';
import { SynclineError } from '../core/errors.js';
import { IndexedFiles } from '../files/indexed-store.js';
import type { MoveOutcome } from './shared.js';

const TICKET = 'ticket';
const VACATE_MS = { repeat: 100, max: 10_000 };

/** All records of a journal, as one record under the name of the target. */
interface Parcel {
  readonly numbers: readonly IDBValidKey[];
  readonly values: readonly unknown[];
}

const isParcel = (key: IDBValidKey): boolean => typeof key === 'string' && key.startsWith('syncline/');
const reader = (database: IDBDatabase): IDBObjectStore => database.transaction(STORE).objectStore(STORE);

async function hasEntries(database: IDBDatabase): Promise<boolean> {
  for (const number of (await resultOf(reader(database).getAllKeys(numbered()))).reverse())
    if ((await resultOf<unknown>(reader(database).get(number))) !== FENCE) return true;
  return false;
}

/** Asks all tabs to close the database, and keeps them out. */
async function vacate(key: string, held: Release[]): Promise<void> {
  const lobby = new Channel<LobbyMessage>(key);
  const asking = setInterval(() => lobby.post({ type: 'vacate' }), VACATE_MS.repeat);
  const signal = AbortSignal.timeout(VACATE_MS.max);
  try {
    held.push(await hold(lockNames.session(key), { signal }));
    await navigator.locks.request(lockNames.journal(key), { signal }, () => undefined);
  } catch (cause) {
    throw new SynclineError('locked', `another tab keeps ${key} open: close it, and try again`, { cause });
  } finally {
    clearInterval(asking);
    lobby.close();
  }
}

async function pack(source: IDBDatabase, name: string): Promise<Parcel> {
  const numbers = await resultOf(reader(source).getAllKeys(numbered()));
  const parcel = { numbers, values: await resultOf<unknown[]>(reader(source).getAll(numbered())) };
  const records = await resultOf(reader(source).getAllKeys());
  removeMarkers(source.name);
  await commit(source, (store) => {
    store.add(parcel, name);
    for (const key of records) if (!isParcel(key)) store.delete(key);
  });
  return parcel;
}

/** Makes the parcel the database's journal, and deletes the record `spent` in the same transaction. */
function unpack({ numbers, values }: Parcel, database: IDBDatabase, spent: string): Promise<void> {
  removeMarkers(database.name);
  return commit(database, (store) => {
    store.delete(numbered());
    numbers.forEach((number, at) => store.add(values[at], number));
    store.delete(spent);
  });
}

/** Returns the parcel of an interrupted move, unless the target has received it. */
async function undelivered(source: IDBDatabase, target: IDBDatabase): Promise<Parcel | undefined> {
  const parcel = (await resultOf<unknown>(reader(source).get(target.name))) as Parcel | undefined;
  if (!parcel || (await resultOf(reader(target).count(TICKET))) > 0) return parcel;
  await commit(source, (store) => store.delete(target.name));
  return undefined;
}

async function move(source: IDBDatabase, target: IDBDatabase, held: Release[]): Promise<MoveOutcome> {
  const parcel = await undelivered(source, target);
  if (!parcel && !(await hasEntries(source))) return 'nothing';
  if (!(await hasEntries(target))) await vacate(target.name, held);
  if (await hasEntries(target)) {
    if (parcel && !(await hasEntries(source))) {
      await vacate(source.name, held);
      if (!(await hasEntries(source))) await unpack(parcel, source, target.name);
    }
    return 'user_has_data';
  }
  await vacate(source.name, held);
  if (!parcel) await new IndexedFiles(source.name).copyTo(new IndexedFiles(target.name));
  await commit(target, (store) => store.put(true, TICKET));
  await unpack(parcel ?? (await pack(source, target.name)), target, TICKET);
  await commit(source, (store) => store.delete(target.name));
  if ((await resultOf(reader(source).count())) === 0) await eraseStorage(source.name);
  return 'moved';
}

export async function moveJournal(from: string, to: string): Promise<MoveOutcome> {
  const held = [await hold(lockNames.move(from))];
  const connections: IDBDatabase[] = [];
  const connect = async (key: string): Promise<IDBDatabase> => {
    const database = await openDatabase(key);
    database.onversionchange = () => database.close();
    connections.push(database);
    return database;
  };
  try {
    // Firefox lists databases only from version 126 on.
    const known = await (indexedDB as Partial<IDBFactory>).databases?.();
    if (known?.every(({ name }) => name !== from)) return 'nothing';
    return await move(await connect(from), await connect(to), held);
  } finally {
    for (const database of connections) database.close();
    await Promise.all(held.map((release) => release()));
  }
}
