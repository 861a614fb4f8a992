/** The messages on a connection between cores, starting with the greeting. */

import type { Counterpart } from '../../src/replica/interface/events.js';
import { isMember } from '../../src/replica/gossip/membership/label.js';
import type { ReplicaState } from '../../src/replica/state.js';
import type { Message } from '../../src/wire/messages.js';

/** The part of a handshake that a core receives. */
export interface Greeting {
  readonly kind: 'greeting';
  readonly counterpart: Counterpart;
}

export type Travelling = Message | Greeting;

export function greetingOf(state: ReplicaState): Greeting {
  const { name, memberId, origin, address, boot, versions, joins } = state.self;
  const counterpart = {
    role: 'replica',
    ...{ name, memberId, origin, address, boot, versions },
    joins: isMember(state) ? null : joins,
    epoch: state.label.epoch,
    promises: state.forced.durable.promises,
    replicaTimestamp: state.durable.value(),
  } as const;
  return { kind: 'greeting', counterpart };
}
