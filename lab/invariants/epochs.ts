/** Reads the epoch in a message, for the audits of I25 and I26. */

import type { Message } from '../../src/wire/messages.js';

/** Returns 0 if the message has no epoch. */
export function epochOf(message: Message): number {
  switch (message.kind) {
    case 'acknowledged':
    case 'answer':
    case 'collected':
    case 'heartbeat':
    case 'gossip':
    case 'fetched':
    case 'frozen':
      return message.epoch;
    case 'configuration':
      return message.configuration.epoch;
    default:
      return 0;
  }
}

/** A learner, a leaving member or an unclaimed start may send these messages too. */
export const needsClaim = ({ kind }: Pick<Message, 'kind'>): boolean =>
  kind !== 'configuration' && kind !== 'frozen';
