/** Decides when a link between a branch and a member needs no pings (rule K2). */

import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { covers, isBranch, isBranchLink, type MemberPeer } from '../../replica/questions.js';
import type { ReplicaState } from '../../replica/state.js';

export class QuietLinks {
  readonly #state: ReplicaState;
  readonly #scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly #doubtedUntilMs = new WeakMap<MemberPeer, number>();

  constructor(state: ReplicaState, scheduler: Pick<Scheduler, 'monotonicMs'>) {
    this.#state = state;
    this.#scheduler = scheduler;
  }

  /** Probes the link of this peer, because another process wants its name and waits for that link to end. */
  doubt(name: Name): void {
    const peer = this.#state.peers.get(name);
    if (peer !== undefined)
      this.#doubtedUntilMs.set(peer, this.#scheduler.monotonicMs() + LIMITS.deadPeerMs);
  }

  /** See `Connection.allowQuiet`. */
  quietMsOf(link: LinkId): number {
    const peer = this.#state.peerByLink.get(link);
    if (peer === undefined || !isBranchLink(peer)) return 0;
    const isDoubted = this.#scheduler.monotonicMs() < (this.#doubtedUntilMs.get(peer) ?? 0);
    return isDoubted || isAwaited(this.#state, peer) ? 0 : LIMITS.quietMs;
  }
}

/** A branch may send a waiting request to any member. Records and entries cross only the link of the relay. */
function isAwaited(state: ReplicaState, peer: MemberPeer): boolean {
  if (!isBranch(state)) return peer.branchLink.isRelay && differsFrom(state, peer);
  if (state.waitingById.size + state.forced.pending.size > 0 || !state.label.isStartGranted)
    return true;
  const members = [...state.peerByLink.values()];
  return peer.branchLink.isRelay && members.some((member) => differsFrom(state, member));
}

function differsFrom(state: ReplicaState, { standing, timestamp }: MemberPeer): boolean {
  const durable = state.durable.value();
  const isSame = covers(state, timestamp, durable) && covers(state, durable, timestamp);
  return !isSame || standing?.commit !== state.forced.log.commit;
}
