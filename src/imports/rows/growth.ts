/** Estimates how much an import adds to the state, by writing a sample of its rows into an empty state. */

import {
  type Fields,
  type MergedWrite,
  mergeWrite,
  numbered,
  writePlainly,
} from '../../engine/merged/index.js';
import { creationOf } from '../../engine/recorded/index.js';
import type { Service } from '../../engine/service/define.js';
import { openSqlDatabase } from '../../engine/sqlite/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { StagedRow, StagedTable } from './stage.js';

/** Of each table. Fewer rows would fill too few pages for an estimate. */
const SAMPLE_ROWS = 2000;
const SAMPLE_LENGTH = 4_000_000;

/** As long as the write time of an update, with its session and its digest. */
const STAMP = 'x'.repeat(72);

interface Terms {
  /** The identities of the tables that need no notes of their writes. */
  readonly plain: readonly string[];
  /** No new row needs notes (rule N21). */
  readonly isBackdated: boolean;
  readonly overwrites: boolean;
}

export async function growthBy(
  tables: readonly StagedTable[],
  service: Service,
  { plain, isBackdated, overwrites }: Terms,
): Promise<number> {
  const db = await openSqlDatabase();
  try {
    service.createTables(db);
    db.begin();
    let growth = 0;
    for (const staged of tables) {
      const { rows, length } = staged.sentSize();
      const step = Math.ceil(Math.max(rows / SAMPLE_ROWS, length / SAMPLE_LENGTH, 1));
      const isPlain = plain.includes(staged.table.description.identity);
      const before = db.usedBytes();
      let [sampled, count, changed] = [0, 0, 0];
      for (const row of Iterator.concat(staged.writtenRows(), staged.confirmedRows())) {
        if (count++ % step !== 0) continue;
        sampled += row.length;
        // The sample lacks the rows that change, whose new values may be longer.
        if (row.kind === 'changes') changed += row.length;
        for (const write of writesOf(row, overwrites && !staged.table.isForced)) {
          if (isPlain || (isBackdated && row.kind !== 'changes')) writePlainly(db, write);
          else mergeWrite(db, write, numbered(STAMP, count));
        }
      }
      if (sampled > 0) growth += ((db.usedBytes() - before + changed) * length) / sampled;
    }
    return growth;
  } finally {
    db.close();
  }
}

function writesOf({ table, kind, json }: StagedRow, overwrites: boolean): MergedWrite[] {
  const fields = JSON.parse(json) as Fields;
  if (kind !== 'changes')
    return creationOf(table, fields, { isStored: kind === 'stored', overwrites });
  const key = table.key.map(({ name }) => fields[name] as SqlValue);
  const changes = table.columns.flatMap(({ name }) =>
    name in fields ? [[name, fields[name] as SqlValue] as const] : [],
  );
  const amounts = table.counters.flatMap((name) => (name in fields ? [[name, 1] as const] : []));
  return [
    { method: 'patch', table, key, changes },
    { method: 'add', table, key, changes: amounts },
  ];
}
