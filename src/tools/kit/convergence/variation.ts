/** The ways in which two replicas differ although they execute the same updates in the same order. */

import type { StateDatabase } from '../../../platform/ports/database.js';
import type { Service } from '../../../engine/service/define.js';

/** Each variation, as a counterexample names it. */
export const VARIATIONS = {
  reversed: 'when SQLite returns unordered rows in reverse',
  clock: 'at a later time',
  west: 'in the time zone UTC-12',
  east: 'in the time zone UTC+14',
  machine: 'on a machine with other values in process, process.env and navigator',
  'tr-TR': 'in the locale tr-TR',
  'ar-EG': 'in the locale ar-EG',
  'da-DK': 'in the locale da-DK',
} as const;

/** Turkish has other capitals, Arabic other digits, and Danish another alphabetical order. */
export const LOCALES = ['tr-TR', 'ar-EG', 'da-DK'] as const;

export type Variation = keyof typeof VARIATIONS;

/** Checks and promises are queries, which may read the clock and the locale. So they do not run under these variations. */
export const changesGlobals = (variations: readonly Variation[]): boolean =>
  variations.some((variation) => variation !== 'reversed');

/** What the variations need from the process. */
export interface Environment {
  /** Returns a scratch database for the service. */
  databaseFor(service: Service): StateDatabase;
  /** Runs `work` with the globals that the variations change. */
  under<Result>(variations: readonly Variation[], work: () => Result): Result;
  /**
   * Calls `step` until it returns false. If one call does not end, stops that call and returns false. The databases
   * are unusable then.
   */
  finishes(step: () => boolean): boolean;
}

/** An environment that varies nothing and stops nothing. */
export const plainEnvironment = (database: StateDatabase): Environment => ({
  databaseFor: () => database,
  under: (_, work) => work(),
  finishes(step) {
    while (step());
    return true;
  },
});
