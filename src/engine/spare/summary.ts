/** Describes the spare values of a state, for `status` and for exports (rule N14). */

import type { Database } from '../../platform/ports/database.js';
import type { SpareReport } from '../../wire/status.js';
import { firstNameOf } from '../merged/name-history.js';
import { isCellName, SPARE_ROWS, spareNamesIn, WHOLE_TABLE } from './storage.js';

/** A status request must stay cheap and small. */
const [COUNTED_ROWS, LISTED_NAMES] = [100_000, 20];

/** Returns null if the state has no spare value. */
export function spareReportOf(db: Database): SpareReport | null {
  const names = [...spareNamesIn(db)].flatMap(([table, all]) =>
    all.includes(WHOLE_TABLE)
      ? table
      : all.filter(isCellName).map((name) => `${table}.${name.slice(1)}`),
  );
  if (names.length === 0) return null;
  const rows = Number(
    db.get(`SELECT count(*) AS n FROM (SELECT 1 FROM ${SPARE_ROWS} LIMIT ${COUNTED_ROWS})`)?.['n'],
  );
  return rows === 0
    ? null
    : {
        names: names.slice(0, LISTED_NAMES).map(firstNameOf),
        rows,
        hasMore: rows === COUNTED_ROWS,
      };
}
