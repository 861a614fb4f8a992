/** Reads a point in time as people type it. A time without a zone is in this machine's zone. */

import { HearsayError } from '../../base/errors.js';
import { wrongValue } from '../../platform/flags/values.js';

const DATE = /(?:(\d{4})-(\d\d)-(\d\d)(?:T| +))?/;
const CLOCK = /(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])m)?/;
const ZONE = /(?: *(Z|UTC|GMT|[+-]\d\d(?::?[0-5]\d)?))?/;
const TIME = new RegExp(`^${DATE.source}${CLOCK.source}${ZONE.source}$`, 'i');
const FORMS =
  'a time such as 14:04, "2026-03-01 14:04:30", 2026-03-01T13:04:30Z or "14:04 +01:00", or the timeMs of an update';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

export const isoTime = (ms: number): string => new Date(ms).toISOString();

/** `Temporal` would take a zone such as `TZ=UTC+3` for UTC. */
const localOffsetMs = (ms: number): number => -new Date(ms).getTimezoneOffset() * MINUTE_MS;

function offsetText(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${isoTime(Math.abs(offsetMs)).slice(11, 16)}`;
}

/** Formats a time in UTC, and also in this machine's zone if that differs. */
export function describeTime(ms: number): string {
  const offsetMs = localOffsetMs(ms);
  if (offsetMs === 0) return isoTime(ms);
  const local = isoTime(ms + offsetMs).slice(0, 19);
  return `${isoTime(ms)} (${local.replace('T', ' ')} ${offsetText(offsetMs)})`;
}

/** Returns ms since 1970. Without a date, the time is its latest occurrence. Throws HearsayError INVALID. */
export function readPointInTime(typed: string, label: string, nowMs: number): number {
  const text = typed.trim();
  if (/^\d{13}$/.test(text)) return Number(text);
  const [, year, month, day, hour, minute, second = '00', fraction = '', half, zone] =
    TIME.exec(text) ?? [];
  const hours = hoursOf(Number(hour), half);
  const clock = `${String(hours).padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const offsetMs = zone === undefined ? null : offsetOf(zone);
  /** Reads the typed time on a date as if it were UTC. */
  const onDate = (date: string): number => {
    const iso = `${date}T${clock}Z`;
    const ms = Date.parse(iso);
    if (Number.isNaN(ms) || isoTime(ms) !== iso || Math.abs(offsetMs ?? 0) >= DAY_MS)
      throw wrongValue(label, FORMS, typed);
    return ms;
  };
  const instantsOf = (shownMs: number): number[] =>
    offsetMs === null ? localInstants(shownMs) : [shownMs - offsetMs];
  const today = isoTime(nowMs + (offsetMs ?? localOffsetMs(nowMs))).slice(0, 10);
  let shownMs = onDate(year === undefined ? today : `${year}-${month}-${day}`);
  if (year === undefined && (instantsOf(shownMs)[0] ?? 0) > nowMs) shownMs -= DAY_MS;
  const [instant, repeat] = instantsOf(shownMs);
  if (instant !== undefined && repeat === undefined) return instant;
  const fault = instant === undefined ? 'skips' : 'repeats';
  const zones = offsetsAround(shownMs).map(offsetText).join(' or ');
  const message = `${label} ${text} is unclear, because daylight saving time ${fault} that time: add ${zones}`;
  throw new HearsayError('INVALID', message);
}

function hoursOf(hour: number, half: string | undefined): number {
  if (half === undefined) return hour;
  if (hour < 1 || hour > 12) return Number.NaN;
  return (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
}

function offsetOf(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
}

const offsetsAround = (ms: number): number[] => [
  ...new Set([localOffsetMs(ms - DAY_MS), localOffsetMs(ms + DAY_MS)]),
];

/** Returns the instants at which this machine's clock shows a time: none or two when the zone's offset changes. */
const localInstants = (shownMs: number): number[] =>
  offsetsAround(shownMs)
    .filter((offsetMs) => localOffsetMs(shownMs - offsetMs) === offsetMs)
    .map((offsetMs) => shownMs - offsetMs);
