/** The built-in operations by which front ends run jobs, and operators change them. */

import { z } from 'zod';
import { NO_CLAIMS } from '../../base/claims.js';
import {
  type Claim,
  type Due,
  type DueAnswer,
  JOB_EARLY,
  JOB_READ,
  JOB_STEP,
  JOBS_CHANGE,
  JOBS_CLAIM,
  JOBS_DUE,
  JOBS_TABLE,
  LEASE_LOST,
  PLAN,
} from '../../base/jobs.js';
import { refuse } from '../../base/refusal.js';
import type { Database } from '../../platform/ports/database.js';
import type { ApplyContext, Query, Update } from '../contract/contract.js';
import { atTime } from '../environment/update-time.js';
import { claim, dueOf, retry, settle } from './leases.js';
import type { Plan } from './plan.js';
import { withScheduling } from './schedule.js';
import { dueRows, isPaused, heldRow, type JobsDatabase, resumedNote, rowAt } from './table.js';
import { found, type Targets } from './targets.js';
import type { ServiceDatabase } from '../contract/service-database.js';

const NOTHING_CLAIMED: Claim = { lease: '', jobs: [], hasBacklog: false };

const query = <Shape extends z.ZodRawShape>(
  shape: Shape,
  run: (db: ServiceDatabase, args: z.output<z.ZodObject<Shape>>) => unknown,
): Query => ({ about: '', anonymous: true, args: z.object(shape), run }) as Query;

const update = <Shape extends z.ZodRawShape>(
  shape: Shape,
  apply: (db: JobsDatabase, args: z.output<z.ZodObject<Shape>>, context: ApplyContext) => unknown,
): Update =>
  ({ about: '', anonymous: true, ordering: 'forced', args: z.object(shape), apply }) as Update;

export function jobQueries(targets: Targets, plan: Plan): Record<string, Query> {
  const text = z.string();
  // The runner's build may know a name that this build lacks.
  const dueOfName = (db: Database, name: string): Due =>
    name === PLAN
      ? { atMs: plan.isKept(db) ? null : 0, runner: '', lease: '' }
      : dueOf(db, name, targets.byName.get(name)?.concurrency ?? Infinity);
  return {
    [JOBS_DUE]: query(
      { names: z.array(text), restoredId: text },
      (db, { names, restoredId }): DueAnswer =>
        isPaused(db, restoredId) ? null : names.map((name) => dueOfName(db, name)),
    ),

    [JOB_READ]: query({ key: text, id: text, lease: text, name: text, args: text }, (db, call) => {
      const row = heldRow(db, call);
      if (row === undefined) return refuse(LEASE_LOST);
      const { definition, given } = found('internal query', targets.queries, call.name);
      const context = { user: row.user, claims: NO_CLAIMS };
      return definition.run(db, given.parse(JSON.parse(call.args)), context);
    }),
  };
}

export function jobUpdates(targets: Targets, plan: Plan): Record<string, Update> {
  const text = z.string();

  function runInternal(
    db: JobsDatabase,
    name: string,
    json: string,
    context: ApplyContext,
  ): unknown {
    const { definition, given } = found('internal update', targets.updates, name);
    const args = given.parse(JSON.parse(json));
    return definition.apply(withScheduling(db, targets, context), args, context);
  }

  return {
    [JOBS_CLAIM]: update({ name: text, runner: text, restoredId: text }, (db, args, context) => {
      if (isPaused(db, args.restoredId)) return NOTHING_CLAIMED;
      if (args.name === PLAN) plan.keep(db, context);
      const target = targets.byName.get(args.name);
      return target === undefined ? NOTHING_CLAIMED : claim(db, args, target, context);
    }),

    [JOB_STEP]: update(
      {
        key: text,
        id: text,
        lease: text,
        action: z.enum(['renew', 'finish', 'fail', 'release']),
        runs: z.boolean(),
        name: text,
        args: text,
        user: text,
        error: text,
      },
      (db, step, context) => {
        const row = heldRow(db, step);
        if (row === undefined) return refuse(LEASE_LOST);
        const { writeTimeMs } = context;
        // These writes come first, so that the update may schedule or cancel its own key.
        settle(db, row, step, targets.named(row.name), writeTimeMs);
        if (!step.runs) return null;
        return runInternal(db, step.name, step.args, { ...context, writeTimeMs, user: row.user });
      },
    ),

    [JOB_EARLY]: update({ name: text }, (db, { name }, context) => {
      plan.keep(db, context);
      const [row] = dueRows(db, name, 'waiting', Number.MAX_SAFE_INTEGER, 1);
      if (row === undefined) return null;
      const target = targets.named(name);
      const leadMs = Math.max(0, (row.dueMs ?? 0) - context.writeTimeMs);
      const writeTimeMs = context.writeTimeMs + leadMs;
      const then = { ...context, writeTimeMs, timeMs: context.timeMs + leadMs, user: row.user };
      settle(db, row, { action: 'finish', error: '' }, target, writeTimeMs);
      return atTime(then.timeMs, context.id, () => runInternal(db, target.name, row.args, then));
    }),

    [JOBS_CHANGE]: update(
      {
        action: z.enum(['retry', 'cancel', 'resume']),
        jobs: z.array(z.object({ key: text, id: text })).optional(),
        clusterId: text.optional(),
      },
      (db, { action, jobs = [], clusterId = '' }, { writeTimeMs }) => {
        if (action === 'resume') db.put(JOBS_TABLE, { key: '', id: resumedNote(clusterId) });
        const rows = jobs.flatMap(({ key, id }) => rowAt(db, key, id) ?? []);
        if (action === 'retry') return rows.filter((row) => retry(db, row, writeTimeMs)).length;
        for (const { key, id } of rows) db.remove(JOBS_TABLE, { key, id });
        return rows.length;
      },
    ),
  };
}
