/** Finds the rows that a device lacks, from its sketch or its ids (rule A41). */

import { ID_DIGITS } from '../../base/rows/row-set.js';
import { CELL_WORDS, differenceOf } from '../../base/rows/row-sketch.js';
import type { HeldIds, Holdings, ScopeRows } from '../../base/rows/rows-query.js';
import type { ReadRow } from './row-reader.js';
import { changesOf, type ScopeIndex, sentLengthOf } from './scope-index.js';

/** The characters of rows in one answer. At three bytes each, they still fit into a message. */
const PAGE_LENGTH = 256 * 1024;

type Found = Pick<ScopeRows, 'changes' | 'through'>;

/** The index must equal the state. */
export function lackingRows(index: ScopeIndex, { sketch, held }: Holdings): Found {
  if (held !== undefined) return byIds(index, held);
  if (sketch !== undefined) return bySketch(index, sketch);
  return index.latest === undefined ? {} : { changes: index.latest };
}

function bySketch(index: ScopeIndex, sketch: readonly number[]): Found {
  const { rows } = index;
  const differing = differenceOf(index.sketch(sketch.length / CELL_WORDS), sketch);
  if (differing === null) return {};
  const isOwn = (id: string): boolean => rows.keyOf(id) !== undefined;
  const { page } = pageOf(index, differing.filter(isOwn));
  const removed = differing.filter((id) => !isOwn(id));
  return { changes: changesOf(page, removed) };
}

function byIds(index: ScopeIndex, { after, through: end, ids }: HeldIds): Found {
  const { rows } = index;
  const held = new Set<string>();
  for (let at = 0; at < ids.length; at += ID_DIGITS) held.add(ids.slice(at, at + ID_DIGITS));
  function* lacking(): Generator<string> {
    for (const id of rows.idsAfter(after)) {
      if (id > end) return;
      if (!held.has(id)) yield id;
    }
  }
  const { page, stoppedAfter: through = end } = pageOf(index, lacking());
  const removed = [...held].filter((id) => id <= through && rows.keyOf(id) === undefined);
  return { changes: changesOf(page, removed), through };
}

/** Reads at least one row. `stoppedAfter` is the last id of a page that omits further rows. */
function pageOf(
  index: ScopeIndex,
  ids: Iterable<string>,
): { readonly page: ReadRow[]; readonly stoppedAfter?: string } {
  const page: ReadRow[] = [];
  let [length, last] = [0, ''];
  for (const id of ids) {
    const row = index.read(index.rows.keyOf(id) as string) as ReadRow;
    length += sentLengthOf(row);
    if (length > PAGE_LENGTH && page.length > 0) return { page, stoppedAfter: last };
    page.push(row);
    last = id;
  }
  return { page };
}
