/** Moves a job's row through its attempts (rule N25). A row is only patched, so that a late `unschedule` still ends it. */

import {
  type Claim,
  type ClaimedJob,
  type Due,
  JOBS_TABLE,
  type JobStep,
  type JobTarget,
} from '../../base/jobs.js';
import { LIMITS } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import type { Database } from '../../platform/ports/database.js';
import type { ApplyContext } from '../contract/contract.js';
import { nextRunMs } from './cron.js';
import {
  countRunning,
  dueRows,
  earliestDueMs,
  type JobRow,
  type JobsDatabase,
  rowAt,
  runnerNote,
  STATES,
} from './table.js';

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 6 * 3_600_000;

/** A front end may die before a job has begun, so a lost lease does not end the job's last attempt at once. */
const SPARE_ATTEMPTS = 3;
const LOST_TOO_OFTEN = 'its front end has stopped or lost the majority during the last attempts';

const patch = (db: JobsDatabase, { key, id }: JobRow, changes: Record<string, unknown>): void =>
  db.patch(JOBS_TABLE, { key, id }, changes);

/** Reads no clock, so that the answer changes only with the rows. */
export function dueOf(db: Database, name: string, concurrency: number): Due {
  const isFull = countRunning(db, name, -1) >= concurrency;
  const states = isFull ? (['running'] as const) : STATES;
  const atMs = Math.min(...states.map((state) => earliestDueMs(db, name, state)));
  const { user: runner = '', lease = '' } = rowAt(db, '', runnerNote(name)) ?? {};
  return { atMs: atMs === Infinity ? null : atMs, runner, lease };
}

/** Leases the due jobs of one name to a front end, as far as the target's `concurrency` allows. */
export function claim(
  db: JobsDatabase,
  { name, runner }: { readonly name: string; readonly runner: string },
  target: JobTarget,
  { id: lease, writeTimeMs: nowMs }: ApplyContext,
): Claim {
  const free = Math.max(0, target.concurrency - countRunning(db, name, nowMs));
  const most = Math.min(free, LIMITS.claimedJobs);
  const due = STATES.flatMap((state) => dueRows(db, name, state, nowMs, most + 1));
  const jobs: ClaimedJob[] = [];
  let bytes = 0;
  for (const row of due.slice(0, most)) {
    const job = nextAttemptOf(row);
    // The decision has the key in its result and in its writes.
    bytes += Buffer.byteLength(JSON.stringify([job, job.key]));
    if (bytes > LIMITS.claimedJobBytes && jobs.length > 0) break;
    if (row.state === 'running' && row.attempts >= target.attempts + SPARE_ATTEMPTS) {
      giveUp(db, row, LOST_TOO_OFTEN, nowMs);
      continue;
    }
    const { attempt: attempts, atMs } = job;
    patch(db, row, { state: 'running', lease, attempts, atMs, dueMs: nowMs + LIMITS.jobLeaseMs });
    jobs.push(job);
  }
  if (most > 0 && due.length > 0)
    db.put(JOBS_TABLE, { key: '', id: runnerNote(name), user: runner, lease });
  return { lease, jobs, hasBacklog: due.length > jobs.length };
}

function nextAttemptOf({ key, id, args, user, cron, state, ...row }: JobRow): ClaimedJob {
  // A failed run of a `cron` keeps its time until the next run, so that a retry has its key.
  const isNextRun = state === 'failed';
  const atMs = isNextRun ? (row.dueMs ?? 0) : row.atMs;
  const attempt = isNextRun ? 1 : row.attempts + 1;
  return { key, id, args, user, atMs, attempt, idempotencyKey: cron === '' ? id : `${id}.${atMs}` };
}

export function settle(
  db: JobsDatabase,
  row: JobRow,
  { action, error }: Pick<JobStep, 'action' | 'error'>,
  target: JobTarget,
  nowMs: number,
): void {
  const wait = (changes: object): void =>
    patch(db, row, { state: 'waiting', lease: '', ...changes });
  switch (action) {
    case 'renew':
      return patch(db, row, { dueMs: nowMs + LIMITS.jobLeaseMs });
    case 'release':
      return wait({ dueMs: nowMs, attempts: row.attempts - 1 });
    case 'fail': {
      if (row.attempts >= target.attempts) return giveUp(db, row, error, nowMs);
      const pauseMs = Math.min(FIRST_PAUSE_MS * 3 ** (row.attempts - 1), LONGEST_PAUSE_MS);
      return wait({ dueMs: nowMs + pauseMs, error });
    }
    case 'finish': {
      if (row.cron === '') return db.remove(JOBS_TABLE, { key: row.key, id: row.id });
      const atMs = followingRunMs(row, nowMs);
      return wait({ atMs, dueMs: atMs, attempts: 0, error: '' });
    }
  }
}

/** Returns false unless the job has failed, or pauses after a failed attempt. */
export function retry(db: JobsDatabase, row: JobRow, nowMs: number): boolean {
  if (row.state === 'running' || row.attempts === 0) return false;
  patch(db, row, { state: 'waiting', attempts: 0, dueMs: nowMs });
  return true;
}

function giveUp(db: JobsDatabase, row: JobRow, error: string, nowMs: number): void {
  // An imported row may have a wrong `cron`.
  const dueMs = row.cron === '' ? null : orElse(() => followingRunMs(row, nowMs), null);
  patch(db, row, { state: 'failed', lease: '', dueMs, error });
}

/** Counts from the present, so that missed runs become one run. */
const followingRunMs = ({ cron, zone, atMs }: JobRow, nowMs: number): number =>
  nextRunMs(cron, zone, Math.max(nowMs, atMs));
