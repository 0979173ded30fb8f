// The one answer for a screen. The keeper's core judges what is on disk, and this adds what only a tab knows.
import type { SyncProblem, SyncSummary } from '../core/records.js';
import type { Status } from './status.js';

export interface Summary {
  /** As far as this device knows, a hub has all its changes and files, and no work is set aside. */
  readonly safe: boolean;
  /** This tab is connected, knows the user's roles, and has what the hub said that it had. */
  readonly current: boolean;
  /**
   * When the device was last current, in milliseconds since 1970, or null if it never was. It survives a restart.
   * It is also null while an open keyspace has never loaded.
   * While the device is current, it advances with catchUp(), and otherwise once a minute at most.
   */
  readonly currentAt: number | null;
  /** What won't get better unless the user or an operator acts. */
  readonly problems: readonly SyncProblem[];
}

export const UNKNOWN: SyncSummary = { safe: false, current: false, current_at: null, problems: [] };

const TIME_STEP_MS = 60_000;

/** Returns `former` if `next` only says that the device is still current, a little later. */
export function withoutTicks(former: SyncSummary, next: SyncSummary): SyncSummary {
  const step = Math.abs((next.current_at ?? 0) - (former.current_at ?? 0));
  const keepsTime = former.current && next.current && step < TIME_STEP_MS;
  return keepsTime ? { ...next, current_at: former.current_at } : next;
}

function problemsOf({ problems }: SyncSummary, status: Omit<Status, 'summary'>): readonly SyncProblem[] {
  const { storage, connection, error } = status;
  const own = (kind: string, cause: SyncProblem['cause'], remedy: string) =>
    problems.some((each) => each.kind === kind && each.keyspace === null)
      ? problems
      : [{ kind, keyspace: null, cause, reason: error?.message ?? '', remedy } as SyncProblem, ...problems];
  if (storage === 'full') return own('storage', 'store_stopped', 'make room on the device');
  if (storage === 'failed' || storage === 'outdated')
    return own('storage', 'store_stopped', 'open the database again, or reload the page');
  return connection === 'forbidden' ? own('delivery', 'no_access', "ask the hub's operator") : problems;
}

/** `hasAll` says that this tab has the keeper's data. Returns `former` if nothing has changed. */
export function summaryOf(
  keeper: SyncSummary,
  status: Omit<Status, 'summary'>,
  hasAll: boolean,
  former: Summary | undefined,
): Summary {
  const { connection, storage, unsynced, unsentFiles, setAside } = status;
  const isHeard = connection === 'connected' && (storage === 'ok' || storage === 'memory');
  const next = {
    safe: keeper.safe && unsynced + unsentFiles + setAside === 0,
    current: keeper.current && isHeard && hasAll,
    currentAt: keeper.current_at,
    problems: Object.freeze(problemsOf(keeper, status).map((each) => Object.freeze(each))),
  };
  return former && JSON.stringify(former) === JSON.stringify(next) ? former : Object.freeze(next);
}
