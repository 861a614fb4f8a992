/** Checks that a service's function without a result has run to its end. It needs Node.js, unlike `returned-values.ts`. */

import { isUnfulfilled } from '../environment/promise-state.js';
import { expectSynchronous } from './returned-values.js';

/** Also accepts an `async` function that ran to its end at once. */
export function expectFinished(operation: string, returned: unknown): void {
  if (isUnfulfilled(returned)) expectSynchronous(operation, returned);
}
