/**
 * Repairs the async context after a stop. A function that is bound to a context adds to a stack of Node.js, and removes
 * its entry in a `finally` block. If an entry remains, Node.js aborts with "async hook stack has become corrupted".
 */

import { AsyncResource } from 'node:async_hooks';
import { realProcess } from '../environment/real-process.js';
import { intercepted, type Method, replaceMember } from '../environment/replace-global.js';

/** Runs `work`, which returns false if code inside it was stopped. No value of an `AsyncLocalStorage` outlives it. */
export const inAsyncScope = (work: () => boolean): boolean =>
  new AsyncResource('HearsayCalls').runInAsyncScope(() => {
    const hasEnded = work();
    // An entry that was half removed does not show in `executionAsyncId`, so every stop empties the stack.
    if (!hasEnded) emptyStack();
    return hasEnded;
  });

/** Node.js empties the stack only after a handled uncaught error, so this reports one that no listener sees. */
function emptyStack(): void {
  const stop = new Error('hearsay has stopped service code that exceeded its limit');
  const undo = replaceMember(realProcess, 'emit', (real: Method) =>
    intercepted(real, (proceed, [event, error]) => {
      // Async hooks run next, and may wrap the `emit` that they find.
      if (event === 'uncaughtException') undo();
      return error === stop || proceed();
    }),
  );
  try {
    const onUncaught = Reflect.get(realProcess, '_fatalException') as Method;
    onUncaught(stop, false);
  } finally {
    undo();
  }
}
