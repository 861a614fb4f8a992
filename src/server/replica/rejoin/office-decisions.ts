/**
 * Turns the decisions that the office has made for a home after its backup into causal records, like a branch's own (rule L6).
 * The restored office waits with its homes, so no new decision lies between them and the backup.
 */

import { decodeDecision, type DeclaredHomes } from '../../../engine/recorded/index.js';
import { AT_OFFICE, withDecision } from '../../../log/home-decision.js';
import type { UpdateBody } from '../../../log/record.js';
import { compareStamps, laterStamp, nextStamp, ZERO_STAMP } from '../../../timestamp/stamp.js';
import { bodyFrom } from '../../../wire/digest.js';

export class OfficeDecisions {
  readonly #homes: DeclaredHomes;
  #latest = ZERO_STAMP;

  constructor(homes: DeclaredHomes) {
    this.#homes = homes;
  }

  /** Returns null unless the update has a home. Pass the updates in their order, so that every branch makes the same records. */
  asRecorded(body: UpdateBody): UpdateBody | null {
    const { operation, args, decision, digest } = body;
    if (decision === undefined || this.#homes.homeOf(operation, args) === undefined) return null;
    const [result, statements, writes, after = ZERO_STAMP] = decodeDecision(decision);
    if (statements.length > 0 || writes === null) return null;
    // The forced log orders writes with equal stamps, but causal records need ascending stamps.
    const read = laterStamp(this.#latest, after);
    const stamp =
      compareStamps(body.stamp, read) > 0 ? body.stamp : nextStamp(read, read.physicalMs);
    this.#latest = stamp;
    const recorded = withDecision(writes, { home: AT_OFFICE, result });
    return bodyFrom({ ...body, stamp }, args, recorded, body.sent ?? digest);
  }
}
