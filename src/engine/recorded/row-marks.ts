/** Names rows alike on a device and at the cluster, also if a migration between their versions renames a table (rule N12). */

import { LIMITS } from '../../base/limits.js';
import { describeWritten, markOfRow, markOfValue } from '../../base/rows/written-rows.js';
import type {
  Arguments,
  Schemas,
  ScopeDefinition,
  ServiceInput,
  Update,
} from '../contract/contract.js';
import { NameHistory } from '../merged/name-history.js';
import type { RowKey } from '../merged/table.js';
import type { MergedWrite } from '../merged/write.js';

export const isPredicted = (update: Update): boolean =>
  update.ordering === 'forced' && update.predict === true;

export const declaresCreates = (update: Update): boolean => update.creates !== undefined;

export class RowMarks {
  readonly #history: NameHistory;
  readonly #heldTables: ReadonlySet<string>;

  constructor({ version, migrations, scopes = {} }: ServiceInput<Schemas, Schemas>) {
    this.#history = new NameHistory(version, migrations);
    this.#heldTables = new Set(
      Object.values<ScopeDefinition>(scopes).flatMap(({ tables }) => tables),
    );
  }

  of(table: string, key: RowKey): string {
    return markOfRow(this.#history.identityOf(table), key);
  }

  ofValue(table: string, column: string, value: unknown): string {
    const history = this.#history;
    return markOfValue(history.identityOf(table), history.identityOf(table, column), value);
  }

  /** Returns the fields that a forced update's result gains. Only a device needs them. */
  reportOf(
    update: Update,
    writes: readonly MergedWrite[],
    hasSql: boolean,
    args: Arguments,
  ): { written?: string } {
    if (this.#heldTables.size === 0 || !(isPredicted(update) || declaresCreates(update))) return {};
    const held = writes.filter(
      ({ table, method }) => this.#heldTables.has(table.name) && !method.startsWith('remove'),
    );
    const rows = held.map((write) => ({
      table: this.#history.identityOf(write.table.name),
      key: write.key,
      isCreated: 'values' in write,
      offeredKey: write.offeredKey,
    }));
    const hasOthers = hasSql || rows.length < writes.length;
    return { written: describeWritten(rows, hasOthers, this.#valueMarksOf(held, args)) };
  }

  /** The device knows the values that the arguments supply. */
  #valueMarksOf(writes: readonly MergedWrite[], args: Arguments): string[] {
    const marks: string[] = [];
    for (const write of writes) {
      if (!('values' in write)) continue;
      for (const [at, { name }] of write.table.columns.entries()) {
        const value = write.values[at];
        if (marks.length === LIMITS.reportedValues) return marks;
        if (value !== null && value !== args[name])
          marks.push(this.ofValue(write.table.name, name, value));
      }
    }
    return marks;
  }
}
