/** Compares this replica's logs with those of the other members. */

import type { Name } from '../../base/ids.js';
import { causalPart } from '../../timestamp/vector-timestamp.js';
import { covers } from '../gossip/branches/dropped-origins.js';
import type { MembersState } from './state.js';

export interface MemberStep {
  readonly name: Name;
  /** The member is connected, and has reported the same records and the same number of entries. */
  readonly isInStep: boolean;
  /** The member is connected, but has not yet shown that it has read this replica's hello. */
  readonly isGreeting: boolean;
}

export function memberSteps(state: MembersState): MemberStep[] {
  const { membership, peers, self, durable, forced } = state;
  const own = durable.value();
  return membership.configuration.members
    .filter(({ name }) => name !== self.name)
    .map(({ name }) => {
      const peer = peers.get(name);
      if (peer?.link == null) return { name, isInStep: false, isGreeting: false };
      const { standing, timestamp: held } = peer;
      const isInStep =
        standing?.op === forced.log.op &&
        covers(state, own, causalPart(held)) &&
        covers(state, held, causalPart(own));
      return { name, isInStep, isGreeting: standing === null };
    });
}
