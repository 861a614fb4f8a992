/** Decides whether two updates without `edits` write different rows, so that either may take effect first (rule A29). */

import type { Pending } from '../log/state.js';

const KEY_ARGUMENTS = ['id', 'key'];

/**
 * Two calls of one operation must name different rows by `id` or `key`. They must also agree in no other argument, which
 * could name a row that both write.
 */
export function editOtherRows(one: Pending, other: Pending): boolean {
  const [{ operation, args }, { update }] = [one.update, other];
  const isShared = (name: string): boolean =>
    JSON.stringify(args[name]) === JSON.stringify(update.args[name]);
  return (
    operation === update.operation &&
    KEY_ARGUMENTS.some((name) => name in args && name in update.args) &&
    !Object.keys(args).some(isShared)
  );
}
