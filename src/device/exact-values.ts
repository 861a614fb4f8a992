/**
 * A page's column would change a value of another version that has another type, or that equals the column's default. Such a
 * value is also kept aside, so that an image returns each row as the cluster has sent it (rule A44).
 */

import type { RowValue, SentRow } from '../base/rows/rows-query.js';
import { kindOfType } from '../engine/for-devices.js';

type Values = SentRow[3];
type Definition = readonly [type: string, omitted: RowValue];

/** Precedes the name of a column that the page has too. */
const EXACT = '=';

function isChangedBy([type, omitted]: Definition, value: RowValue): boolean {
  if (value === omitted) return true;
  if (value === null) return false;
  return typeof value === 'string'
    ? !type.includes('TEXT') && !kindOfType(type).isWide
    : type.includes('TEXT');
}

/** Returns the values that these columns lack or would change, or null if there are none. */
export function valuesAside(
  columns: ReadonlyMap<string, Definition>,
  values: Values,
): Values | null {
  let aside: Record<string, RowValue> | null = null;
  for (const name in values) {
    const value = values[name] as RowValue;
    const column = columns.get(name);
    if (column === undefined) (aside ??= {})[name] = value;
    else if (isChangedBy(column, value)) (aside ??= {})[EXACT + name] ??= value;
  }
  return aside;
}

export function withValuesAside(stored: Values, aside: Values | undefined): Values {
  if (aside === undefined) return stored;
  const values = { ...stored };
  // An earlier release may have put a changed value beside the exact one.
  for (const [name, value] of Object.entries(aside))
    if (name.startsWith(EXACT)) values[name.slice(EXACT.length)] = value;
    else if (!(EXACT + name in aside)) values[name] = value;
  return values;
}
