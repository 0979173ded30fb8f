// The one answer for a screen. The keeper's core judges what is on disk, and this adds what only a tab knows.
import type { SyncProblem, SyncSummary } from '../core/records.js';
import type { Loss, Status } from './status.js';

export interface Summary {
  /** As far as this device knows, a hub has all its changes and files, and no work is set aside or lost. */
  readonly safe: boolean;
  /** This tab is connected, knows the user's roles, and has what the hub said that it had. */
  readonly current: boolean;
  /**
   * When the device was last current, in milliseconds since 1970, or null if it never was. It survives a restart.
   * It is also null while an open keyspace has never loaded, unless it was begun on this device.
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

export const LOSSES: Record<Loss, string> = {
  evicted: 'the browser removed the stored data',
  damaged: 'the stored data was damaged',
  copied: 'a copy of the stored data was used elsewhere',
};

/** What a tab knows beside its status. */
export interface TabFacts {
  /** The tab has the keeper's data. */
  readonly hasAll: boolean;
  /** The event in which changes that no hub had may have been lost. */
  readonly loss: Loss | null;
  /** Says that the keyspace is empty, and that this tab doesn't have it open. */
  readonly isUnused: (keyspace: string) => boolean;
}

function ownProblem(kind: SyncProblem['kind'], cause: SyncProblem['cause'], reason: string, remedy: string) {
  return { kind, keyspace: null, cause, reason, remedy };
}

function problemOfState({ storage, connection, error }: Omit<Status, 'summary'>): SyncProblem | undefined {
  const reason = error?.message ?? '';
  if (storage === 'full') return ownProblem('storage', 'store_stopped', reason, 'make room on the device');
  if (storage === 'failed' || storage === 'outdated')
    return ownProblem('storage', 'store_stopped', reason, 'open the database again, or reload the page');
  if (storage === 'logged_out')
    return ownProblem(
      'login',
      'needs_login',
      'the user has logged out',
      'log in, and open the database again',
    );
  if (connection !== 'forbidden') return undefined;
  return ownProblem('delivery', 'no_access', reason, "ask the hub's operator");
}

function problemsOf(keeper: SyncSummary, status: Omit<Status, 'summary'>, tab: TabFacts): SyncProblem[] {
  const problems = keeper.problems.filter(
    ({ kind, keyspace }) => kind !== 'delivery' || keyspace === null || !tab.isUnused(keyspace),
  );
  const own = problemOfState(status);
  if (own && !problems.some(({ kind, keyspace }) => kind === own.kind && keyspace === null))
    problems.unshift(own);
  if (tab.loss && status.storage !== 'logged_out') {
    const reason = `unsent changes may be lost, because ${LOSSES[tab.loss]}`;
    const remedy = 'make missing changes again; then close the database in all tabs, and open it again';
    problems.push(ownProblem('storage', null, reason, remedy));
  }
  return problems;
}

/** Returns `former` if nothing has changed. */
export function summaryOf(
  keeper: SyncSummary,
  status: Omit<Status, 'summary'>,
  tab: TabFacts,
  former: Summary | undefined,
): Summary {
  const { connection, storage, unsynced, unsentFiles, setAside } = status;
  const isHeard = connection === 'connected' && (storage === 'ok' || storage === 'memory');
  const next = {
    safe: keeper.safe && unsynced + unsentFiles + setAside === 0 && !tab.loss,
    current: keeper.current && isHeard && tab.hasAll,
    currentAt: keeper.current_at,
    problems: Object.freeze(problemsOf(keeper, status, tab).map((each) => Object.freeze(each))),
  };
  return former && JSON.stringify(former) === JSON.stringify(next) ? former : Object.freeze(next);
}
