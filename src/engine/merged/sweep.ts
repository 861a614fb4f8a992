/**
 * Deletes expired entries of recent writes, a part of the table at a time. An index by stamp would cost every write
 * more than its row does. An expired entry that stays changes nothing, because every new write is later.
 */

import type { Database } from '../../platform/ports/database.js';
import { HELD, RECENT_WRITES } from './recent-writes.js';

const SLICE_ENTRIES = 1000;
/** A sweep reads this many slices, and goes on while it has deleted a sixteenth of what it has read. */
const SLICES_MIN = 16;
const READS_A_DELETION = 16;
/** Bounds the pause. */
const SLICES_MAX = 256;

/** Names the entries of one kind and column of a row, which the table keeps in stamp order. */
type Group = readonly [table: string, row: string, kind: string, column: string];

/** Sorts after every stamp and table name. */
const GREATEST = '\uffff';
const START: Group = ['', '', '', ''];
const END: Group = [GREATEST, '', '', ''];

const GROUP = 'table_name, row_key, kind, column_name';
const KEY = `(${GROUP}, stamp_key)`;
const AFTER_GROUP = `FROM ${RECENT_WRITES} WHERE ${KEY} > (?, ?, ?, ?, '${GREATEST}')`;
const LAST_GROUP = `SELECT ${GROUP} ${AFTER_GROUP} ORDER BY ${GROUP} LIMIT 1 OFFSET ${SLICE_ENTRIES}`;
/** Reads only the expired entries of the last group, so a busy counter takes one slice whatever its size. */
const DELETE_SLICE = `DELETE ${AFTER_GROUP} AND ${KEY} < (?, ?, ?, ?, ?9) AND stamp < ?9 AND kind <> '${HELD}'`;

/** The last group that a sweep has finished. After a restart, sweeps begin at the start again. */
const swept = new WeakMap<Database, Group>();

export function forgetWrites(db: Database, before: string): void {
  let deleted = 0;
  for (let slices = 0; slices < SLICES_MAX; slices++) {
    if ((slices - SLICES_MIN) * SLICE_ENTRIES >= deleted * READS_A_DELETION) return;
    const from = swept.get(db) ?? START;
    const found = db.get(LAST_GROUP, from);
    const to = found === undefined ? END : (Object.values(found) as unknown as Group);
    deleted += db.run(DELETE_SLICE, [...from, ...to, before]);
    swept.set(db, to === END ? START : to);
    if (to === END) return;
  }
}
