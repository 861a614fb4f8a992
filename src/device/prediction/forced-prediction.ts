/** Predicts a forced update by running its `apply` on the rows of a group (rule N12). */

import { isRefusal } from '../../base/refusal.js';
import { type MergedTables, TableWriter } from '../../engine/merged/tables.js';
import { duplicateAfter } from '../../engine/merged/unique.js';
import type { MergedWrite } from '../../engine/merged/write.js';
import { missingIn, needsIn } from '../../engine/recorded/needed-rows.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { DeviceDatabase } from '../device-database.js';
import type { Group } from '../group.js';
import { ScopeGuard } from '../scope-guard.js';
import type { LocalUpdate } from './local-update.js';
import { isWriteIn, predicted, type Rerun, runWrite } from './prediction.js';

type Apply = (db: Database) => unknown;

export class ForcedPrediction {
  readonly #local: LocalUpdate;
  #hasRunToEnd = false;
  #hasFailed = false;

  constructor(local: LocalUpdate) {
    this.#local = local;
  }

  rerunOf(inputs: unknown, apply: Apply): Rerun {
    return { method: 'apply', key: [], inputs, runOn: (db, group) => this.#run(db, group, apply) };
  }

  /** Shows nothing if the primary would refuse the update on these rows, or if `apply` reads other rows. */
  #run(db: DeviceDatabase, group: Group, apply: Apply): string[] {
    const { operation, tables } = this.#local;
    const guard = new ScopeGuard(db, { service: 'the service', operation, group });
    const held: MergedWrite[] = [];
    let isRefused = false;
    const onWrite = (write: MergedWrite): void => {
      const plain = predicted(write);
      if (!isWriteIn(plain, group)) return;
      if (held.push(write) === 1) db.exec('SAVEPOINT predicted');
      isRefused ||= missingIn(db, [write], needsIn([write])) !== null;
      runWrite(db, group.schema.tables, plain);
    };
    let failure: unknown = null;
    try {
      if (isRefusal(apply(new GroupDatabase(guard, tables, onWrite)))) isRefused = true;
    } catch (error) {
      if (isRefusal(error)) isRefused = true;
      else failure = error;
    }
    failure = guard.violation === null ? failure : `it ${guard.violation}`;
    if (failure === null) this.#hasRunToEnd = true;
    else this.#warnSoon(failure);
    if (held.length === 0) return [];
    const scopeLength = (table: string): number =>
      Math.max(...group.prefixesOf(table).map(({ length }) => length));
    const isShown =
      failure === null && !isRefused && duplicateAfter(db, held, scopeLength) === null;
    db.exec(`${isShown ? '' : 'ROLLBACK TO predicted; '}RELEASE predicted`);
    return isShown ? held.map(({ table }) => table.name) : [];
  }

  /** Most groups lack the rows of an update, so the warning waits until the other groups have tried. */
  #warnSoon(failure: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    queueMicrotask(() => {
      if (this.#hasRunToEnd) return;
      const problem = `the update ${this.#local.operation} is queued but not shown, because its apply fails on the rows of each open query:`;
      // oxlint-disable-next-line no-console -- The update may still work, and a page has no other log.
      console.warn(`hearsay: ${problem}`, failure);
    });
  }
}

/** The `db` of a predicted forced `apply`. */
class GroupDatabase extends TableWriter implements Database {
  readonly #guard: ScopeGuard;

  constructor(guard: ScopeGuard, tables: MergedTables, onWrite: (write: MergedWrite) => void) {
    super(tables, onWrite);
    this.#guard = guard;
  }

  all<Row>(sql: string, params?: readonly SqlValue[]): Row[] {
    return this.#guard.all<Row>(sql, params);
  }

  get<Row>(sql: string, params?: readonly SqlValue[]): Row | undefined {
    return this.#guard.get<Row>(sql, params);
  }

  arrays(sql: string, params: readonly SqlValue[]): SqlValue[][] {
    return this.#guard.arrays(sql, params);
  }

  run(): never {
    return this.#guard.reject('writes with SQL to a table that no device holds');
  }
}
