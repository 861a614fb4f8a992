/** Reads the usual spellings of a time. Browsers load this file, so it cannot use `Temporal`. */

const CLOCK = String.raw`(?<hour>\d\d)(?::(?<minute>[0-5]\d)(?::(?<second>[0-5]\d|60)(?:[.,](?<fraction>\d+))?)?)?`;
const OFFSET = String.raw`(?<offsetHours>[+-](?:[01]\d|2[0-3]))(?::?(?<offsetMinutes>[0-5]\d))?`;
/** RFC 9557 puts a zone's name and a calendar in brackets. The offset before them decides. */
const ZONE = String.raw` ?(?:(?<utc>Z|UTC)|${OFFSET})(?:\[[^\]]+\]){0,2}`;
const TIME = new RegExp(
  String.raw`^(?<year>\d{4})(?:-(?<month>\d\d)(?:-(?<day>\d\d)(?:[T ]${CLOCK}(?:${ZONE})?)?)?)?$`,
  'i',
);

/**
 * Returns a time as `YYYY-MM-DDTHH:MM:SS[.F…][Z|±HH:MM]`, or null if the text is no time. Fraction and offset stay, and a
 * text without a zone gets none. A year, month, day or hour stands for its start, and `24:00` for the start of the next day.
 */
export function datetimeFrom(text: string): string | null {
  const parts = TIME.exec(text)?.groups;
  if (parts === undefined) return null;
  const { year, month = '01', day = '01', hour = '00', minute = '00', second = '00' } = parts;
  const { fraction, utc, offsetHours, offsetMinutes = '00' } = parts;
  const isEndOfDay = /^240+$/.test(`${hour}${minute}${second}${fraction ?? ''}`);
  if (Number(hour) > 23 && !isEndOfDay) return null;
  if (day === '00' || Number(day) > daysOf(Number(year), Number(month))) return null;
  const date = (isEndOfDay ? dayAfter : dateText)(Number(year), Number(month), Number(day));
  if (date === null) return null;
  const clock = `${isEndOfDay ? '00' : hour}:${minute}:${second}`;
  const offset = offsetHours === undefined ? '' : `${offsetHours}:${offsetMinutes}`;
  return `${date}T${clock}${fraction === undefined ? '' : `.${fraction}`}${utc === undefined ? offset : 'Z'}`;
}

/** Returns null beyond the year 9999. */
function dayAfter(year: number, month: number, day: number): string | null {
  if (day < daysOf(year, month)) return dateText(year, month, day + 1);
  if (month < 12) return dateText(year, month + 1, 1);
  return year < 9999 ? dateText(year + 1, 1, 1) : null;
}

const dateText = (...parts: [year: number, month: number, day: number]): string =>
  parts.map((part, at) => String(part).padStart(at === 0 ? 4 : 2, '0')).join('-');

const MONTH_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/** Returns 0 for a month that does not exist. */
export const daysOf = (year: number, month: number): number =>
  month === 2 && year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
    ? 29
    : (MONTH_DAYS[month - 1] ?? 0);
