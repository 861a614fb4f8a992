/** Replaces a new row's provisional key with the key that the cluster has given that row (rule A47). */

import { isContainer } from '../../base/json/same-values.js';
import { isDistinctive } from './distinctive.js';

/** `moves` has the final value of each provisional key value. */
export function withMoves(value: unknown, moves: ReadonlyMap<unknown, unknown>): unknown {
  if (Array.isArray(value)) return value.map((item) => withMoves(item, moves));
  if (isContainer(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, withMoves(item, moves)]),
    );
  if (moves.has(value) || typeof value !== 'string') return moves.get(value) ?? value;
  let text = value;
  for (const [from, to] of moves)
    if (isDistinctive(from)) text = text.replaceAll(String(from), () => String(to));
  return text;
}
