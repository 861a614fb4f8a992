/** Computes the times of a `cron`. */

import { Cron } from 'croner';
import { assert, InvariantError } from '../../base/assert.js';
import { thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';

const FORM = "five fields from the minute to the day of the week, such as '0 3 * * MON'";

/** Returns the first time after `afterMs`. Throws InvariantError for a wrong pattern or zone, or if no time follows. */
export function nextRunMs(cron: string, zone: string, afterMs: number): number {
  // The library would take a text with a colon for a single date.
  assert(
    typeof cron === 'string' &&
      !cron.includes(':') &&
      /^(?:@\w+|\S+(?:\s+\S+){4})$/.test(cron.trim()),
    `\`cron\` needs ${FORM}, not ${show(cron)}; it runs at most once a minute`,
  );
  assert(
    typeof zone === 'string' && isZone(zone),
    `\`zone\` must name a time zone, such as 'Europe/Berlin', not ${show(zone)}`,
  );
  let next: Date | null;
  try {
    next = new Cron(cron.trim(), { timezone: zone }).nextRun(new Date(afterMs));
  } catch (error) {
    const cause = thrownText(error).replace(/^.*CronPattern: /, '');
    throw new InvariantError(`the cron ${show(cron)} is wrong: ${cause}; write ${FORM}`);
  }
  assert(next !== null, `the cron ${show(cron)} names a day that never comes`);
  return next.getTime();
}

const isZone = (zone: string): boolean =>
  orElse(() => Boolean(new Intl.DateTimeFormat('en', { timeZone: zone })), false);
