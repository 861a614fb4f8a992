/** Words the warning about a clock that a replica can neither believe nor check (rule A31), for its log and for `status`. */

import { span } from './phrases.js';

const DAY_MS = 86_400_000;

/** `aheadMs` is the clock's lead over the time that the replica uses. */
export function doubtedClockNote(name: string, aheadMs: number): string {
  if (aheadMs < 0)
    return `${name} dates updates ${span(-aheadMs)} after its clock, which no member confirms; they may still be dated too early: connect a member, or set the clock right`;
  const doubt = `${name} distrusts its clock, which is ${span(aheadMs)} ahead of its last known time`;
  // A day to spare covers the age of the data, and the time until the restart.
  const flag = ` with --max-downtime ${Math.ceil(aheadMs / DAY_MS) + 1}d`;
  return `${doubt}; connect a member, set the clock right, or if it is right, restart ${name}${flag}`;
}
