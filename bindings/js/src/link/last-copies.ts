// What would be lost with this device. This follows the states of delivery.
import type { Delivery, Grant, LastCopy, SetAside, SyncProblem } from '../core/records.js';
import type { Work } from './status.js';

const ADOPT = "ask the hub's operator to adopt this device";

/** How long logout() and lastCopies() wait for a connected hub to say what it has. */
export const HUB_ANSWER_MS = 5_000;
export const UNANSWERED: LastCopy = {
  keyspace: '',
  cause: 'unconfirmed',
  reason: "the hub hasn't said in time what it has",
  remedy: 'wait for catchUp(), and ask again',
};

/** What a device knows beside the states of delivery. */
export interface Evidence {
  readonly grants: readonly Grant[];
  readonly workIn: (keyspace: string) => Work | undefined;
  readonly problems: readonly SyncProblem[];
}

/** Returns the summary's remedy for this kind of problem, so that no call advises a wait that can't end. */
export function remedyOf({ problems }: Evidence, kind: SyncProblem['kind'], keyspace?: string) {
  return problems.find((each) => each.kind === kind && (keyspace ?? each.keyspace) === each.keyspace)?.remedy;
}

/** Returns why the hub may lack changes of a keyspace in which none of this device wait. */
export function lossIn(delivery: Delivery, { grants, workIn }: Evidence): LastCopy | undefined {
  const { keyspace, cause, loaded, waiting } = delivery;
  const [reason, remedy] = [delivery.reason ?? '', delivery.remedy ?? ''];
  if (waiting > 0) return undefined;
  if (cause === 'hub_lost_data') return { keyspace, cause: 'refused', reason, remedy: ADOPT };
  if (workIn(keyspace)?.isUnserved)
    return {
      keyspace,
      cause: 'unconfirmed',
      reason: "the hub doesn't serve this keyspace, so it may be new or restored",
      remedy: "wait until the hub's operator has brought its data back, and confirms the roles",
    };
  if (workIn(keyspace)?.hubLacks)
    return {
      keyspace,
      cause: 'unconfirmed',
      reason: 'the hub lacks earlier changes that the device has',
      remedy: `wait until the hub has caught up, or ${ADOPT}`,
    };
  if (!loaded) return undefined;
  if (cause === 'not_held' || cause === 'quota') return { keyspace, cause: 'unheld', reason, remedy };
  if (cause === 'stalled') return { keyspace, cause: 'unconfirmed', reason, remedy };
  // A removal would have ended the role. So the hub has lost the role, and perhaps the data, too.
  if (cause === 'no_access' && grants.some((each) => each.keyspace === keyspace))
    return { keyspace, cause: 'refused', reason, remedy: "ask for the user's role again" };
  return undefined;
}

function lastCopyIn(delivery: Delivery, evidence: Evidence): LastCopy | undefined {
  const { keyspace, state, waiting, loaded, connected, cause, reason, remedy } = delivery;
  if (state === 'refused' || (cause === 'no_access' && loaded && !lossIn(delivery, evidence)))
    return { keyspace, cause: 'refused', reason: reason ?? '', remedy: remedy ?? '' };
  if (waiting > 0)
    return { keyspace, cause: 'unsent', reason: 'no hub has some changes', remedy: 'wait for synced()' };
  const offline = { reason: 'no hub is connected', remedy: 'connect this device' };
  return (
    lossIn(delivery, evidence) ??
    (loaded && !connected ? { keyspace, cause: 'unconfirmed', ...offline } : undefined)
  );
}

export function lastCopiesOf(
  deliveries: readonly Delivery[],
  unsentFiles: number,
  evidence: Evidence,
  setAside: readonly SetAside[],
): LastCopy[] {
  const copies = deliveries.flatMap((each) => lastCopyIn(each, evidence) ?? []);
  if (unsentFiles > 0)
    copies.push({
      keyspace: '',
      cause: 'files',
      reason: 'no hub has some files',
      remedy: remedyOf(evidence, 'files') ?? 'wait for uploaded()',
    });
  const unsent = new Set(setAside.filter((item) => !item.lost_by_hub).map((item) => item.keyspace));
  for (const keyspace of new Set(setAside.map((item) => item.keyspace)))
    copies.push({
      keyspace,
      cause: 'set_aside',
      reason: unsent.has(keyspace) ? 'unsent changes were set aside' : 'what the hub has lost was set aside',
      remedy: remedyOf(evidence, 'set_aside', keyspace) ?? 'restore or dismiss them',
    });
  return copies;
}
