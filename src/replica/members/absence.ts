/**
 * Decides when an absence begins and ends (rule D10). A member that the primary retires by itself may be serving
 * clients behind a broken link, so the cluster awaits its updates.
 */

import { type MemberId, nameOf } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { clusterSupports } from '../../compat/capabilities.js';
import type { Absence } from '../../log/membership.js';
import { provenTime, trustedTime } from '../gossip/clocks.js';
import { promisedFloor } from '../gossip/horizon.js';
import { handOver } from '../order/handover.js';
import type { MembersTurn } from './state.js';

export function absencesWith({ state, nowMs }: MembersTurn, id: MemberId): readonly Absence[] {
  const { absent = [], version } = state.membership.configuration;
  if (!clusterSupports(version, 'absences')) return absent;
  return [...absent, { id, untilMs: trustedTime(state, nowMs) + LIMITS.absenceMs }];
}

/** Whether the updates are merged, an operator has declared them lost, or the time is up. */
export function isAbsenceOver(turn: MembersTurn, { id, untilMs }: Absence): boolean {
  const { state, nowMs } = turn;
  const name = nameOf(id);
  if (state.proposals.operators.some((operator) => operator.name === name)) return true;
  const { members } = state.membership.configuration;
  const successor = members.find((member) => member.name === name);
  if (successor === undefined) return provenTime(state, nowMs) >= untilMs;
  if (successor.id !== state.self.memberId) {
    // A replica announces no floor until it has resubmitted, and the floor counts once those records are here.
    const peer = state.peers.get(name);
    return peer?.memberId === successor.id && peer.floorMs > 0;
  }
  // The next cut is sure to name the resubmitted records only if a second member holds them.
  handOver(turn, 'another member has to confirm its resubmitted updates');
  return members.length === 1 && promisedFloor(state) > 0;
}
