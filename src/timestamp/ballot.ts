/**
 * Ballots name the views of the forced log (rule B1; *Viewstamped Replication Revisited*, Liskov and Cowling 2012,
 * section 4). A ballot includes its primary, so two members never create the same ballot. Replicas with different
 * configurations therefore cannot disagree on the primary of a view.
 */

import type { MemberId } from '../base/ids.js';

export interface Ballot {
  readonly n: number;
  /** The primary of this view; null in the ballot that comes before all views. */
  readonly owner: MemberId | null;
}

/** No view has this ballot. */
export const ZERO_BALLOT: Ballot = { n: 0, owner: null };

/** Compares ballots by number, then by the owner's id. */
export function compareBallots(one: Ballot, other: Ballot): number {
  if (one.n !== other.n) return one.n - other.n;
  const [a, b] = [one.owner ?? '', other.owner ?? ''];
  return a < b ? -1 : a > b ? 1 : 0;
}

export const isSameBallot = (one: Ballot, other: Ballot): boolean =>
  one.n === other.n && one.owner === other.owner;

export const isLater = (one: Ballot, other: Ballot): boolean => compareBallots(one, other) > 0;

export const laterBallot = (one: Ballot, other: Ballot): Ballot =>
  isLater(other, one) ? other : one;
