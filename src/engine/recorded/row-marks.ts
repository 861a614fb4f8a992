/** Names rows alike on a device and at the cluster, also if a migration between their versions renames a table (rule N12). */

import { describeWritten, markOfRow } from '../../base/rows/written-rows.js';
import type { Schemas, ScopeDefinition, ServiceInput, Update } from '../contract/contract.js';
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

  /** Returns the fields that a forced update's result gains. Only a device needs them. */
  reportOf(update: Update, writes: readonly MergedWrite[], hasSql: boolean): { written?: string } {
    if (this.#heldTables.size === 0 || !(isPredicted(update) || declaresCreates(update))) return {};
    const rows = writes
      .filter(
        ({ table, method }) => this.#heldTables.has(table.name) && !method.startsWith('remove'),
      )
      .map((write) => ({
        table: this.#history.identityOf(write.table.name),
        key: write.key,
        isCreated: 'values' in write,
        offeredKey: write.offeredKey,
      }));
    return { written: describeWritten(rows, hasSql || rows.length < writes.length) };
  }
}
