/** All mutants. A test or a seed must find each of them (`npm run sim:mutants`). */

import { BACKLOG_MUTANTS } from './backlog-mutants.js';
import { ABSENCE_MUTANTS } from './absence-mutants.js';
import { BRANCH_MUTANTS } from './branch-mutants.js';
import { BRANCH_RIGHTS_MUTANTS } from './branch-rights-mutants.js';
import { BURST_MUTANTS } from './burst-mutants.js';
import { GROUP_MUTANTS } from './group-mutants.js';
import { CHECKPOINT_MUTANTS } from './checkpoint-mutants.js';
import { DECISION_MUTANTS } from './decision-mutants.js';
import { DEVICE_MUTANTS } from './device-mutants.js';
import { DIFFERENCE_MUTANTS } from './difference-mutants.js';
import { REJOIN_MUTANTS } from './rejoin-mutants.js';
import { THIN_LINK_MUTANTS } from './thin-link-mutants.js';
import { DISTANCE_MUTANTS } from './distance-mutants.js';
import { EXCHANGE_MUTANTS } from './exchange-mutants.js';
import { FORCED_MUTANTS } from './forced-mutants.js';
import { FORCED_REQUEST_MUTANTS } from './forced-request-mutants.js';
import { HISTORY_MUTANTS } from './history-mutants.js';
import { IDENTITY_MUTANTS } from './identity-mutants.js';
import { JOB_MUTANTS } from './job-mutants.js';
import { LAZINESS_MUTANTS } from './laziness-mutants.js';
import { MEMBERSHIP_MUTANTS } from './membership-mutants.js';
import { MODEL_MUTANTS } from './model-mutants.js';
import type { Mutant } from './mutant.js';
import { OFFLINE_MUTANTS } from './offline-mutants.js';
import { PERMISSION_MUTANTS } from './permission-mutants.js';
import { READER_MUTANTS } from './reader-mutants.js';
import { REPLICA_MUTANTS } from './replica-mutants.js';
import { REQUEST_MUTANTS } from './request-mutants.js';
import { SAFEGUARD_MUTANTS } from './safeguard-mutants.js';
import { RECORDING_MUTANTS } from './recording-mutants.js';
import { REFERENCE_MUTANTS } from './reference-mutants.js';
import { TABLE_MUTANTS } from './table-mutants.js';

export const MUTANTS: readonly Mutant[] = [
  ...REPLICA_MUTANTS,
  ...EXCHANGE_MUTANTS,
  ...MODEL_MUTANTS,
  ...REQUEST_MUTANTS,
  ...DISTANCE_MUTANTS,
  ...LAZINESS_MUTANTS,
  ...THIN_LINK_MUTANTS,
  ...FORCED_MUTANTS,
  ...FORCED_REQUEST_MUTANTS,
  ...DECISION_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...ABSENCE_MUTANTS,
  ...BRANCH_MUTANTS,
  ...REJOIN_MUTANTS,
  ...BRANCH_RIGHTS_MUTANTS,
  ...IDENTITY_MUTANTS,
  ...SAFEGUARD_MUTANTS,
  ...TABLE_MUTANTS,
  ...REFERENCE_MUTANTS,
  ...JOB_MUTANTS,
  ...RECORDING_MUTANTS,
  ...CHECKPOINT_MUTANTS,
  ...BACKLOG_MUTANTS,
  ...BURST_MUTANTS,
  ...GROUP_MUTANTS,
  ...READER_MUTANTS,
  ...OFFLINE_MUTANTS,
  ...DEVICE_MUTANTS,
  ...HISTORY_MUTANTS,
  ...PERMISSION_MUTANTS,
  ...DIFFERENCE_MUTANTS,
];

/** Throws a RangeError where there is none of that name. */
export function mutantOf(id: string): Mutant {
  const mutant = MUTANTS.find((each) => each.id === id);
  if (mutant === undefined) throw new RangeError(`there is no mutant ${id}`);
  return mutant;
}

function isFunction(value: unknown): value is (...given: unknown[]) => unknown {
  return typeof value === 'function' && !String(value).startsWith('class');
}

/**
 * What a mutant's wrapper makes of an export. A function is made when it is first called: mutants use files of
 * the product themselves, which may be loaded, with this wrapper, before they are.
 */
export function replacementOf(id: string, wrapper: number, name: string, real: unknown): unknown {
  const make = (): unknown => mutantOf(id).wrappers[wrapper]?.exports[name]?.(real as never);
  if (!isFunction(real)) return make();
  let made: unknown;
  return (...given: unknown[]) => {
    made ??= make();
    return isFunction(made) ? made(...given) : made;
  };
}
