import { useMemo, useSyncExternalStore } from 'react';
import type { Delivery, SetAsideItem } from '../core/delivery.js';
import { SynclineError } from '../core/errors.js';
import type { Frozen, Keyspace, Rejection, WaitingEdit } from '../data/index.js';
import type { Grant } from '../grants/grants.js';
import type { Database } from '../link/database.js';
import type { Status } from '../link/status.js';
import type { LinkedKeyspace, Presence, Visitor } from '../linked/index.js';
import { entriesOf } from './entries.js';

interface Source<T> {
  /** Returns the same object for as long as nothing has changed. */
  read(): T;
  watch(notify: () => void): () => void;
}

/** Subscribes only in an effect, so a render that React throws away leaves nothing behind. */
function useSource<T>(create: () => Source<T>, inputs: readonly unknown[]): T {
  const { read, watch } = useMemo(() => {
    const source = create();
    let last: { value: T } | undefined;
    return {
      watch: (notify: () => void) => source.watch(notify),
      read: () => {
        try {
          last = { value: source.read() };
        } catch (error) {
          // After a logout or an eviction, React may render a component once more before the app removes it.
          if (!last || !(error instanceof SynclineError) || !['closed', 'denied'].includes(error.code))
            throw error;
        }
        return last.value;
      },
    };
  }, inputs);
  return useSyncExternalStore(watch, read, read);
}

/** Returns the value of a key like `Keyspace.get()`. */
export function useValue<Schema, Key extends keyof Schema & string>(
  keyspace: Keyspace<Schema>,
  key: Key,
): Frozen<Schema[Key]> | undefined {
  return useSource(
    () => ({
      read: () => keyspace.get(key),
      watch: (notify) => keyspace.watch(key, notify, { exact: true, details: false }),
    }),
    [keyspace, key],
  );
}

/** Returns the keys with this prefix. Renders again only if a key appears or disappears. */
export function useKeys<Schema>(keyspace: Keyspace<Schema>, prefix = ''): readonly string[] {
  return useSource(
    () => ({
      read: () => keyspace.keys(prefix),
      watch: (notify) => keyspace.watch(prefix, notify, { details: false }),
    }),
    [keyspace, prefix],
  );
}

type Entry<T> = readonly [key: string, value: T];

/** Returns the keys with this prefix, and their values. Unchanged entries stay the same objects. */
export function useEntries<Schema>(keyspace: Keyspace<Schema>, prefix = ''): readonly Entry<unknown>[] {
  return useSource(
    () => ({
      read: () => entriesOf(keyspace, prefix),
      watch: (notify) => keyspace.watch(prefix, notify, { details: false }),
    }),
    [keyspace, prefix],
  );
}

/** Returns the state of the connection, the disk and unfinished work. */
export function useStatus(db: Database): Status {
  return useSource(() => ({ read: () => db.status, watch: (notify) => db.watchStatus(notify) }), [db]);
}

/** Returns how a keyspace stands with the hub. */
export function useDelivery<Schema>(keyspace: LinkedKeyspace<Schema>): Delivery {
  return useSource(
    () => ({ read: () => keyspace.delivery, watch: (notify) => keyspace.watchDelivery(notify) }),
    [keyspace],
  );
}

/** Returns the work that was set aside. */
export function useSetAside({ setAside }: Database): readonly SetAsideItem[] {
  return useSource(
    () => ({ read: () => setAside.list(), watch: (notify) => setAside.watch(notify) }),
    [setAside],
  );
}

/** Returns the other tabs that have set a presence value in this keyspace. */
export function usePresence<T>({ presence }: { readonly presence: Presence<T> }): readonly Visitor<T>[] {
  return useSource(
    () => ({ read: () => presence.others, watch: (notify) => presence.watch(notify) }),
    [presence],
  );
}

/** Returns the user's roles like `db.grants.mine()`. */
export function useGrants({ grants }: Database): readonly Grant[] {
  return useSource(() => ({ read: () => grants.mine(), watch: (notify) => grants.watch(notify) }), [grants]);
}

/** Returns whether the user may write the key. */
export function useMayWrite<Schema>(keyspace: LinkedKeyspace<Schema>, key: string): boolean {
  return useSource(
    () => ({ read: () => keyspace.mayWrite(key), watch: (notify) => keyspace.watchRules(notify) }),
    [keyspace, key],
  );
}

/** Returns the edits of a judged keyspace that wait for their verdicts. */
export function useWaitingEdits<Schema>(keyspace: LinkedKeyspace<Schema>): readonly WaitingEdit[] {
  return useSource(
    () => ({ read: () => keyspace.waitingEdits(), watch: (notify) => keyspace.watchEdits(notify) }),
    [keyspace],
  );
}

/** Returns the rejections of a judged keyspace, oldest first. */
export function useRejections<Schema>(keyspace: LinkedKeyspace<Schema>): readonly Rejection[] {
  return useSource(
    () => ({ read: () => keyspace.rejections(), watch: (notify) => keyspace.watchEdits(notify) }),
    [keyspace],
  );
}

/** Returns whether the user may erase the key. */
export function useMayRemove<Schema>(keyspace: LinkedKeyspace<Schema>, key: string): boolean {
  return useSource(
    () => ({ read: () => keyspace.mayRemove(key), watch: (notify) => keyspace.watchRules(notify) }),
    [keyspace, key],
  );
}
