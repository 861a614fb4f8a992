/** Ends the identity of a branch that cannot pass on its own records. They would block all its later records (rule L3). */

import type { Origin } from '../../../base/ids.js';
import { strandedRecord } from '../../../replica/questions.js';
import type { BacklogSegments } from '../backlog/segments.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';

/** A member that has just connected may be about to get the records from another member. */
const PATIENCE_SECONDS = 10;

export class StrandedRecords implements DriverPart {
  readonly #context: ReplicaContext;
  readonly #backlog: BacklogSegments;
  #seconds = 0;

  constructor(context: ReplicaContext, backlog: BacklogSegments) {
    this.#context = context;
    this.#backlog = backlog;
  }

  eachSecond(): void {
    const { state, loop } = this.#context;
    const isInBacklog = (origin: Origin, seq: number): boolean =>
      this.#backlog.find([{ origin, from: seq, to: seq }])?.isDamaged === false;
    const stranded = strandedRecord(state, isInBacklog);
    this.#seconds = stranded === null ? 0 : this.#seconds + 1;
    if (this.#seconds < PATIENCE_SECONDS) return;
    const message = `the members lack ${stranded}, which ${state.self.name} cannot read from its log or backlog; it rejoins, and resubmits its readable updates`;
    loop.handle({ kind: 'must-rejoin', reason: 'damaged', message, nowMs: loop.nowMs() });
  }
}
