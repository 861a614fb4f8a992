/** Finds the values that an update has written to tables or columns which this build has dropped, or cannot convert (rules N4, N22). */

import { LIMITS } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import { shortened } from '../../base/text/phrases.js';
import type { UpdateBody } from '../../log/record.js';
import type { Database } from '../../platform/ports/database.js';
import type { LostValue } from '../merged/lost-values.js';
import type { Service } from '../service/define.js';
import { firstNameOf } from '../merged/name-history.js';
import { mergedWritesOf } from '../recorded/decision.js';
import { decodeWrites } from '../recorded/format.js';

/** Returns the names that were dropped only after this replica had first executed an update. */
export type DroppedAfter = (body: UpdateBody) => readonly string[];

/** Describes those values for an operator, or returns null if there are none. A removal loses no value. */
export function droppedWritesOf(
  db: Database,
  { recording }: Service,
  body: UpdateBody,
  droppedAfter?: DroppedAfter,
): string | null {
  const all = recording.layout.dropped;
  const text = all.length > 0 ? mergedWritesOf(body) : null;
  if (text === null) return null;
  const later = droppedAfter?.(body) ?? [];
  const dropped = all.filter((name) => !later.includes(name));
  // A put may be logged as an ensure and a patch (rule N24).
  let ensured = '';
  const lost = orElse(() => decodeWrites(text, body.args), []).flatMap((write) => {
    const unconverted: LostValue[] = [];
    const { method, table, key, values } = recording.converted(db, write, (lost) =>
      unconverted.push(lost),
    );
    if (method === 'remove' || method === 'removeAll') return [];
    const isWhole = dropped.includes(table);
    const cells = Object.entries(values).filter(
      ([name, value]) => isWhole || (value !== null && dropped.includes(`${table}.${name}`)),
    );
    cells.push(...unconverted.map(({ column, old }): (typeof cells)[number] => [column, old]));
    if (!isWhole && cells.length === 0) return [];
    const what = `${firstNameOf(table)} ${JSON.stringify(key)} ${JSON.stringify(Object.fromEntries(cells))}`;
    if (method === 'ensure') ensured = what;
    return method === 'patch' && what === ensured ? [] : `${method} ${what}`;
  });
  return lost.length === 0 ? null : shortened(lost.join('; '), LIMITS.argumentBytes / 2);
}
