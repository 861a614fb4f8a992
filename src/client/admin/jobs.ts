/** Lists and changes a cluster's jobs, for an operator. */

import { HearsayError } from '../../base/errors.js';
import { JOBS_CHANGE, JOBS_TABLE, type JobsChange } from '../../base/jobs.js';
import { sqlText } from '../../base/sql-query.js';
import type { PageClient } from '../api.js';
import { runSql } from './sql.js';

type Operator = Parameters<typeof runSql>[0] & Pick<PageClient, 'update' | 'status'>;

export interface JobCounts {
  readonly name: string;
  readonly waiting: number;
  readonly running: number;
  readonly failed: number;
  readonly nextDueMs: number | null;
}

export interface TroubledJob {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly attempts: number;
  readonly user: string;
  /** As JSON, and cut short. */
  readonly args: string;
  readonly error: string;
}

/** The most jobs whose errors a list has. */
export const ERRORS_LISTED = 50;
/** Long keys of this many jobs fit into one update. */
const BATCH = 64;
/** An operator may select by arguments, which no index covers. */
const QUERY_MS = 30_000;

/** `condition` is SQL. The table also has notes, which lack a name. */
async function select<Row>(
  client: Operator,
  columns: string,
  condition: string,
  rest: string,
): Promise<Row[]> {
  const sql = `SELECT ${columns} FROM ${JOBS_TABLE} WHERE name <> '' AND ${condition} ${rest}`;
  const answer = await runSql(client, sql, { queryMs: QUERY_MS });
  return answer.rows.map(
    (row) => Object.fromEntries(answer.columns.map((column, at) => [column, row[at]])) as Row,
  );
}

/** Returns the cluster's status. Rejects with HearsayError INVALID if its service has no scheduled work. */
export async function statusWithJobs(client: Operator): ReturnType<Operator['status']> {
  const status = await client.status();
  const reached = status.members.filter(({ role }) => role !== null);
  if (reached.length === 0 || reached.some(({ jobs }) => jobs !== undefined)) return status;
  throw new HearsayError('INVALID', 'this service has no jobs, schedules or internal updates');
}

export async function listJobs(
  client: Operator,
  condition: string,
): Promise<{ counts: JobCounts[]; errors: TroubledJob[] }> {
  const states = ['waiting', 'running', 'failed'].map(
    (state) => `sum(state = '${state}') AS ${state}`,
  );
  const next = "min(dueMs) FILTER (WHERE state <> 'running') AS nextDueMs";
  return {
    counts: await select(
      client,
      `name, ${states.join()}, ${next}`,
      condition,
      'GROUP BY name ORDER BY name',
    ),
    errors: await select(
      client,
      'id, name, state, attempts, user, substr(args, 1, 200) AS args, error',
      `error <> '' AND ${condition}`,
      `ORDER BY state <> 'failed', atMs, id LIMIT ${ERRORS_LISTED}`,
    ),
  };
}

/** Returns how many of the selected jobs have changed. */
export async function changeJobs(
  client: Operator,
  action: 'retry' | 'cancel',
  condition: string,
): Promise<number> {
  let changed = 0;
  for (let after = "('', '')"; ;) {
    const rest = `AND (key, id) > ${after} ORDER BY key, id LIMIT ${BATCH}`;
    const jobs = await select<{ key: string; id: string }>(client, 'key, id', condition, rest);
    const last = jobs.at(-1);
    if (last === undefined) return changed;
    changed += Number(
      (await client.update(JOBS_CHANGE, { action, jobs } satisfies JobsChange)).result,
    );
    after = `(${sqlText(last.key)}, ${sqlText(last.id)})`;
  }
}

export async function resumeJobs(client: Operator, clusterId: string): Promise<void> {
  await client.update(JOBS_CHANGE, { action: 'resume', clusterId } satisfies JobsChange);
}
