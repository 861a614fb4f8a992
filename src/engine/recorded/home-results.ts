/** Keeps the results of branches' decisions among the recent writes, so that snapshots have them until the horizon (rule Q5). */

import { numberOf, type UpdateBody } from '../../log/record.js';
import type { ForcedResult } from '../../log/results-table.js';
import type { Database } from '../../platform/ports/database.js';
import { stampText } from '../../timestamp/stamp.js';
import type { HomeDecision } from '../../log/home-decision.js';
import { RECENT_WRITES, RecentWrites } from '../merged/recent-writes.js';

/** The entries have these table names, which no service can use. */
const [RESULTS, DECIDERS] = ['hearsay_results', 'hearsay_deciders'];

const INSERT = `INSERT OR IGNORE INTO ${RECENT_WRITES} VALUES ('${RESULTS}', ?, 'add', '', ?, ?)`;

export interface KeptDecision {
  readonly result: ForcedResult;
  /** The digest of the call as it was sent. A record from a history lacks it. */
  readonly sent: string | null;
}

export function keepDecision(db: Database, body: UpdateBody, { home, result }: HomeDecision): void {
  const stamp = stampText(body.stamp, body.session, body.digest);
  const kept: KeptDecision = { result, sent: body.sent ?? null };
  db.run(INSERT, [JSON.stringify([numberOf(body)]), stamp, JSON.stringify(kept)]);
  new RecentWrites(db, DECIDERS, [home]).advanceOnlyPut(stamp);
}

/** Returns the earliest decision under an update's id. */
export function keptDecisionOf(db: Database, body: UpdateBody): KeptDecision | null {
  const [entry] = new RecentWrites(db, RESULTS, [numberOf(body)]).after('', 'add', '');
  return entry === undefined ? null : (JSON.parse(entry.value as string) as KeptDecision);
}

/** Whether a branch has decided an update of this home since the horizon. */
export const hasBranchDecided = (db: Database, home: string): boolean =>
  !new RecentWrites(db, DECIDERS, [home]).isEmpty;
