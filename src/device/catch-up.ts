/** Chooses the requests by which a device finds the rows that it lacks (rule A41). It does no I/O. */

import { LIMITS } from '../base/limits.js';
import { LAST_ID, type RowSet } from '../base/row-set.js';
import type { HeldIds, Holdings, RowsAnswer } from '../base/rows-query.js';

/** The sizes of sketches, in the order of their use. A changed row is two differences, and each needs 1.4 cells. */
const SKETCH_CELLS = [24, 384, LIMITS.sketchCells];
const CELLS_A_DIFFERENCE = 1.4;

/** These fit into the arguments of one request. */
const IDS_A_REQUEST = 4000;

/** A replica needs far fewer requests to read the largest scope, unless it keeps dropping its index. */
const PREPARING_MAX = 200;
/** More passes would not end either, because the scope changes faster than the device can fetch it. */
const PASSES_MAX = 3;

export class CatchUp {
  /** The last id that the running pass over all ids has covered. Null between passes. */
  #after: string | null = null;
  #passes = 0;
  #preparing = 0;
  #count = 0;
  #cells = 0;
  #failedCells = 0;
  #last: Holdings = {};

  /** Whether the next request does not depend on the changes of the latest answer. */
  get isInPass(): boolean {
    return this.#after !== null;
  }

  onAnswer(answer: RowsAnswer): void {
    this.#preparing = answer.kind === 'preparing' ? this.#preparing + 1 : 0;
    if (answer.kind !== 'rows') return;
    const { count, changes, through } = answer;
    const isEmpty = changes === undefined || (changes.put === '[]' && changes.removed.length === 0);
    this.#count = count;
    if (through !== undefined) this.#after = through === LAST_ID ? null : through;
    else if (this.#last.sketch !== undefined && isEmpty) this.#failedCells = this.#cells;
  }

  /** Returns null if the device should pause, and start again later. */
  next(rows: RowSet): Holdings | null {
    if (this.#preparing > 0) return this.#preparing > PREPARING_MAX ? null : this.#last;
    if (this.#after === null) {
      const least = CELLS_A_DIFFERENCE * Math.abs(this.#count - rows.size);
      const cells = SKETCH_CELLS.find((each) => each >= least && each > this.#failedCells);
      // An id is about as long as a cell, and a list of ids never fails.
      if (cells !== undefined && cells < rows.size) {
        this.#cells = cells;
        return (this.#last = { sketch: Array.from(rows.sketch(cells)) });
      }
      if (++this.#passes > PASSES_MAX) return null;
      this.#after = '';
      this.#failedCells = 0;
    }
    return (this.#last = { held: heldAfter(rows, this.#after) });
  }
}

function heldAfter(rows: RowSet, after: string): HeldIds {
  const ids: string[] = [];
  for (const id of rows.idsAfter(after))
    if (ids.push(id) === IDS_A_REQUEST) return { after, through: id, ids: ids.join('') };
  return { after, through: LAST_ID, ids: ids.join('') };
}
