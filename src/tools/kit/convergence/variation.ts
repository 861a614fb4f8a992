/** The ways in which two replicas differ although they execute the same updates in the same order. */

import type { StateDatabase } from '../../../platform/ports/database.js';
import type { Service } from '../../../engine/contract/define.js';

/** Each variation, as a counterexample names it. */
export const VARIATIONS = {
  pages: 'on the SQLite build for disk and PostgreSQL',
  reversed: 'when SQLite returns unordered rows in reverse',
  clock: 'at a later time',
  west: 'in the time zone UTC-12',
  east: 'in the time zone UTC+14',
} as const;

export type Variation = keyof typeof VARIATIONS;

/** Checks and promises are queries, which may read the clock. So they do not run under these variations. */
export const changesTime = (variations: readonly Variation[]): boolean =>
  variations.some((variation) => variation !== 'pages' && variation !== 'reversed');

/** What the variations need from the process. */
export interface Environment {
  /** Returns a scratch database for the service's edition, in either build of SQLite. */
  databaseFor(service: Service, isOnPages: boolean): StateDatabase;
  atLaterTime<Result>(work: () => Result): Result;
  inTimeZone<Result>(zone: 'west' | 'east', work: () => Result): Result;
  /**
   * Calls `step` until it returns false. If one call does not end, stops that call and returns false. The databases
   * are unusable then.
   */
  finishes(step: () => boolean): boolean;
}

/** An environment that varies nothing and stops nothing. */
export const plainEnvironment = (database: StateDatabase): Environment => ({
  databaseFor: () => database,
  atLaterTime: (work) => work(),
  inTimeZone: (_, work) => work(),
  finishes(step) {
    while (step());
    return true;
  },
});
