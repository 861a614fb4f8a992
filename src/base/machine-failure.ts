/** Tells a failure of the machine from a failure of an update: only the latter is the same at every replica. */

import { FatalError } from './errors.js';

/** V8's messages for memory that it could not get. An exhausted heap ends the process by itself. */
const NO_MEMORY = /allocation failed|could not allocate memory|unable to grow instance memory/i;

export const isMachineFailure = (thrown: unknown): boolean =>
  thrown instanceof FatalError || (thrown instanceof RangeError && NO_MEMORY.test(thrown.message));
