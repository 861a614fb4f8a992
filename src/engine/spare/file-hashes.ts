/** Finds the files that spare values may name. No declaration says which values are files, so each value of that form keeps its file (rule N14). */

import type { Database } from '../../platform/ports/database.js';
import type { RowKey } from '../merged/row-store.js';
import { PAGE_ROWS, SPARE_ROWS, spareNamesIn, SpareRows } from './storage.js';

/** A reference is JSON inside the JSON of a row's values. */
const HASH = /"\{\\"hash\\":\\"([\da-f]{64})\\"/g;
const REFERENCE_START = '"{\\"hash\\":';

export const hasSpareNames = (db: Database): boolean => spareNamesIn(db).size > 0;

/** Yields the hashes in pages. The state may change between two pages. */
export function* spareFileHashes(db: Database): Generator<string[]> {
  const sql = `SELECT table_id AS id, row_key AS key, cells FROM ${SPARE_ROWS} WHERE (table_id, row_key) > (?, ?)
    ORDER BY table_id, row_key LIMIT ${PAGE_ROWS}`;
  for (let after = hasSpareNames(db) ? ['', ''] : undefined; after !== undefined;) {
    const rows = db.all<{ id: string; key: string; cells: string }>(sql, after);
    yield rows.flatMap(({ cells }) => [...cells.matchAll(HASH)].map(([, hash]) => hash as string));
    const last = rows[PAGE_ROWS - 1];
    after = last && [last.id, last.key];
  }
}

/** Whether a spare value under a prefix may name some file. The answer reveals nothing of a particular file. */
export const hasSpareFileUnder = (db: Database, prefix: RowKey): boolean =>
  [...spareNamesIn(db).keys()].some((table) =>
    new SpareRows(db, table).hasTextUnder(prefix, REFERENCE_START),
  );

export const isHashSpare = (db: Database, hash: string): boolean =>
  hasSpareNames(db) &&
  db.get(`SELECT 1 FROM ${SPARE_ROWS} WHERE instr(cells, ?) LIMIT 1`, [hash]) !== undefined;
