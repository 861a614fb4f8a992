/** Compares this replica's logs with those of the other members. */

import type { Name } from '../../base/ids.js';
import { causalPart } from '../../timestamp/vector-timestamp.js';
import type { MembersState } from './state.js';

export interface MemberStep {
  readonly name: Name;
  /** The member is connected, and has reported the same records and the same number of entries. */
  readonly isInStep: boolean;
}

export function memberSteps({
  membership,
  peers,
  self,
  durable,
  forced,
}: MembersState): MemberStep[] {
  const own = causalPart(durable.value());
  return membership.configuration.members
    .filter(({ name }) => name !== self.name)
    .map(({ name }) => {
      const peer = peers.get(name);
      if (peer?.link == null || peer.standing?.op !== forced.log.op)
        return { name, isInStep: false };
      const held = causalPart(peer.timestamp);
      return { name, isInStep: held.leq(own) && own.leq(held) };
    });
}
