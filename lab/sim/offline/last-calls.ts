/** Checks that of two updates of one device, the later call wins (rule A29). */

import type { Ledger, MarkUpdate } from './ledger.js';

/** Without `edits`, the promise ends this long after the later update was sent. */
const PROMISED_MS = 20 * 3_600_000;

const editSame = (one: MarkUpdate, other: MarkUpdate): boolean =>
  one.edits !== undefined && one.edits === other.edits && one.device === other.device;

/** The user has retried a refusal, which is a new call. The retry of a loss is none. */
const isCalledAgain = ({ failures }: MarkUpdate): boolean =>
  failures.some(({ isLost }) => isLost !== true);

/** Returns the updates that may hold this update back, directly or through others. */
export function predecessorsOf({ updates }: Ledger, update: MarkUpdate): MarkUpdate[] {
  const found = new Set([update]);
  for (const next of found)
    for (const other of updates.values())
      if (other === next.dependsOn || (editSame(other, next) && other.position < next.position))
        found.add(other);
  return [...found].slice(1);
}

export const mayBeSuperseded = ({ updates }: Ledger, update: MarkUpdate): boolean =>
  update.wasPassed ||
  [...updates.values()].some(
    (other) =>
      editSame(update, other) &&
      other.claimsAtMs.length > 0 &&
      (other.position > update.position || (other.key !== update.key && isCalledAgain(other))),
  );

/** `executed` has the done updates in the order in which one replica has executed them. */
export function checkLastCalls(
  ledger: Ledger,
  executed: readonly MarkUpdate[],
  clockSkewMs: number,
): void {
  const calls = executed.filter((update) => update.device !== null && !isCalledAgain(update));
  for (const [at, earlier] of calls.entries()) {
    for (const [laterAt, later] of calls.entries()) {
      if (later.device !== earlier.device || later.position <= earlier.position) continue;
      const isOvertaken = laterAt < at;
      const areForced = earlier.isForced && later.isForced;
      const wins = areForced ? !isOvertaken : (later.writeTime ?? '') > (earlier.writeTime ?? '');
      if (wins && isOvertaken) ledger.count('overtaken, and lost to the later call');
      if (!wins && (editSame(earlier, later) || isPromised(ledger, earlier, later, clockSkewMs)))
        ledger.suspect(`${earlier.key} wins over the later call ${later.key}`);
    }
  }
}

function isPromised(
  ledger: Ledger,
  earlier: MarkUpdate,
  later: MarkUpdate,
  clockSkewMs: number,
): boolean {
  if (earlier.isForced && later.isForced)
    return (
      !earlier.metStall &&
      !earlier.wasPassed &&
      earlier.failures.length === 0 &&
      predecessorsOf(ledger, earlier).length === 0
    );
  const isBeyond =
    (earlier.claimsAtMs.at(-1) ?? 0) + clockSkewMs - (later.sent?.stamp.physicalMs ?? 0) >
    PROMISED_MS;
  return !isBeyond && !predecessorsOf(ledger, earlier).some(({ isForced }) => isForced);
}
