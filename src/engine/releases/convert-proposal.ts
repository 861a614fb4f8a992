/** Words the `CONVERT` that a changed column lacks (rule N22). */

import type { SqlValue } from '../../platform/ports/database.js';
import type { Column } from '../merged/column.js';
import { whyNotFit } from '../merged/column-fit.js';
import { isOfType, JSON_TEXT } from '../merged/column-kinds.js';
import { wordOfType } from '../merged/convert-statement.js';
import { defaultAsSql } from '../merged/stored-layout.js';
import type { StoredColumn } from '../sql/statement-effects.js';

export const fromClauseOf = ({ type, fallback }: StoredColumn): string =>
  `FROM ${wordOfType(type)}${fallback === null ? '' : ` DEFAULT ${fallback}`}`;

/** The formats of `strftime` for each `precision`, by their text for the start of 1970. */
const DATETIME_FORMATS = new Map([
  ['1970-01-01T00:00:00.000Z', '%Y-%m-%dT%H:%M:%fZ'],
  ['1970-01-01T00:00:00Z', '%Y-%m-%dT%H:%M:%SZ'],
  ['1970-01-01T00:00:00.000000Z', '%Y-%m-%dT%H:%M:%f000Z'],
  ['1970-01-01T00:00Z', '%Y-%m-%dT%H:%MZ'],
]);

/** A smaller number may be a year, a Julian day or 20260203. A time in ms is too large for `strftime`. So neither is misread. */
const LEAST_SECONDS = 100_000_000;

const FALLBACKS = ['', 0, 1, -1, '-', '1970-01-01', '00:00:00', ...DATETIME_FORMATS.keys()];
const JSON_FALLBACKS = ['[]', '{}'];

/** Returns the statement in quotes, and what its reader must still decide. */
export function proposedConversion(table: string, stored: StoredColumn, column: Column): string {
  const { name, type, isNullable } = column;
  // The name may be a keyword.
  const cell = `[${name}]`;
  const format = column.isDatetime && !stored.type.endsWith('TEXT') ? formatOf(column) : undefined;
  const using =
    format === undefined
      ? listedValuesOf(cell, column)
      : `iif(${cell} >= ${LEAST_SECONDS}, strftime('${format}', ${cell}, 'unixepoch'), NULL)`;
  const fallback = isNullable ? null : fallbackOf(column);
  const statement = [
    `ALTER TABLE ${table} CONVERT ${name} ${fromClauseOf(stored)} TO ${wordOfType(type)}`,
    ...(using === undefined ? [] : [`USING ${using}`]),
    ...(fallback === null ? [] : [`ELSE ${fallback === undefined ? '…' : defaultAsSql(fallback)}`]),
  ].join(' ');
  return [
    `"${statement}"`,
    ...(format === undefined
      ? []
      : [`it reads seconds since 1970, so for ms give strftime ${cell} / 1000.0`]),
    ...(fallback === undefined ? ['after ELSE, write a value that the column accepts'] : []),
  ].join('; ');
}

const formatOf = (column: Column): string | undefined =>
  [...DATETIME_FORMATS].find(([sample]) => whyNotFit(column, sample) === null)?.[1];

/** Gives null for any other value, so that a late write gets the value after ELSE. */
const listedValuesOf = (cell: string, { type, choices }: Column): string | undefined =>
  choices === null || type === JSON_TEXT
    ? undefined
    : `iif(${cell} IN (${choices.map(defaultAsSql).join(', ')}), ${cell}, NULL)`;

function fallbackOf(column: Column): SqlValue | undefined {
  const { type, constantDefault, choices } = column;
  const candidates = type === JSON_TEXT ? JSON_FALLBACKS : FALLBACKS;
  return (
    constantDefault ??
    choices?.[0] ??
    candidates.find((value) => isOfType(type, value) && whyNotFit(column, value) === null)
  );
}
