/** Chooses the requests by which a device finds the rows that it lacks (rules A41, A45). It does no I/O. */

import { LIMITS } from '../base/limits.js';
import { LAST_ID, type RowSet } from '../base/rows/row-set.js';
import type { HeldIds, Holdings, ScopeRows } from '../base/rows/rows-query.js';

/** The sizes of sketches, in the order of their use. A changed row is two differences, and each needs 1.4 cells. */
const SKETCH_CELLS = [24, 384, LIMITS.sketchCells];
const CELLS_A_DIFFERENCE = 1.4;

/** These fit into the arguments of one request, also after `REQUEST_LENGTH` characters for other parts. */
const IDS_A_REQUEST = 4000;
const REQUEST_LENGTH = 32 * 1024;

/** A replica needs far fewer requests to read the largest scope, unless it keeps dropping its index. */
const PREPARING_MAX = 200;
/** More passes would not end either, because the scope changes faster than the device can fetch it. */
const PASSES_MAX = 3;

/** Describes the rows of some parts of a group. */
export type GroupHoldings = readonly (Holdings | undefined)[];

export class CatchUp {
  #parts: PartCatchUp[] = [];
  #preparing = 0;
  #last: GroupHoldings = [];

  /** Whether the next request does not depend on the changes of the latest answer. */
  get isInPass(): boolean {
    return this.#parts.some(({ isInPass }) => isInPass);
  }

  /** The replica works on other scopes, which may take any number of requests. */
  onQueued(): void {
    this.#preparing = 0;
  }

  /** `answers` is null while the replica prepares. */
  onAnswer(answers: readonly ScopeRows[] | null): void {
    this.#preparing = answers === null ? this.#preparing + 1 : 0;
    for (const [at, answer] of (answers ?? []).entries())
      (this.#parts[at] ??= new PartCatchUp()).onAnswer(answer, this.#last[at]);
  }

  /**
   * Returns null if the device should pause, and start again later. Outside a pass, a request also describes the parts that
   * were current, so that writes to those parts cannot keep the group from one state.
   */
  next(ids: readonly RowSet[]): GroupHoldings | null {
    if (this.#preparing > 0) return this.#preparing > PREPARING_MAX ? null : this.#last;
    const { isInPass } = this;
    const all: (Holdings | undefined)[] = [];
    let length = 0;
    for (const [at, part] of this.#parts.entries()) {
      const isAsked = length <= REQUEST_LENGTH && part.isInPass === isInPass;
      const holdings = isAsked ? part.next(ids[at] as RowSet) : undefined;
      if (holdings === null) return null;
      length += JSON.stringify(holdings ?? '').length;
      all.push(holdings);
    }
    return (this.#last = all);
  }
}

class PartCatchUp {
  /** The last id that the running pass over all ids has covered. Null between passes. */
  #after: string | null = null;
  #passes = 0;
  #cells = 0;
  #failedCells = 0;
  #wanted = { digest: '', count: 0 };

  get isInPass(): boolean {
    return this.#after !== null;
  }

  onAnswer(answer: ScopeRows, asked: Holdings | undefined): void {
    const { changes, through, isDeferred } = answer;
    const isEmpty = changes === undefined || (changes.put === '[]' && changes.removed.length === 0);
    this.#wanted = answer;
    if (through !== undefined) this.#after = through === LAST_ID ? null : through;
    else if (asked?.sketch !== undefined && isEmpty && !isDeferred) this.#failedCells = this.#cells;
  }

  next(rows: RowSet): Holdings | null {
    if (this.#after === null) {
      if (rows.digest === this.#wanted.digest) this.#passes = this.#failedCells = 0;
      const least = CELLS_A_DIFFERENCE * Math.abs(this.#wanted.count - rows.size);
      const cells = SKETCH_CELLS.find((each) => each >= least && each > this.#failedCells);
      // An id is about as long as a cell, and a list of ids never fails.
      if (cells !== undefined && cells < rows.size) {
        this.#cells = cells;
        return { sketch: Array.from(rows.sketch(cells)) };
      }
      if (++this.#passes > PASSES_MAX) return null;
      this.#after = '';
      this.#failedCells = 0;
    }
    return { held: heldAfter(rows, this.#after) };
  }
}

function heldAfter(rows: RowSet, after: string): HeldIds {
  const ids: string[] = [];
  for (const id of rows.idsAfter(after))
    if (ids.push(id) === IDS_A_REQUEST) return { after, through: id, ids: ids.join('') };
  return { after, through: LAST_ID, ids: ids.join('') };
}
