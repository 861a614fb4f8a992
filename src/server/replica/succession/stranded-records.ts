/** Ends the identity of a branch that cannot pass on its own records. They would block all its later records (rule L3). */

import { memberOf, type Origin } from '../../../base/ids.js';
import { isBranch } from '../../../replica/gossip/roles.js';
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
    const stranded = isBranch(state) ? this.#find() : null;
    this.#seconds = stranded === null ? 0 : this.#seconds + 1;
    if (this.#seconds < PATIENCE_SECONDS) return;
    const message = `the members lack ${stranded}, which neither the log nor the backlog of ${state.self.name} has`;
    loop.handle({ kind: 'misfit', reason: 'damaged', message, nowMs: loop.nowMs() });
  }

  #find(): string | null {
    const { self, durable, forced, membership, peerByLink, log } = this.#context.state;
    const members = [...peerByLink.values()].filter(({ epoch }) => epoch > 0);
    // A member that is ahead in the forced log may have dropped the origin.
    const isBehind = members.some(
      ({ standing }) => (standing?.commit ?? Infinity) > forced.log.commit,
    );
    if (members.length === 0 || isBehind) return null;
    const isStranded = (origin: Origin, seq: number): boolean =>
      !log.contains(origin, seq) &&
      this.#backlog.find([{ origin, from: seq, to: seq }])?.isDamaged !== false;
    for (const [origin, count] of durable.value()) {
      if (memberOf(origin) !== self.memberId || membership.finalOf(origin) !== null) continue;
      const next = 1 + Math.max(...members.map(({ timestamp }) => timestamp.get(origin)));
      if (next <= count && isStranded(origin, next)) return `${origin}:${next}`;
    }
    return null;
  }
}
