/** Compares the texts of a datetime column by the instant that they name. The stored text keeps its spelling and zone. */

import type { z } from 'zod';
import type { SqlValue } from '../../platform/ports/database.js';
import { definitionOf, schemasIn } from '../contract/schema-parts.js';
import { isoTimeOf, msOfIsoTime } from '../environment/update-time.js';
import type { Column } from './column.js';

const MINUTE_MS = 60_000;
const MINUTE_LENGTH = 'YYYY-MM-DDTHH:MM'.length;

/** In minutes: each quarter of an hour from -12:00 to +14:00, which covers all time zones in use. */
const OFFSETS = Array.from({ length: 105 }, (_, n) => (n - 48) * 15);

const DATETIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d)(:\d\d)?(?:(\.\d*[1-9])0*|\.0+)?(Z|[+-]\d\d:\d\d)?$/;

/** In what the spellings of one instant can differ. */
export type Variation = 'digits' | 'offset';

const variations = new WeakMap<Column, Variation | null>();

/** Returns null if the column declares no datetime, or allows only one spelling. */
export function variationOf(column: Column): Variation | null {
  let variation = variations.get(column);
  if (variation === undefined) {
    const formats = column.isText ? datetimeFormatsIn(column.schema) : [];
    const hasOneSpelling =
      formats.length <= 1 && formats.every(({ precision }) => typeof precision === 'number');
    variation = formats.some(({ offset }) => offset) ? 'offset' : hasOneSpelling ? null : 'digits';
    variations.set(column, variation);
  }
  return variation;
}

/** `z.iso.datetime()` is its own check, and `z.string().datetime()` has one. */
const datetimeFormatsIn = (root: z.ZodType): z.core.$ZodISODateTimeDef[] =>
  [...schemasIn(root).keys()]
    .map(definitionOf)
    // oxlint-disable-next-line no-underscore-dangle -- zod documents this field for libraries
    .flatMap((own) => [own, ...(own.checks ?? []).map((check) => check._zod.def)])
    .filter(
      (rule): rule is z.core.$ZodISODateTimeDef => 'format' in rule && rule.format === 'datetime',
    );

interface Time {
  /** The start of the minute. A time without a zone counts as UTC here. */
  readonly minuteMs: number;
  /** Such as `:20.52`, without final zeros in the fraction. Empty at the start of a minute. */
  readonly seconds: string;
  readonly hasZone: boolean;
}

function timeOf(value: SqlValue | undefined): Time | null {
  const match = typeof value === 'string' ? DATETIME.exec(value) : null;
  if (match === null) return null;
  const [, minute, whole = ':00', fraction = '', zone] = match;
  const minuteMs = msOfIsoTime(`${minute}${zone ?? 'Z'}`);
  if (Number.isNaN(minuteMs)) return null;
  const seconds = whole === ':00' && fraction === '' ? '' : whole + fraction;
  return { minuteMs, seconds, hasZone: zone !== undefined };
}

/** A time without a zone equals no time with a zone. Any other value equals only itself, and null equals nothing. */
export function isSameInstant(one: SqlValue | undefined, other: SqlValue | undefined): boolean {
  const [first, second] = [timeOf(one), timeOf(other)];
  if (first === null || second === null) return one !== null && one === other;
  return (
    first.minuteMs === second.minuteMs &&
    first.seconds === second.seconds &&
    first.hasZone === second.hasZone
  );
}

/** Returns how the spellings of a value's instant can begin, so that an index finds them. No prefix begins with another. */
export function prefixesOf(text: string, variation: Variation): string[] {
  const time = timeOf(text);
  if (time === null) return [text];
  const offsets = variation === 'offset' && time.hasZone ? OFFSETS : [0];
  const spellings = offsets.map((offset) => isoTimeOf(time.minuteMs + offset * MINUTE_MS));
  const minutes = new Set([text, ...spellings].map((each) => each.slice(0, MINUTE_LENGTH)));
  return Array.from(minutes, (minute) => minute + time.seconds);
}
