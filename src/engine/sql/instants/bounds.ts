/** Decides with which values a datetime may be compared. */

import { datetimeFrom } from '../../../base/text/datetime.js';
import { show } from '../../../base/text/phrases.js';
import type { SqlValue } from '../../../platform/ports/database.js';

/** A parameter that a statement compares with a datetime. */
export interface Bound {
  /** Counts from 1. */
  readonly parameter: number;
  /** The texts that the datetime's schema allows beside times. */
  readonly otherTexts: readonly string[];
}

/** Returns the text by which a value compares, or null if the value is no time. `''` and 0 precede all times. */
export function boundFrom(value: unknown): string | null {
  if (value === '' || value === 0) return '';
  return typeof value === 'string' ? datetimeFrom(value) : null;
}

export const isBound = (value: unknown, otherTexts: readonly unknown[]): boolean =>
  value === null || boundFrom(value) !== null || otherTexts.includes(value);

/** `subject` names the value. */
export const noTime = (subject: string, isNumber: boolean): string =>
  `a datetime is compared with ${subject}, which is no time: ` +
  (isNumber
    ? "pass new Date(ms).toISOString(), or compare unixepoch(column, 'subsec') * 1000"
    : "write a time such as '2026-02-03' or '2026-02-03T10:00:00+01:00', or compare texts with COLLATE BINARY");

/** Judges parameters before the statement runs, so that its failure depends on no row and no index. */
export function whyNotBounds(
  bounds: readonly Bound[],
  params: readonly SqlValue[],
): string | undefined {
  const wrong = bounds.find(
    ({ parameter, otherTexts }) => !isBound(params[parameter - 1] ?? null, otherTexts),
  );
  if (wrong === undefined) return undefined;
  const value = params[wrong.parameter - 1];
  return noTime(`${show(value)} in parameter ${wrong.parameter}`, typeof value === 'number');
}
