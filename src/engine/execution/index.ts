/** The door to running updates and queries, beside the class `Engine`. */

export {
  BUILT_INS,
  guardedOperationsOf,
  isBuiltInUpdate,
  isMembersUpdate,
  isOperatorsUpdate,
} from './built-ins.js';
export type { DroppedAfter } from './dropped-writes.js';
export { withFailures } from './failed-updates.js';
export { asServiceFile, withLoggedLeftovers } from './leftover-log.js';
export { containLeftovers, titleOf } from './leftovers.js';
export { callTimeOf, expectFitting, isRecordedBy, recordCall } from './record-call.js';
export { StatementWarnings } from './statement-warnings.js';
export { checkInTrial } from './trial-check.js';
export type { Tried } from './try-forced.js';
export {
  isUnchanged,
  madeBodyOf,
  type Ordering,
  type UnjudgedUpdate,
  UpdateBodies,
} from './update-bodies.js';
