/** Runs the update that has created a predicted row again, as if another device's update had come first (rule N12). */

import { valuesIn } from '../../base/json/same-values.js';
import type { KeyRisk, PredictedRow } from './predicted-rows.js';
import { creates, isWriteIn, REFUSED, type Run, type Write } from './prediction.js';
import { isAt, keyNamesOf, movedKeyOf, removalOf, type ShownRows, tried } from './trial-runs.js';

export function keyRiskOf(
  { write, rerun, siblings }: PredictedRow,
  user: string,
  shown: readonly ShownRows[],
): KeyRisk {
  if (rerun === undefined) return 'none';
  const { runOn, update } = rerun;
  const { table, key } = write;
  const holders = shown.filter(({ group }) => isWriteIn(write, group));
  const runAfter = (changes: readonly Write[]): Run | null =>
    holders.reduce<Run | null>(
      (found, rows) =>
        found ??
        tried(
          rows,
          runOn,
          changes.filter((each) => isWriteIn(each, rows.group)),
        ),
      null,
    );

  /** The other device has got this key, so a numbered row gets the next. */
  function isNumbered(): boolean {
    const again = runAfter([]);
    if (again !== null && again.writes.length > 0)
      return again.created.some((each) => each.table === table);
    const last = key.at(-1);
    // Another argument may equal a small number by chance.
    return typeof last === 'string'
      ? ![update.id, user, ...valuesIn(update.args)].includes(last)
      : update.args[keyNamesOf(holders[0] as ShownRows, table).at(-1) ?? ''] !== last;
  }

  if (isNumbered()) return 'other-key';
  // The other device has stored the same values under another key.
  const twins = siblings
    .filter((each) => each.key.at(-1) === key.at(-1))
    .map((each) => ({ ...each, key: movedKeyOf(each.key) }));
  const besideTwin = runAfter([...siblings.map(removalOf), ...twins]);
  if (besideTwin === REFUSED) return 'refusal';
  const isKept = besideTwin?.writes.some((each) => creates(each) && isAt(each, table, key)) ?? true;
  return isKept ? 'none' : 'other-key';
}
