/**
 * Repairs the async context after a stop. A function that is bound to a context adds to a stack of Node.js, and removes
 * its entry in a `finally` block. If an entry remains, Node.js aborts with "async hook stack has become corrupted".
 */

import { AsyncResource } from 'node:async_hooks';
import { realProcess } from '../environment/real-process.js';
import { intercepted, type Method, replaceMember, undoAll } from '../environment/replace-global.js';
import { replaceCaptureCallback } from './capture-callback.js';

/** Runs `work`. No value of an `AsyncLocalStorage` outlives it. After a stop inside it, call `emptyAsyncStack`. */
export const inAsyncScope = <Result>(work: () => Result): Result =>
  new AsyncResource('HearsayCalls').runInAsyncScope(work);

/**
 * Removes all entries, because a half removed entry does not show in `executionAsyncId`. Node.js empties the stack only
 * after a handled uncaught error, so this reports an error that no handler of the program sees.
 */
export function emptyAsyncStack(): void {
  const stop = new Error('hearsay has stopped service code that exceeded its limit');
  // Async hooks run after the handler. They may wrap the `emit` that they find, or set a capture callback.
  const onHandled = (): void => undo();
  const undo = undoAll([
    replaceCaptureCallback(onHandled),
    replaceMember(realProcess, 'emit', (real: Method) =>
      intercepted(real, (proceed, [event, error]) => {
        if (event === 'uncaughtException') onHandled();
        return error === stop || proceed();
      }),
    ),
  ]);
  try {
    const onUncaught = Reflect.get(realProcess, '_fatalException') as Method;
    onUncaught(stop, false);
  } finally {
    undo();
  }
}
