/** Describes the build of this process (rule A35). */

import type { Service } from '../../engine/service/define.js';
import type { ServiceBuild } from '../../engine/environment/index.js';

/** Peers compare the offsets at these times, so the times must never change. */
const WINTER_AND_SUMMER = ['2026-01-15T00:00Z', '2026-07-15T00:00Z'];

function offsetAt(time: string): string {
  const hours = -new Date(time).getTimezoneOffset() / 60;
  return `UTC${hours < 0 ? '' : '+'}${hours}`;
}

/** `Intl.DateTimeFormat` knows the zone's name, but would cost each start 20 ms and 10 MB. */
export const buildOf = ({ codeDigest }: Service): ServiceBuild => ({
  code: codeDigest ?? null,
  timeZone: [...new Set(WINTER_AND_SUMMER.map(offsetAt))].join('/'),
  locale: new Intl.PluralRules().resolvedOptions().locale,
});
