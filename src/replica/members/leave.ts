/** A member that is to be rebuilt asks the primary to retire it (rule C6). */

import type { MemberId } from '../../base/ids.js';
import { send } from '../gossip/turn.js';
import type { MembersTurn } from './state.js';

/** Sends the request to every peer and notes it here, since any member may be the next primary. */
export function askToLeave(turn: MembersTurn, donor: MemberId): void {
  const { peers, self } = turn.state;
  for (const { link } of peers.values()) {
    if (link !== null) send(turn, link, { kind: 'leave', donor });
  }
  onLeave(turn, self.memberId, donor);
}

export function onLeave({ state }: MembersTurn, member: MemberId | null, donor: MemberId): void {
  if (member === null) return;
  const { proposals, membership } = state;
  for (const earlier of proposals.rebuilds.keys()) {
    if (membership.isRetired(earlier)) proposals.rebuilds.delete(earlier);
  }
  proposals.rebuilds.set(member, donor);
  proposals.isDue = true;
}
