import { useCallback, useState } from 'react';
import { messageOf } from './Problem.js';

/** Returns a function that runs a call which may fail, and an element that then says why. */
export function useAction() {
  const [message, setMessage] = useState<string>();
  const run = useCallback((action: () => unknown) => {
    setMessage(undefined);
    new Promise((resolve) => resolve(action())).catch((error: unknown) => setMessage(messageOf(error)));
  }, []);
  const failure = message !== undefined && (
    <p className="problem" role="alert">
      {message}
    </p>
  );
  return { run, failure };
}
