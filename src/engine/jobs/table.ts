/**
 * The table of jobs. Each call of `db.schedule` has a row of its own, so the end of a job never erases a later call with the
 * same key (rule N25).
 */

import { z } from 'zod';
import { type Held, JOBS_TABLE } from '../../base/jobs.js';
import type { Database } from '../../platform/ports/database.js';
import type { TableDefinition } from '../contract/table-definition.js';
import type { TableWriter } from '../merged/table-writer.js';
import type { ServiceDatabase } from '../contract/service-database.js';

export type JobsDatabase = ServiceDatabase &
  Pick<TableWriter, 'put' | 'patch' | 'remove' | 'removeAll'>;

/** A failed `cron` keeps a due time, which is that of its next run. */
export const STATES = ['running', 'waiting', 'failed'] as const;
type State = (typeof STATES)[number];

export type JobRow = {
  readonly key: string;
  readonly id: string;
  readonly name: string;
  /** As the caller gave them, so that a transform runs once, in the build that runs the job. */
  readonly args: string;
  readonly user: string;
  readonly state: State;
  /** The planned time of this run. */
  readonly atMs: number;
  /** When the next attempt may begin. For a running job, that is the end of its lease. */
  readonly dueMs: number | null;
  readonly cron: string;
  readonly zone: string;
  readonly attempts: number;
  readonly lease: string;
};

/** Clusters store this table, so a change needs a migration of every service. */
export function jobsTable(): TableDefinition {
  const text = z.string().default('');
  return {
    key: { key: z.string(), id: z.string() },
    columns: {
      name: text,
      args: text,
      user: text,
      tenant: text,
      state: text,
      atMs: z.int().default(0),
      dueMs: z.int().nullable().default(null),
      cron: text,
      zone: text,
      attempts: z.int().default(0),
      lease: text,
      error: text,
    },
    removeBy: [['key']],
    indexes: [['name', 'state', 'dueMs']],
  };
}

const DUE = `FROM ${JOBS_TABLE} WHERE name = ? AND state = ? AND dueMs BETWEEN 0 AND ? ORDER BY dueMs, key, id`;

export const dueRows = (
  db: Database,
  name: string,
  state: State,
  untilMs: number,
  count: number,
): JobRow[] => db.all<JobRow>(`SELECT * ${DUE} LIMIT ?`, [name, state, untilMs, count]);

export const earliestDueMs = (db: Database, name: string, state: State): number =>
  db.get<{ dueMs: number }>(`SELECT dueMs ${DUE} LIMIT 1`, [name, state, Number.MAX_SAFE_INTEGER])
    ?.dueMs ?? Infinity;

/** Counts the running jobs whose lease lasts beyond that time. */
export const countRunning = (db: Database, name: string, beyondMs: number): number =>
  db.get<{ count: number }>(
    `SELECT count(*) AS count FROM ${JOBS_TABLE} WHERE name = ? AND state = 'running' AND dueMs > ?`,
    [name, beyondMs],
  )?.count ?? 0;

export const rowAt = (db: Database, key: string, id: string): JobRow | undefined =>
  db.get<JobRow>(`SELECT * FROM ${JOBS_TABLE} WHERE key = ? AND id = ?`, [key, id]);

/** Returns the row of an attempt, unless that attempt has lost its lease. */
export function heldRow(db: Database, { key, id, lease }: Held): JobRow | undefined {
  const row = rowAt(db, key, id);
  return row?.lease === lease ? row : undefined;
}

// A row without a name is a note. No key of a job is empty, and no id of an update has a slash.

/** Names the front end that has last claimed jobs of a name. */
export const runnerNote = (name: string): string => `runner/${name}`;

export const resumedNote = (clusterId: string): string => `resumed/${clusterId}`;

/** `restoredId` is the id of a restored cluster, and empty for any other cluster. */
export const isPaused = (db: Database, restoredId: string): boolean =>
  restoredId !== '' && rowAt(db, '', resumedNote(restoredId)) === undefined;
