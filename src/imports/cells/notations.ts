/** Lists what a number or a date in a CSV file can mean. Each meaning names the notation that it assumes. */

import { inPlainSigns, type NumberUse, numbersIn } from './numbers.js';

export type Notation = '.' | ',' | 'day-first' | 'month-first';

export interface Meaning<Value = unknown> {
  readonly value: Value;
  /** The decimal sign, or the order of day and month. Absent if every notation gives this value. */
  readonly notation?: Notation;
}

/** Most cells have one of these forms, which need no further analysis. */
const WHOLE = /^-?\d+$/;
const WITH_POINT = /^-?\d+\.\d+$/;
const THOUSANDS = /^-?[1-9]\d{0,2}\.\d{3}$/;

/** Accountants write -4.25 also as (4.25) or 4.25-. */
const NEGATIVE = /^(?:[-−]\s*(.*)|\((.*)\)|(.*)-)$/;

export function numberMeanings(text: string, use?: NumberUse): Meaning<number>[] {
  if (WHOLE.test(text)) return [{ value: Number(text) + 0 }];
  if (WITH_POINT.test(text)) {
    const decimal = { value: Number(text) + 0, notation: '.' } as const;
    return THOUSANDS.test(text)
      ? [decimal, { value: Number(text.replace('.', '')), notation: ',' }]
      : [decimal];
  }
  const plain = inPlainSigns(text);
  const negated = NEGATIVE.exec(plain)?.slice(1).join('');
  const [digits, sign] = negated === undefined ? [plain.replace(/^\+\s*/, ''), 1] : [negated, -1];
  const marks = digits.match(/[.,]/g) ?? [];
  const last = marks.at(-1) as '.' | ',' | undefined;
  return numbersIn(digits, use).map((magnitude, at) => {
    // Adding 0 turns -0 into 0.
    const value = sign * magnitude + 0;
    if (last === undefined) return { value };
    // Of two meanings, the second has groups of thousands. A decimal sign never repeats.
    const isGrouping = at > 0 || marks.at(-2) === last;
    return { value, notation: isGrouping === (last === '.') ? ',' : '.' };
  });
}

const MONTHS =
  'january february march april may june july august september october november december'.split(
    ' ',
  );

const YEAR_FIRST = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)$/;
const YEAR_LAST = /^(\d\d?)[-/.] ?(\d\d?)[-/.] ?(\d{4})$/;
const NAMED_MONTHS = [
  /^(?<day>\d\d?)(?:st|nd|rd|th)?[-. ]+(?<month>[a-z]{3,})[-., ]+(?<year>\d{4})$/,
  /^(?<month>[a-z]{3,})[. ]+(?<day>\d\d?)(?:st|nd|rd|th)?[, ]+(?<year>\d{4})$/,
];
const TIME =
  /(?:T|,? )(\d\d?):(\d\d)(?::(\d\d)([.,]\d+)?)?\s?([AP]M)?\s?(Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?$/i;

/** Spreadsheets and pandas append this time to a date. */
const MIDNIGHT = /[T ]0?0:00(?::00(?:\.0+)?)?Z?$/;

const twoDigits = (number: string | number): string => String(number).padStart(2, '0');

/** Returns nothing if the calendar has no such day. */
function dayOf(
  year: string,
  month: string | number,
  day: string,
  notation?: Notation,
): Meaning<string>[] {
  const value = `${year}-${twoDigits(month)}-${twoDigits(day)}`;
  return new Date(value).getUTCDate() === Number(day)
    ? [{ value, ...(notation && { notation }) }]
    : [];
}

/** The values have the form `2024-12-31`. A year of two digits has no meaning, because its century is unknown. */
export function dateMeanings(written: string): Meaning<string>[] {
  const text = written.replace(MIDNIGHT, '').toLowerCase();
  const iso = YEAR_FIRST.exec(text);
  if (iso !== null) return dayOf(iso[1] ?? '', iso[2] ?? '', iso[3] ?? '');
  for (const form of NAMED_MONTHS) {
    const { year = '', month, day = '' } = form.exec(text)?.groups ?? {};
    if (month !== undefined)
      return dayOf(year, MONTHS.findIndex((name) => name.startsWith(month)) + 1, day);
  }
  const [, first = '', second = '', year] = YEAR_LAST.exec(text) ?? [];
  if (year === undefined) return [];
  if (Number(first) === Number(second)) return dayOf(year, first, second);
  return [...dayOf(year, second, first, 'day-first'), ...dayOf(year, first, second, 'month-first')];
}

export interface Moment {
  /** The time in its own zone, as in `2024-12-31T18:30:00`. */
  readonly local: string;
  /** The digits after the seconds. */
  readonly fraction: string;
  /** `Z`, an offset such as `+01:00`, or empty if the text names no zone. */
  readonly zone: string;
}

export function momentMeanings(text: string): Meaning<Moment>[] {
  const match = TIME.exec(text.toUpperCase());
  if (match === null) return [];
  const [, hours, minutes, seconds = '00', fraction = '', half, writtenZone = ''] = match;
  if (half !== undefined && Number(hours) > 12) return [];
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half === 'PM' ? 12 : 0);
  const zone = /[1-9]/.test(writtenZone)
    ? `${writtenZone.slice(0, 3)}:${writtenZone.slice(3).replace(':', '') || '00'}`
    : writtenZone && 'Z';
  return dateMeanings(text.slice(0, match.index).trim()).flatMap((date) => {
    const time = `${date.value}T${twoDigits(hour)}:${minutes}:${seconds}`;
    if (Number.isNaN(Date.parse(time + (zone || 'Z')))) return [];
    // The hour 24 belongs to the next day.
    return {
      ...date,
      value: { local: secondsInUtc(`${time}Z`), fraction: fraction.slice(1), zone },
    };
  });
}

const secondsInUtc = (time: string): string => new Date(time).toISOString().slice(0, 19);

/**
 * Returns the ISO texts of a moment: first in its own zone, then in UTC. `precision` is that of `z.iso.datetime`, and only
 * adds or removes zeros.
 */
export function spellingsOf({ local, fraction, zone }: Moment, precision: number | null): string[] {
  const digits = precision === null ? fraction : withoutFinalZeros(fraction).padEnd(precision, '0');
  const spell = (time: string, ending: string): string => {
    if (digits !== '') return `${time}.${digits}${ending}`;
    return (precision === -1 ? time.replace(/:00$/, '') : time) + ending;
  };
  const own = spell(local, zone);
  return zone === '' || zone === 'Z' ? [own] : [own, spell(secondsInUtc(local + zone), 'Z')];
}

const withoutFinalZeros = (digits: string): string => /^\d*[1-9]/.exec(digits)?.[0] ?? '';
