/** What replicas say first on a connection, and all that travels on one. */

import type { Counterpart } from '../../src/replica/events.js';
import { isMember } from '../../src/replica/gossip/label.js';
import type { ReplicaState } from '../../src/replica/state.js';
import type { Message } from '../../src/wire/messages.js';

/** The first message each way on a connection, as far as the cores are told of it. */
export interface Greeting {
  readonly kind: 'greeting';
  readonly counterpart: Counterpart;
}

/** What travels on a connection. */
export type Travelling = Message | Greeting;

/** What a replica says first. */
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
