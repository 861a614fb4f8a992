/**
 * Lets the clock and chance follow the update also in code that has kept them since its import, as lodash keeps
 * `Math.random` (rule A24). Outside an update, each replacement calls the real function.
 */

import { GLOBALS } from './globals.js';
import { globalAt, type Method, replaceClass, replaceGlobal } from './replace-global.js';
import { keptRandom, keptTimeMs } from './update-time.js';

interface Zoned {
  readonly timeZoneId: string;
  toInstant(): unknown;
  toPlainDate(): unknown;
  toPlainDateTime(): unknown;
  toPlainTime(): unknown;
}

interface Temporal {
  readonly Now: { zonedDateTimeISO(zone?: unknown): Zoned };
  readonly Instant: {
    fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(zone: unknown): Zoned };
  };
}

const temporal = globalAt('Temporal') as Temporal | undefined;
const realZonedNow = temporal?.Now.zonedDateTimeISO.bind(temporal.Now);

const temporalNow =
  (convert: (now: Zoned) => unknown) =>
  (real: Method): Method =>
  (zone) => {
    const timeMs = keptTimeMs();
    if (timeMs === undefined || temporal === undefined) return real(zone);
    const now = realZonedNow?.(zone);
    const instant = temporal.Instant.fromEpochMilliseconds(timeMs);
    return convert(instant.toZonedDateTimeISO(now?.timeZoneId));
  };

/** A formatter that gets no date reads the real clock. */
const formatNow = (real: Method): Method =>
  function (date = keptTimeMs()) {
    return real.call(this, date);
  };

type Path = (typeof GLOBALS.update)[number];

const FOLLOWERS: Readonly<Record<Exclude<Path, 'Date'>, (real: Method) => Method>> = {
  'Date.now': (real) => () => keptTimeMs() ?? real(),
  'Math.random': (real) => () => keptRandom() ?? real(),
  'Intl.DateTimeFormat.prototype.format': formatNow,
  'Intl.DateTimeFormat.prototype.formatToParts': formatNow,
  'Temporal.Now.instant': temporalNow((now) => now.toInstant()),
  'Temporal.Now.plainDateISO': temporalNow((now) => now.toPlainDate()),
  'Temporal.Now.plainDateTimeISO': temporalNow((now) => now.toPlainDateTime()),
  'Temporal.Now.plainTimeISO': temporalNow((now) => now.toPlainTime()),
  'Temporal.Now.zonedDateTimeISO': temporalNow((now) => now),
};

/** Affects the whole process. Call it once, before the service's packages are imported. */
export function installFollowers(): void {
  for (const path of GLOBALS.update) if (path !== 'Date') replaceGlobal(path, FOLLOWERS[path]);
}

let hasDateFollower = false;

/**
 * Replaces the constructor `Date` too. Only the command does this: in another program, a package that has kept the
 * real constructor may compare it with `value.constructor`.
 */
export function installDateFollower(): void {
  if (hasDateFollower) return;
  hasDateFollower = true;
  replaceClass<DateConstructor>('Date', {
    apply: (real) => new real(real.now()).toString(),
    construct: (real, given, kind) =>
      Reflect.construct(real, given.length === 0 ? [real.now()] : given, kind) as Date,
  });
}
