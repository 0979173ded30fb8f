import { useRef, useState } from 'react';
import type { Database, Status } from 'syncline';
import { useSetAside } from 'syncline/react';
import { titleOf } from './boards.js';
import { Icon } from './Icon.js';
import { messageOf } from './Problem.js';

export function Logout({ db, status }: { db: Database; status: Status }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [failure, setFailure] = useState<string>();
  const [hasOtherWork, setOtherWork] = useState(false);
  const count = status.unsynced + status.unsentFiles;
  const setAside = new Set(useSetAside(db).map(({ keyspace }) => titleOf(keyspace)));
  const warnings = [
    count > 0 &&
      `${count === 1 ? '1 change has' : `${String(count)} changes have`} not reached the server, and would be lost.`,
    count > 0 && status.connection !== 'connected' && 'Go online first to keep your work.',
    setAside.size > 0 && `Your set-aside changes to ${[...setAside].join(', ')} would be lost.`,
    hasOtherWork && 'This browser may have work that the server lacks.',
  ].filter(Boolean);
  const losesWork = warnings.length > 0;

  const logOut = async () => {
    try {
      // Another tab may write after the click. Give up work only if the dialog has warned of it.
      setOtherWork(!(await db.logout({ confirm: () => losesWork })));
    } catch (error) {
      setFailure(messageOf(error));
    }
  };

  return (
    <>
      <button
        className="button"
        aria-label="Log out"
        data-testid="logout"
        onClick={() => dialog.current?.showModal()}
      >
        <Icon name="leave" />
        <span>Log out</span>
      </button>
      <dialog ref={dialog} aria-labelledby="logout-title">
        <h2 id="logout-title">Log out?</h2>
        <p className="muted">This removes your boards and photos from this browser, in all its tabs.</p>
        {losesWork && (
          <p className="problem" role="alert" data-testid="logout-warning">
            {warnings.join(' ')}
          </p>
        )}
        {failure !== undefined && <p className="problem">{failure}</p>}
        <footer>
          <button className="button" data-testid="logout-cancel" onClick={() => dialog.current?.close()}>
            Stay
          </button>
          <button
            className={`button ${losesWork ? 'danger' : 'primary'}`}
            data-testid="logout-confirm"
            onClick={() => void logOut()}
          >
            {losesWork ? 'Discard and log out' : 'Log out'}
          </button>
        </footer>
      </dialog>
    </>
  );
}
