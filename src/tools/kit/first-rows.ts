/** Lets a test begin with plain rows, in place of the service's `seed`. */

import { HearsayError } from '../../base/errors.js';
import type { MergedDatabase } from '../../engine/contract/index.js';
import type { Service } from '../../engine/service/define.js';
import { quoted } from '../../engine/sql/index.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';

type Row = Readonly<Record<string, unknown>>;

/** By the name of each table. A row of a declared table is what `db.put` takes, and may have counters too. */
export type FirstRows = Readonly<Record<string, readonly Row[]>>;

interface Beginning {
  readonly rows?: FirstRows | undefined;
  readonly source?: Source | undefined;
}

const NO_FILES: Source = { label: 'the test', rows: () => [] };

/** Returns the service and the source that give the test's first state. Throws HearsayError INVALID. */
export function beginningOf(
  service: Service,
  { rows, source }: Beginning,
): { readonly service: Service; readonly source: Source | undefined } {
  if (rows === undefined) return { service, source };
  if (source !== undefined)
    throw new HearsayError('INVALID', 'a test begins with `rows` or with `source`: remove one');
  const fill = (db: Database): void => {
    for (const [table, list] of Object.entries(rows))
      for (const row of list) insert(service, db, table, row);
  };
  const seed: Service['seed'] = (db, from, progress) => service.seed(db, from, progress, fill);
  return { service: { ...service, seed }, source: NO_FILES };
}

function insert({ recording }: Service, db: Database, name: string, row: Row): void {
  const table = recording.tables.get(name);
  if (table === undefined) {
    const [columns, values] = [Object.keys(row).map(quoted), Object.values(row) as SqlValue[]];
    const marks = values.map(() => '?');
    return void db.run(
      `INSERT INTO ${quoted(name)} (${columns.join()}) VALUES (${marks.join()})`,
      values,
    );
  }
  const [fields, counts] = table.withoutCounts(row);
  const writer = db as unknown as Record<
    keyof MergedDatabase<never>,
    (...given: unknown[]) => void
  >;
  writer.put(name, fields);
  const key = Object.fromEntries(table.key.map((column) => [column.name, row[column.name]]));
  if (Object.keys(counts).length > 0) writer.add(name, key, counts);
}
