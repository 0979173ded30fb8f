// Tells the user what went wrong.
import { Component, useEffect, useState, type ReactNode } from 'react';
import type { Status } from 'syncline';
import { titleOf } from './boards.js';
import { hasCode } from './session.js';

/** Returns a sentence for the user. It names a board by its title, and not by its keyspace. */
export function messageOf(error: unknown): string {
  if (hasCode(error, 'timeout') || hasCode(error, 'no_peer'))
    return "The server doesn't answer. Try again later.";
  const message = error instanceof Error ? error.message : String(error);
  return message.replace(/team\/[^\s"]+|keyspace/g, (word) =>
    word === 'keyspace' ? 'board' : titleOf(word),
  );
}

const storageProblems: Partial<Record<Status['storage'], string>> = {
  stalled: "The browser doesn't save at the moment. Keep this tab open.",
  full: "The browser's storage is full. Make room, and keep this tab open.",
  failed: "The browser can't save. Keep this tab open.",
  outdated: 'Another tab runs a newer version. Reload this page.',
  memory: 'This window has no storage. Changes that are not synced end with it.',
};
const linkProblems: Partial<Record<Status['connection'], string>> = {
  unauthorized: "The server doesn't accept your login. Your changes stay in this browser.",
  forbidden: 'The server gives you no access. Your changes stay in this browser.',
};
const losses = {
  evicted: 'The browser deleted its copy of the board. Changes that were not synced are lost.',
  damaged: "The browser's copy of the board was damaged. Changes that were not synced may be lost.",
  copied: "This browser's data was copied or restored. Check your latest changes.",
};

/** Returns the message of an edit that failed, until the user goes on. */
function useFailedEdit(): string | undefined {
  const [message, setMessage] = useState<string>();
  useEffect(() => {
    const listeners = new AbortController();
    const clear = () => {
      setMessage(undefined);
    };
    addEventListener(
      'error',
      (event) => {
        setMessage(messageOf(event.error ?? event.message));
      },
      listeners,
    );
    addEventListener('click', clear, { signal: listeners.signal, capture: true });
    return () => {
      listeners.abort();
    };
  }, []);
  return message;
}

export function Problem({ status }: { status: Status }) {
  const sentences = [
    storageProblems[status.storage],
    linkProblems[status.connection],
    status.lost && losses[status.lost],
    status.refused.length > 0 && 'The server refuses your changes. They stay in this browser.',
    useFailedEdit(),
  ].filter(Boolean);
  if (sentences.length === 0) return null;
  return (
    <p className="problem" role="alert" data-testid="problem" title={status.error?.message}>
      {sentences.join(' ')}
    </p>
  );
}

/** Shows an error in place of its children, so that the rest of the page stays. */
export class Boundary extends Component<{ children: ReactNode }, { message?: string }> {
  override state: { message?: string } = {};

  static getDerivedStateFromError(error: unknown) {
    return { message: messageOf(error) };
  }

  override render() {
    if (this.state.message === undefined) return this.props.children;
    return (
      <p className="problem" role="alert">
        {this.state.message}
      </p>
    );
  }
}
