// Work that the hub doesn't take, for example after a change of the user's role.
import type { Database } from 'syncline';
import { useGrants, useSetAside, useStatus } from 'syncline/react';
import { isTeamBoard, titleOf } from './boards.js';
import { membersOf } from './cards.js';
import { useAction } from './useAction.js';

const reasons: Partial<Record<string, string>> = {
  read_only: ', because you could only read it',
  no_access: ', because you had no access to it',
  forbidden: ", because the board's rules don't allow them",
};

function describe(value: unknown): string {
  const { title, text } = membersOf(value);
  return [title, text, value].find((each) => typeof each === 'string') ?? 'A deletion';
}

export function RefusedWork({ db }: { db: Database }) {
  const { run, isBusy, failure } = useAction();
  const { refused } = useStatus(db);
  const items = useSetAside(db);
  const grants = useGrants(db);
  const mayWrite = (name: string) =>
    !isTeamBoard(name) || grants.some(({ keyspace, access }) => keyspace === name && access === 'write');
  async function restore(keyspace: string, id: number, evenIfUncertain: boolean) {
    await (await db.keyspace(keyspace)).loaded({ timeout: 10_000 });
    await db.setAside.restore(id, { evenIfUncertain });
  }
  return (
    <>
      {refused.map((name) => (
        <div key={name} className="notice row">
          <p>You can set your changes to {titleOf(name)} aside, and load the board again.</p>
          <button className="button" disabled={isBusy} onClick={() => run(() => db.startOver(name))}>
            Start over
          </button>
        </div>
      ))}
      {items.map(({ id, keyspace, cause, values, restorable, uncertain }) => (
        <div key={id} className="notice row" role="status" data-testid="set-aside">
          <p>
            Your changes to {titleOf(keyspace)} were set aside{cause && reasons[cause]}.
            {Object.entries(values).map(([key, value]) => (
              <q key={key}>{describe(value)}</q>
            ))}
            {uncertain && ' Some of them may have reached the board, so look there first.'}
          </p>
          {restorable && mayWrite(keyspace) && (
            <button
              className="button"
              disabled={isBusy}
              onClick={() => run(() => restore(keyspace, id, uncertain))}
            >
              Restore
            </button>
          )}
          <button className="button" disabled={isBusy} onClick={() => run(() => db.setAside.dismiss(id))}>
            Discard
          </button>
        </div>
      ))}
      {failure}
    </>
  );
}
