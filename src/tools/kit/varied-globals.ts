/** Changes the globals that differ between machines, as the table of globals lists them. */

import { env } from 'node:process';
import {
  GLOBALS,
  type Method,
  realProcess,
  renewFormatters,
  replaceGlobal,
  type Undo,
  undoAll,
  withDefaultLocale,
} from '../../engine/environment/index.js';
import { useZone } from './time-zone.js';
import { LOCALES, type Variation } from './convergence/variation.js';

/** 400 days, 7 hours, 11 minutes and 13.017 seconds, so that every field of a date changes. */
const LATER_MS = ((400 * 24 + 7) * 60 + 11) * 60_000 + 13_017;

/** The names of these zones have the opposite sign. */
const ZONES = { west: 'Etc/GMT+12', east: 'Etc/GMT-14' } as const;

const FIXED_ZONE =
  'cannot change the time zone, so it misses local dates: run the test in a process, not in a worker thread';
const EARLY_FORMATTER =
  "cannot vary the locale of a formatter of Intl: import 'hearsay/testing' before the service";

export function withVariedGlobals<Result>(
  variations: readonly Variation[],
  work: () => Result,
): Result {
  const undos = variations.flatMap(vary);
  const locale = LOCALES.find((each) => variations.includes(each));
  const unknown = new Set<object>();
  if (undos.length > 0) undos.push(renewFormatters(locale, (formatter) => unknown.add(formatter)));
  try {
    return work();
  } finally {
    undoAll(undos)();
    if ([...unknown].some(hasDefaultLocale)) warnOnce(EARLY_FORMATTER);
  }
}

const hasDefaultLocale = (formatter: object): boolean =>
  (formatter as Partial<Intl.Collator>).resolvedOptions?.().locale ===
  new Intl.Collator().resolvedOptions().locale;

const warned = new Set<string>();

function warnOnce(warning: string): void {
  if (!warned.has(warning)) realProcess.emitWarning(`checkConvergence ${warning}`);
  warned.add(warning);
}

function vary(variation: Variation): Undo[] {
  switch (variation) {
    case 'reversed':
      return [];
    case 'clock':
      return GLOBALS.clock.map((path) => replaceGlobal(path, altered));
    case 'machine':
      return [
        ...GLOBALS.machine.map((path) => replaceGlobal(path, alteredWhole)),
        ...GLOBALS.collector.map((path) => replaceGlobal(path, () => () => undefined)),
      ];
    case 'west':
    case 'east':
      return [useZone(ZONES[variation], () => warnOnce(FIXED_ZONE))];
    case 'ar-EG':
    case 'da-DK':
    case 'tr-TR':
      return GLOBALS.locale.map((path) => useLocale(path, variation));
  }
}

function useLocale(path: string, locale: string): Undo {
  const at = path.endsWith('localeCompare') ? 1 : 0;
  return replaceGlobal(
    path,
    (real: Method): Method =>
      function (...args) {
        args[at] = withDefaultLocale(args[at], locale);
        return real.apply(this, args);
      },
  );
}

/** Returns another value of the same type. Streams and other instances of classes stay as they are. */
function altered(value: unknown, owner?: object): unknown {
  if (typeof value === 'number') return value * 2 + LATER_MS;
  if (typeof value === 'bigint') return value * 2n + BigInt(LATER_MS);
  if (typeof value === 'string') return `${value}1`;
  if (typeof value === 'boolean') return !value;
  if (Array.isArray(value)) return value.map((item) => altered(item));
  if (typeof value === 'function') return alteredFunction(value as Method, owner);
  const isPlain = Object.getPrototypeOf(value ?? 0) === Object.prototype;
  return isPlain || value === env ? alteredWhole(value) : value;
}

const alteredFunction = (real: Method, owner: object | undefined): Method =>
  new Proxy(real, {
    apply: (_, self, args) => altered(Reflect.apply(real, owner ?? self, args)),
    get(_, name) {
      // Such as `process.hrtime.bigint`.
      const member: unknown = Reflect.get(real, name);
      return Object.hasOwn(real, name) && typeof member === 'function' ? altered(member) : member;
    },
  });

/** Like `altered`, also for the instance of a class. In `process.env`, every variable is set. */
function alteredWhole(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return altered(value);
  const get = (_: object, name: string | symbol): unknown => {
    const member: unknown = Reflect.get(value, name);
    return altered(value === env && typeof name === 'string' ? (member ?? '') : member, value);
  };
  // A proxy may not differ from the constant members of its target, so the target is an empty object.
  return new Proxy(
    {},
    {
      get,
      set: (_, name, member) => Reflect.set(value, name, member),
      has: (_, name) => name in value,
      ownKeys: () => Object.keys(value),
      getOwnPropertyDescriptor: (_, name) =>
        Object.hasOwn(value, name) ? { enumerable: true, configurable: true } : undefined,
    },
  );
}
