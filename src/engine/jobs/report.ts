/** Finds the jobs that need an operator. Waiting jobs cost nothing here, because the index skips them. */

import { restoredIdOf } from '../../base/ids.js';
import { JOBS_TABLE, type JobsReport } from '../../base/jobs.js';
import { LIMITS } from '../../base/limits.js';
import type { Database } from '../../platform/ports/database.js';
import { earliestDueMs, isPaused, STATES } from './table.js';

const NEXT_NAME = `SELECT name FROM ${JOBS_TABLE} WHERE name > ? ORDER BY name LIMIT 1`;
const FAILED = `SELECT count(*) AS count FROM ${JOBS_TABLE} WHERE name = ? AND state = 'failed'`;

/** Also reports the names that the service has dropped, because no front end runs those jobs. */
export function jobsReportOf(db: Database, clusterId: string, nowMs: number): JobsReport {
  const names: string[] = [];
  for (let row; (row = db.get<{ name: string }>(NEXT_NAME, [names.at(-1) ?? '']));)
    names.push(row.name);
  const paused = isPaused(db, restoredIdOf(clusterId));
  const failed = names.map((name) => ({
    name,
    count: db.get<{ count: number }>(FAILED, [name])?.count ?? 0,
  }));
  const late = names.map((name) => ({
    name,
    forMs: nowMs - Math.min(...STATES.map((state) => earliestDueMs(db, name, state))),
  }));
  return {
    isPaused: paused,
    failed: failed.filter(({ count }) => count > 0),
    overdue: paused ? [] : late.filter(({ forMs }) => forMs >= LIMITS.jobOverdueMs),
  };
}
