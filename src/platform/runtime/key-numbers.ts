/**
 * Puts a mark of the issuing cluster into the number of an update's key (rule A28). An import brings no ids, so a tenant's next
 * cluster cannot tell whether such an update has run. Every front end reads the number, whether it knows of marks or not.
 */

import { markOfCluster, marksIn, restoredAtMs } from '../../base/ids.js';
import type { UpdateKey } from './session-text.js';

/** A number has this bit, 18 bits of the mark, and 12 bits that count. So it stays a small integer of V8. */
const MARKED = 2 ** 30;
const KEYS_OF_SESSION = 2 ** 12;

/** A cluster's mark has 24 bits. */
const baseOf = (mark: string): number =>
  MARKED + (Number.parseInt(mark, 16) >> 6) * KEYS_OF_SESSION;

/** The numbers of a cluster's keys follow this number. */
export const keyBaseOf = (clusterId: string): number => baseOf(markOfCluster(clusterId));

export const isLastKeyNumber = (n: number): boolean =>
  n > MARKED && (n + 1) % KEYS_OF_SESSION === 0;

/** Whether the key may have run at a cluster whose ids this cluster does not know. */
export function isOfOtherCluster({ n, stamp }: UpdateKey, clusterId: string): boolean {
  if (n < MARKED) return false;
  const base = n - (n % KEYS_OF_SESSION);
  if (base === keyBaseOf(clusterId) || marksIn(clusterId).map(baseOf).includes(base)) return false;
  // A backup has the ids. A later key comes from a cluster that has kept running beside its restored copy.
  return stamp.physicalMs > (restoredAtMs(clusterId) ?? 0);
}
