/** What the clients have been promised, and how an answer or a site's rows differ from that. */

import { Ledger } from '../../soak/ledger.js';
import type { TillRow } from './shop-service.js';

/** The number of an update for each till. */
export type Marks = Readonly<Record<string, number>>;

export const marksOf = (rows: readonly TillRow[]): Marks =>
  Object.fromEntries(rows.map(({ till, last }) => [till, last]));

/** Lists the tills of which `rows` lack a wanted update. */
function lacks(rows: readonly TillRow[], wanted: Marks, guarantee: string): string[] {
  const shown = marksOf(rows);
  return Object.entries(wanted)
    .filter(([till, last]) => (shown[till] ?? 0) < last)
    .map(([till, last]) => `${guarantee}: ${till} is at update ${shown[till] ?? 0}, not ${last}`);
}

/** Checks one answer of `tills`. `wanted` has the updates that the answer must include, by guarantee. */
export function flawsOf(
  rows: readonly TillRow[],
  wanted: Readonly<Record<string, Marks>>,
): string[] {
  return [
    ...Object.entries(wanted).flatMap(([guarantee, marks]) => lacks(rows, marks, guarantee)),
    ...rows.flatMap(({ till, last, updates, open, sales, seen }) => [
      ...(updates === last ? [] : [`once and in order: ${till} counts ${updates} of ${last}`]),
      ...(sales === open ? [] : [`rows: ${till} has ${sales} sales, not ${open}`]),
      ...lacks(rows, JSON.parse(seen) as Marks, `writes of ${till} follow reads`),
    ]),
  ];
}

export class Books {
  readonly ledger = new Ledger([]);
  /** The latest update of each till that was acknowledged with two copies. A fresh read must include it. */
  readonly copied: Record<string, number> = {};
  /** How often each kind of request has succeeded. */
  readonly counts = new Map<string, number>();

  count(kind: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }
}
