import { useAddress } from './boards.js';
import { Avatar, labelOf } from './people.js';
import { messageOf } from './Problem.js';
import { addressFor, forget, hasCode } from './session.js';

export function Login() {
  useAddress(); // A pasted invitation changes only the fragment, which the links must keep.
  return (
    <main className="entry">
      <div>
        <img src="/icon.svg" width="44" height="44" alt="" />
        <h1>A board that works offline, and merges when you return</h1>
        <p className="muted">Pick a guest. Then open a second window, and pick another one.</p>
        <nav className="guests" aria-label="Guests">
          {['guest-1', 'guest-2', 'guest-3', 'guest-4'].map((user) => (
            <a key={user} className="button" href={addressFor(user)} data-testid={`login-${user}`}>
              <Avatar user={user} />
              {labelOf(user)}
            </a>
          ))}
        </nav>
      </div>
    </main>
  );
}

/** Each tab shows this after a logout. The browser's Back button can bring the user's address back. */
export function LoggedOut({ user }: { user: string }) {
  useAddress();
  forget(user); // The links of the login must begin from the new address.
  return <Login />;
}

export function Failure({ error }: { error: unknown }) {
  return (
    <main className="entry">
      <div>
        <h1>The board can&apos;t be opened</h1>
        <p role="alert" data-testid="problem">
          {messageOf(error)}
        </p>
        {hasCode(error, 'damaged') && (
          <a className="button danger" href={`${location.search}&recover`}>
            Open the intact part, and give up the rest
          </a>
        )}
        <a className="button primary" href={addressFor()}>
          Back to the login
        </a>
      </div>
    </main>
  );
}
