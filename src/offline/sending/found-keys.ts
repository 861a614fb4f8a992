/** Lets an edit follow its predicted row to the key that an upsert has found at the cluster (rule N12). */

import { isContainer, isSame, valuesIn } from '../../base/json/same-values.js';
import { keyFoundFor } from '../../base/rows/written-rows.js';
import type { Arguments } from '../../wire/arguments.js';
import { basesOf, type NewKey, type Pending, type StoreState } from '../log/state.js';

function replaced(value: unknown, replacements: ReadonlyMap<unknown, unknown>): unknown {
  if (!isContainer(value)) return replacements.get(value) ?? value;
  if (Array.isArray(value)) return value.map((item) => replaced(item, replacements));
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, replaced(item, replacements)]),
  );
}

export const keyFoundIn = (
  written: string,
  { mark, parentMarks = [] }: NewKey,
): readonly unknown[] | undefined =>
  (mark === undefined ? parentMarks : [mark])
    .map((each) => keyFoundFor(written, each))
    .find(Boolean);

/** Returns the same object if no upsert has found another row. */
export function withFoundKeys({ done }: StoreState, pending: Pending, args: Arguments): Arguments {
  const replacements = new Map<unknown, unknown>();
  for (const basis of basesOf(pending)) {
    const { key, creator, isNamed } = basis;
    const written = isNamed && done.findLast(({ update }) => update.id === creator)?.written;
    const found = written && keyFoundIn(written, basis);
    if (found) replacements.set(key.at(-1), found.at(-1));
  }
  return replacements.size === 0 ? args : (replaced(args, replacements) as Arguments);
}

/** Whether the arguments of a body lead to the row with the key `real`, in place of the shown row. */
export function reachesRow(
  sent: Arguments,
  { key, isNamed }: NewKey,
  real: readonly unknown[],
): boolean {
  if (isNamed !== true) return isSame(key, real);
  const values = valuesIn(sent);
  const shown = String(key.at(-1));
  if (!isSame(key.slice(0, -1), real.slice(0, -1)) || !values.includes(real.at(-1))) return false;
  // `apply` may take the shown key out of a longer text. After a further digit, that text has another id.
  const mentionsShown = (value: unknown): boolean =>
    typeof value === 'string' &&
    value !== real.at(-1) &&
    value
      .split(shown)
      .slice(1)
      .some((rest) => !/^\d/.test(rest));
  return shown === real.at(-1) || !values.some(mentionsShown);
}
