/** Keeps one row for each of the service's `schedules`. */

import { assert, InvariantError } from '../../base/assert.js';
import { thrownText } from '../../base/errors.js';
import { JOBS_TABLE } from '../../base/jobs.js';
import { OPERATION_NAME } from '../../base/operation-description.js';
import { show } from '../../base/text/phrases.js';
import type { Database } from '../../platform/ports/database.js';
import type { ApplyContext, Schemas, ServiceInput } from '../contract/contract.js';
import { nextRunMs } from './cron.js';
import { checkedJson } from './schedule.js';
import type { JobRow, JobsDatabase } from './table.js';
import type { Targets } from './targets.js';

type Planned = Pick<JobRow, 'name' | 'args' | 'cron' | 'zone'> & { readonly prefix: string };

const PLANNED_ROWS = `SELECT * FROM ${JOBS_TABLE} WHERE key = '' AND id > 'schedule/' AND id < 'schedule0' ORDER BY id`;

const fits = (row: JobRow, { prefix, name, args, cron, zone }: Planned): boolean =>
  row.id.startsWith(prefix) &&
  row.name === name &&
  row.args === args &&
  row.cron === cron &&
  row.zone === zone;

export class Plan {
  readonly #planned: readonly Planned[];

  /** Throws InvariantError for a malformed schedule. */
  constructor({ schedules = {} }: ServiceInput<Schemas, Schemas>, targets: Targets) {
    this.#planned = Object.entries(schedules).map(([label, schedule]) => {
      assert(
        OPERATION_NAME.test(label),
        `a schedule's name is a lower-case letter, then up to 31 letters or digits; not ${show(label)}`,
      );
      try {
        const { run: name, args = {}, cron, zone = 'UTC' } = schedule;
        nextRunMs(cron, zone, 0);
        const json = checkedJson(targets, name, args);
        return { prefix: `schedule/${label}/`, name, args: json, cron, zone };
      } catch (error) {
        throw new InvariantError(`the schedule ${label} is wrong: ${thrownText(error)}`);
      }
    });
  }

  isKept(db: Database): boolean {
    const { stale, missing } = this.#differences(db);
    return stale.length + missing.length === 0;
  }

  keep(db: JobsDatabase, context: ApplyContext): void {
    const { stale, missing } = this.#differences(db);
    for (const { key, id } of stale) db.remove(JOBS_TABLE, { key, id });
    for (const { prefix, ...planned } of missing) {
      const atMs = nextRunMs(planned.cron, planned.zone, context.writeTimeMs);
      // The update's id keeps the idempotency keys of two clusters apart.
      const id = prefix + context.id;
      db.put(JOBS_TABLE, { key: '', id, state: 'waiting', atMs, dueMs: atMs, ...planned });
    }
  }

  /** An import may have brought a second row for a schedule. That row is stale too. */
  #differences(db: Database): { stale: JobRow[]; missing: Planned[] } {
    const rows = db.all<JobRow>(PLANNED_ROWS);
    const kept = this.#planned.map((planned) => rows.find((row) => fits(row, planned)));
    return {
      stale: rows.filter((row) => !kept.includes(row)),
      missing: this.#planned.filter((_, at) => kept[at] === undefined),
    };
  }
}
