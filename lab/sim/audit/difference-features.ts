/** Notes which cases of differences (rule A23) the watches of a run have met. */

import type { Transport } from '../../../src/platform/ports/transport.js';
import { type Tap, TappedTransport } from '../hosts/tapped-transport.js';

export const notingDifferences =
  (features: Set<string>) =>
  (transport: Transport): Transport =>
    new TappedTransport(transport, () => tapOf(features));

/** Returns the tap for one connection of a client. */
function tapOf(features: Set<string>): Tap {
  const watches = new Set<number>();
  return {
    onSend(messages) {
      for (const message of messages) {
        if (message.kind !== 'client-query' || message.watch === undefined) continue;
        const { id, base } = message.watch;
        if (base !== '' && !watches.has(id)) features.add('bases from another connection');
        watches.add(id);
      }
      return true;
    },
    onReceive(messages) {
      for (const message of messages)
        if (message.kind === 'answered' && (message.difference ?? '[]') !== '[]')
          features.add('differences');
      return true;
    },
  };
}
