/** The `stamp` that a predicted `apply` sees. */

import type { QueuedUpdate } from '../../offline/api.js';
import { numberIn, sessionIn } from '../../offline/log/state.js';
import { type Stamp, stampText } from '../../timestamp/stamp.js';
import { type Arguments, copyArguments } from '../../wire/arguments.js';
import { bodyDigest } from '../../wire/digest.js';
import { isMarked, withMark } from '../../wire/random-mark.js';

/** A stamp that is this much later differs in every unit, from the millisecond to the year. */
export const MUCH_LATER_MS = 400 * 86_400_000 + 3_661_001;

/** Stands in until the update is sent. The number keeps the calls of one millisecond apart. */
export const provisionalStampOf = ({ id, timeMs }: QueuedUpdate): string =>
  stampText({ physicalMs: timeMs, logical: numberIn(id) }, sessionIn(id), '');

/** The digest covers the parsed arguments, which the cluster logs. */
export function stampTextOf(
  update: QueuedUpdate,
  parsed: Arguments,
  user: string,
  sent: Stamp,
): string {
  const logged = copyArguments(isMarked(update.args) ? withMark(parsed) : parsed);
  const session = sessionIn(update.id);
  return stampText(sent, session, bodyDigest(update.operation, logged, user, sent, session));
}
