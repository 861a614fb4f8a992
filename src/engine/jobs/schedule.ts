/** Implements `db.schedule` and `db.unschedule` as writes to the table of jobs. */

import { isPlainObject } from '../../base/any-realm.js';
import { assert } from '../../base/assert.js';
import { describeBytes } from '../../base/bytes.js';
import { JOBS_TABLE } from '../../base/jobs.js';
import { LIMITS } from '../../base/limits.js';
import { alternatives, show } from '../../base/text/phrases.js';
import type { ApplyContext } from '../contract/contract.js';
import type { ScheduleOptions } from '../contract/job-definition.js';
import { nextRunMs } from './cron.js';
import type { JobsDatabase } from './table.js';
import type { Targets } from './targets.js';

const OPTIONS = ['key', 'afterMs', 'atMs', 'cron', 'zone', 'tenant'];

/** The end of the year 9999. */
const LATEST_MS = 253_402_300_799_999;

/** Gives an update's `db` the two methods. `logsCall` says that every replica runs the update's `apply`. */
export function withScheduling(
  db: JobsDatabase,
  targets: Targets,
  { id, user, writeTimeMs }: ApplyContext,
  { logsCall = false } = {},
): JobsDatabase {
  let count = 0;

  function unschedule(key: string): void {
    assert(
      typeof key === 'string' && key !== '' && key.length <= LIMITS.jobKeyLength,
      `the key of a job is a text of 1 to ${LIMITS.jobKeyLength} characters, not ${show(key)}`,
    );
    db.removeAll(JOBS_TABLE, { key });
  }

  function schedule(name: string, args: unknown = {}, options: ScheduleOptions = {}): void {
    assert(
      count < LIMITS.jobsPerUpdate,
      `one update may schedule ${LIMITS.jobsPerUpdate} jobs: schedule an internal update that schedules a batch, and then itself`,
    );
    const json = checkedJson(targets, name, args);
    const timing = timingOf(options, writeTimeMs);
    assert(
      !logsCall || timing.cron === '',
      "an update with `logs: 'call'` cannot schedule a `cron`, because replicas may know other time zones: use a forced update",
    );
    const { key, tenant = '' } = options;
    assert(
      typeof tenant === 'string' || Number.isFinite(tenant),
      `\`tenant\` must be a text or a number, not ${show(tenant)}`,
    );
    if (key !== undefined) unschedule(key);
    db.put(JOBS_TABLE, {
      key: key ?? '',
      id: `${id}.${count++}`,
      name,
      args: json,
      user,
      tenant: String(tenant),
      state: 'waiting',
      ...timing,
    });
  }

  return Object.assign(db, { schedule, unschedule });
}

/** Returns the arguments as JSON. Throws if the target is unknown, or rejects them. */
export function checkedJson(targets: Targets, name: string, args: unknown): string {
  const target = targets.named(name);
  const json = JSON.stringify(args) ?? 'null';
  const bytes = Buffer.byteLength(json);
  assert(
    bytes <= LIMITS.jobArgumentBytes,
    `the arguments of ${name} take ${describeBytes(bytes)}, and ${describeBytes(LIMITS.jobArgumentBytes)} are allowed: ` +
      'store the data in a row, and pass its key',
  );
  target.parse(json);
  return json;
}

function timingOf(
  options: ScheduleOptions,
  nowMs: number,
): { atMs: number; dueMs: number; cron: string; zone: string } {
  assert(
    isPlainObject(options),
    `the options of db.schedule are an object such as { afterMs: 1000 }, not ${show(options)}`,
  );
  for (const option of Object.keys(options))
    assert(
      OPTIONS.includes(option),
      `db.schedule has no option ${show(option)}; ${alternatives(option, OPTIONS)}`,
    );
  const { key, afterMs, atMs, cron } = options;
  const { zone } = options as { zone?: string };
  assert(
    [afterMs, atMs, cron].filter((each) => each !== undefined).length <= 1,
    'give db.schedule only one of `afterMs`, `atMs` and `cron`',
  );
  if (cron !== undefined) {
    assert(key !== undefined, 'a `cron` needs a `key`, so that db.unschedule can end it');
    const firstMs = nextRunMs(cron, zone ?? 'UTC', nowMs);
    return { atMs: firstMs, dueMs: firstMs, cron, zone: zone ?? 'UTC' };
  }
  assert(zone === undefined, '`zone` applies only to a `cron`');
  const given = atMs === undefined ? (afterMs === undefined ? 0 : afterMs) : atMs;
  const plannedMs = Math.ceil(atMs ?? nowMs + given);
  assert(
    typeof given === 'number' && Math.abs(plannedMs) <= LATEST_MS,
    `\`${atMs === undefined ? 'afterMs' : 'atMs'}\` must be a number of milliseconds that ends before the year 10000, not ${show(given)}`,
  );
  return { atMs: plannedMs, dueMs: Math.max(plannedMs, nowMs), cron: '', zone: '' };
}
