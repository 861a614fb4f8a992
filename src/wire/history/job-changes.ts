/** Shows scheduled work in the change feed as its author has written it, without claims and leases. */

import { isJobsOperation, JOB_STEP, JOBS_TABLE, type JobStep } from '../../base/jobs.js';
import type { Change, WrittenKey } from './change.js';

const isOfJobs = ({ table }: WrittenKey): boolean => table === JOBS_TABLE;

/** Returns null for a change that concerns only the runner. A refused step has no effect, and the step that fails the attempt follows. */
export function shownToConsumers(change: Change): Change | null {
  const keys = change.keys.some(isOfJobs)
    ? change.keys.filter((key) => !isOfJobs(key))
    : change.keys;
  if (!isJobsOperation(change.operation))
    return keys === change.keys ? change : { ...change, keys };
  if (change.operation !== JOB_STEP || change.error !== undefined) return null;
  const { action, runs, name, args, user, error } = change.args as JobStep;
  if (!runs && action !== 'finish' && action !== 'fail') return null;
  const { id, timeMs, result, cursor } = change;
  const outcome = action === 'fail' ? { error } : { result };
  return {
    id,
    operation: name,
    args: JSON.parse(args) as Change['args'],
    user,
    timeMs,
    ...outcome,
    keys,
    cursor,
  };
}
