// The core's JSON about deliveries; see sync/delivery.h and store/delivery.h.

export type Access = 'none' | 'read' | 'write' | 'carry';

/** Why a hub doesn't take changes, or doesn't serve a keyspace. Later releases may add causes. */
export type Cause =
  | 'not_accepted'
  | 'read_only'
  | 'no_access'
  | 'not_held'
  | 'hub_lost_data'
  | 'log_lost'
  | 'quota'
  | 'foreign_actor'
  | 'hub_cannot_write'
  | 'store_stopped'
  | 'hub_too_old'
  | 'forbidden'
  | 'needs_judged'
  | 'needs_login';

/** How one keyspace stands with the hub. */
export interface Delivery {
  readonly keyspace: string;
  /**
   * The first that applies:
   * - `refused`: changes wait, and the hub doesn't take them. See `cause`.
   * - `unavailable`: no change waits, but the keyspace can't become equal to the hub's. See `cause`.
   * - `offline`: no hub is connected.
   * - `loading`: the first sync hasn't come yet.
   * - `sending`: changes are on their way.
   * - `synced`: the hub has all changes of this device.
   */
  readonly state: 'refused' | 'unavailable' | 'offline' | 'loading' | 'sending' | 'synced';
  /** Whether the first sync has come. It stays true offline, until startOver() or drop(). */
  readonly loaded: boolean;
  readonly connected: boolean;
  /** What the hub allowed last. It is null until a hub has answered. */
  readonly access: Access | null;
  /** The data that is arriving. `share` runs from 0 to 1, if it is known. */
  readonly progress: {
    readonly stage: 'receiving' | 'merging' | 'moving' | 'interrupted' | 'paused';
    readonly bytes: number;
    readonly share: number | null;
    readonly problem: string | null;
  } | null;
  /** The changes that no hub is known to have, including those that a hub has lost. */
  readonly waiting: number;
  readonly cause: Cause | null;
  /** The cause in words. For `forbidden`, it names the key, the place and the rule. */
  readonly reason: string | null;
  /** What the user or the operator can do. */
  readonly remedy: string | null;
}

/** Work that the rules forbid, or that waited in a keyspace when the device started over there or dropped it. */
export interface SetAsideItem {
  readonly id: number;
  readonly keyspace: string;
  /** In milliseconds since 1970. */
  readonly time: number;
  /** It is null if no hub had refused the work. */
  readonly cause: Cause | null;
  readonly reason: string;
  /** The keys that the work touched, with their values as JSON. An erased key has null. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The references of the files that no hub had, if there were any. See `SetAside.file()`. */
  readonly files?: readonly string[];
  /** Whether restore() can repeat the changes. Otherwise there are only the values. */
  readonly restorable: boolean;
  /** Whether some changes may have left this device, and may still take effect by themselves. */
  readonly uncertain: boolean;
  /** Whether the changes that had left have taken effect. restore() skips them. */
  readonly arrived: boolean;
}

export interface RestoreOptions {
  /** Restores the allowed keys, and leaves the others in the item. */
  readonly skipForbidden?: boolean;
  /** Accepts that a change counts twice if it arrives after all. */
  readonly evenIfUncertain?: boolean;
}

/** Names one change in a keyspace. */
export interface Dot {
  readonly actor: Uint8Array;
  readonly counter: number;
}

/** A call of the application that only the keeper can carry out. */
export type Command =
  | { readonly kind: 'start-over' | 'drop'; readonly keyspace: string }
  | { readonly kind: 'keep-unsaved'; readonly of: string; readonly values: string }
  | { readonly kind: 'dismiss'; readonly id: number }
  | ({ readonly kind: 'restore'; readonly id: number } & RestoreOptions);

/**
 * A keyspace whose waiting changes the keeper has taken back. It evicts one when the user has lost the role there,
 * and moves allowed changes past a forbidden one.
 */
export interface GivenUp {
  readonly kind: 'start-over' | 'drop' | 'evict' | 'move';
  readonly keyspace: string;
}
