/** Replaces a new row's provisional key with the key that the cluster has given that row (rule A47). */

import { isContainer, isSame } from '../../../base/json/same-values.js';
import { isDistinctive } from './distinctive.js';
import { creates } from '../../prediction/prediction.js';
import { asSent } from '../../../offline/log/done.js';
import type { Done, NewKey } from '../../../offline/log/state.js';
import type { PageService } from '../../edition.js';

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

type Move = readonly [provisional: unknown, final: unknown];

/** Returns the values of a provisional key that its done creator has changed. An edit of a short key will be listed instead. */
export function movesOf(
  service: PageService,
  user: string,
  { key, calledAs }: NewKey,
  creator: Done,
): Move[] {
  const { update, ...body } = asSent(creator);
  const called = service.predict(calledAs ? { ...update, id: calledAs } : update, user).writes;
  const final = service.predict(update, user, body).writes;
  const at = called.findIndex((write) => creates(write) && isSame(write.key, key));
  const finalKey = final.length === called.length ? final[at]?.key : undefined;
  return (finalKey ?? []).flatMap((value, part) =>
    value !== key[part] && isDistinctive(key[part]) ? [[key[part], value] as const] : [],
  );
}
