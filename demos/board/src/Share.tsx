// The members of a board, and links that invite. These calls need a hub.
import { useEffect, useState } from 'react';
import type { Database, Member } from 'syncline';
import { invitationLink, publicBoard, roles, showBoard, titleOf } from './boards.js';
import { Dialog } from './Dialog.js';
import { Icon } from './Icon.js';
import { Avatar, labelOf } from './people.js';
import type { Account } from './session.js';
import { useAction } from './useAction.js';

const refreshMs = 3_000;

function Invite({ db, name }: { db: Database; name: string }) {
  const { run, failure } = useAction();
  const [link, setLink] = useState<string>();
  const invite = (role: string) => {
    setLink(undefined);
    run(async () => setLink(invitationLink(await db.grants.invite(name, role, { days: 7 }))));
  };
  return (
    <>
      <div className="row">
        <button className="button primary" onClick={() => invite('editor')}>
          Invite an editor
        </button>
        <button className="button" onClick={() => invite('viewer')}>
          Invite a viewer
        </button>
      </div>
      {link !== undefined && (
        <label className="muted">
          This link works once, within seven days
          <input
            className="field"
            readOnly
            autoFocus
            value={link}
            onFocus={({ target }) => target.select()}
          />
        </label>
      )}
      {failure}
    </>
  );
}

interface Props {
  account: Account;
  name: string;
  isOwner: boolean;
  onClose: () => void;
}

export function Share({ account: { db, user: self }, name, isOwner, onClose }: Props) {
  const { run, failure } = useAction();
  const [members, setMembers] = useState<readonly Member[]>([]);
  const { run: loadFirst, failure: loadFailure } = useAction();
  // A device hears only of its own user's roles, so the list asks for the others again.
  useEffect(() => {
    const load = () => db.grants.of(name).then(setMembers);
    loadFirst(load);
    const timer = setInterval(() => void load().catch(() => undefined), refreshMs);
    return () => clearInterval(timer);
  }, [loadFirst, db, name]);
  const setRole = (user: string, role: string | null) =>
    run(async () => {
      await db.grants.set(name, user, role);
      setMembers(await db.grants.of(name));
    });
  const giveUp = (question: string, call: () => Promise<void>) => {
    if (confirm(question)) run(() => call().then(() => showBoard(publicBoard)));
  };

  return (
    <Dialog title={`Members of ${titleOf(name)}`} onClose={onClose}>
      <ul>
        {members.map(({ user, role }) => (
          <li key={user} className="row" data-testid="member">
            <Avatar user={user} />
            <b>{labelOf(user)}</b>
            {isOwner && user !== self && (
              <button
                className="icon-button"
                aria-label={`Remove ${labelOf(user)}`}
                onClick={() => setRole(user, null)}
              >
                <Icon name="cross" />
              </button>
            )}
            <select
              className="field"
              aria-label={`Role of ${labelOf(user)}`}
              disabled={!isOwner}
              value={role}
              onChange={(event) => setRole(user, event.target.value)}
            >
              {roles.map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
          </li>
        ))}
      </ul>
      {failure || (members.length === 0 && loadFailure)}
      {isOwner && <Invite db={db} name={name} />}
      <footer>
        <button
          className="button"
          onClick={() => giveUp('Leave this board?', () => db.grants.set(name, self, null))}
        >
          Leave
        </button>
        {isOwner && (
          <button
            className="button"
            onClick={() => giveUp('Delete this board for all members?', () => db.grants.deleteKeyspace(name))}
          >
            Delete the board
          </button>
        )}
      </footer>
    </Dialog>
  );
}

export function Invitation({ db, code }: { db: Database; code: string }) {
  const { run, isBusy, failure } = useAction();
  return (
    <>
      <div className="notice row">
        <p>You are invited to a board.</p>
        <button
          className="button primary"
          disabled={isBusy}
          onClick={() => run(async () => showBoard((await db.grants.accept(code)).keyspace))}
        >
          Accept
        </button>
      </div>
      {failure}
    </>
  );
}
