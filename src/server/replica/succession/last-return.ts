/** Stores how the previous identity ended, so that the office can show a loss (rule L3). */

import type { Journal } from '../../../platform/ports/journal.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import { pack, unpack } from '../../../wire/msgpack.js';

const KEY = 'last-return';

/** The journal stores these field names. */
export interface LastReturn {
  readonly atMs: number;
  /** At most this many records were unreadable. A record has the updates that arrived together. */
  readonly lost: number;
  /** The start of a history that did not reach the backup of a restored cluster, or null. */
  readonly historyFromMs: number | null;
}

export async function readLastReturn(journal: Journal): Promise<LastReturn | null> {
  const bytes = await journal.readMeta(KEY);
  return bytes === null ? null : (unpack(bytes) as LastReturn);
}

export const lastReturnEntry = (last: LastReturn): [key: string, value: Uint8Array] => [
  KEY,
  pack({ ...last }),
];

export const writeLastReturn = (journal: Journal, last: LastReturn): Promise<void> =>
  journal.writeMeta(...lastReturnEntry(last));

/** An alert needs no longer, and a branch should not need attention for ever. */
const REPORTED_MS = 30 * 24 * 3_600_000;

export const recentReturn = ({
  init: { lastReturn = null },
  scheduler,
}: {
  readonly init: { readonly lastReturn?: LastReturn | null };
  readonly scheduler: Pick<Scheduler, 'wallMs'>;
}): LastReturn | null =>
  lastReturn !== null && scheduler.wallMs() - lastReturn.atMs < REPORTED_MS ? lastReturn : null;
