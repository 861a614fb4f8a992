/**
 * Repairs the async context after a stop. A function that is bound to a context adds to a stack of Node.js, and removes
 * its entry in a `finally` block. If an entry remains, Node.js aborts with "async hook stack has become corrupted".
 */

import { AsyncResource } from 'node:async_hooks';
import { realProcess } from '../environment/real-process.js';
import { type Method, replaceMember } from '../environment/replace-global.js';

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
  const undo = replaceMember(realProcess, 'emit', () => () => true);
  try {
    const onUncaught = Reflect.get(realProcess, '_fatalException') as Method;
    onUncaught(new Error('hearsay has stopped service code that exceeded its limit'), false);
  } finally {
    undo();
  }
}
