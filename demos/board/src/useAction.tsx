import { useCallback, useState } from 'react';
import { messageOf } from './Problem.js';

/** Returns a function that runs a call which may fail, whether one runs, and an element that says why it failed. */
export function useAction() {
  const [message, setMessage] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const run = useCallback((action: () => unknown) => {
    setMessage(undefined);
    setBusy(true);
    new Promise((resolve) => resolve(action()))
      .catch((error: unknown) => setMessage(messageOf(error)))
      .finally(() => setBusy(false));
  }, []);
  const failure = message !== undefined && (
    <p className="problem" role="alert">
      {message}
    </p>
  );
  return { run, isBusy, failure };
}
