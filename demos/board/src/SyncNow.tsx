// Says how old the data is, and fetches the newest on request.
import { useState } from 'react';
import type { Summary } from 'syncline';
import { Icon } from './Icon.js';
import { messageOf } from './Problem.js';
import { setOnline, type Account } from './session.js';

function ageOf({ current, currentAt }: Summary): string {
  if (current) return 'Up to date';
  if (currentAt === null) return 'Never updated';
  const at = new Date(currentAt);
  const isToday = at.toDateString() === new Date().toDateString();
  return `As of ${at.toLocaleString([], isToday ? { timeStyle: 'short' } : { dateStyle: 'medium' })}`;
}

export function SyncNow({ account, summary }: { account: Account; summary: Summary }) {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState<string>();
  if (failure !== undefined && summary.current) setFailure(undefined);
  const sync = () => {
    setBusy(true);
    setFailure(undefined);
    setOnline(account, true); // This also replaces a connection that has died silently.
    account.db
      .catchUp({ timeout: 30_000 })
      .catch((error: unknown) => setFailure(messageOf(error)))
      .finally(() => setBusy(false));
  };
  return (
    <button className="sync-now" data-testid="sync-now" title={failure} aria-busy={isBusy} onClick={sync}>
      <Icon name="refresh" />
      <span>
        {failure === undefined ? 'Sync now' : 'Try again'}
        <small data-testid="age">{isBusy ? 'Asking…' : ageOf(summary)}</small>
      </span>
    </button>
  );
}
