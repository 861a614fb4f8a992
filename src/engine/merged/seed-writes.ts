/** Runs the writes of a `seed`, and notes those that lose data. */

import { counted } from '../../base/text/phrases.js';
import type { Database } from '../../platform/ports/database.js';
import type { MergedTable } from './table.js';
import type { MergedTables } from './tables.js';
import { describeDuplicates, isDuplicate, mayDuplicate, uniqueListOf } from './unique.js';
import type { MergedWrite } from './write.js';
import type { ObservingSchedule } from './write-schedule.js';

/** The writes that a warning names. It counts the others. */
const EXAMPLES = 5;

const LOSSES = {
  put: 'replaced an earlier row with the same key and other values',
  ensure: 'been left out, because an earlier row has the same key and other values',
  edit: 'been left out, because the row was missing',
} as const;

const REMEDIES = {
  put: 'give each row its own key; to keep the first row use db.ensure, and to keep the last db.remove before db.put',
  ensure: 'give each row its own key',
  edit: "put each row before you patch it or add to it, or pass { ifMissing: 'skip' }",
} as const;

type Loss = keyof typeof LOSSES;

interface Example {
  readonly key: MergedWrite['key'];
  readonly position: string | undefined;
}

interface Tally {
  count: number;
  readonly examples: Example[];
}

export class SeedWrites implements ObservingSchedule {
  readonly #db: Database;
  readonly #position: () => string | undefined;
  /** By table, and then by a kind of loss or a `unique` list. */
  readonly #tallies = new Map<MergedTable, Map<Loss | readonly string[], Tally>>();

  /** `position` names the row of a file that the seed is reading. */
  constructor(db: Database, position: () => string | undefined) {
    this.#db = db;
    this.#position = position;
  }

  /** Initial data have the empty stamp, so every update wins over them. */
  add(run: (stamp: string) => void, write: MergedWrite): void {
    const loss = this.#lossBy(write);
    if (loss !== null) this.#note(write, loss);
    run('');
    if (!mayDuplicate(write)) return;
    for (const columns of write.table.unique)
      if (isDuplicate(this.#db, write.table, columns, write.key)) this.#note(write, columns);
  }

  /** An `ensure` declares that the first row counts, so its losses do not stop the seed. */
  warnings(tables: MergedTables): string[] {
    return [...tables.values()].flatMap((table) => this.#describe(table, 'ensure'));
  }

  /** The duplicates are counted in the tables, because SQL writes too, and a later write may have removed one. */
  *faults(tables: MergedTables): Generator<string> {
    for (const table of tables.values()) {
      const tallies = this.#tallies.get(table);
      yield* this.#describe(table, 'put');
      yield* this.#describe(table, 'edit');
      for (const columns of table.unique) {
        const duplicates = describeDuplicates(this.#db, uniqueListOf(table, columns));
        if (duplicates === null) continue;
        const examples = (tallies?.get(columns)?.examples ?? []).filter(({ key }) =>
          isDuplicate(this.#db, table, columns, key),
        );
        const rows = examples.length === 0 ? '' : `: ${listOf(table, examples)}`;
        yield `after seed, ${duplicates}${rows}; correct the data`;
      }
    }
  }

  #describe(table: MergedTable, loss: Loss): string[] {
    const { count = 0, examples = [] } = this.#tallies.get(table)?.get(loss) ?? {};
    if (count === 0) return [];
    const writes = `${counted(count, 'write')} to ${table.name} ${count === 1 ? 'has' : 'have'}`;
    const rest = count > examples.length ? ', and more' : '';
    return [
      `in seed, ${writes} ${LOSSES[loss]}: ${listOf(table, examples)}${rest}; ${REMEDIES[loss]}`,
    ];
  }

  #lossBy(write: MergedWrite): Loss | null {
    if (write.method === 'remove' || write.method === 'removeAll') return null;
    const { table, key, method } = write;
    const exists = table.has(this.#db, key);
    if (!('values' in write)) return exists || write.ifMissing === 'skip' ? null : 'edit';
    if (!exists || table.hasValues(this.#db, key, write.values)) return null;
    return method === 'put' ? 'put' : 'ensure';
  }

  #note({ table, key }: MergedWrite, topic: Loss | readonly string[]): void {
    const tallies = this.#tallies.get(table) ?? new Map<Loss | readonly string[], Tally>();
    const tally = tallies.get(topic) ?? { count: 0, examples: [] };
    this.#tallies.set(table, tallies.set(topic, tally));
    if (tally.count++ < EXAMPLES) tally.examples.push({ key, position: this.#position() });
  }
}

const listOf = (table: MergedTable, examples: readonly Example[]): string =>
  examples
    .map(({ key, position }) => {
      const fields = JSON.stringify(table.fieldsOf(key));
      return position === undefined ? fields : `${fields} (${position})`;
    })
    .join(', ');
