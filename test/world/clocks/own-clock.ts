/** Makes a client stamp updates by its own clock, as earlier releases do. */

import type { Transport } from '../../../src/platform/ports/transport.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { Message } from '../../../src/wire/messages.js';

/** Removes the cluster's clock from the hellos. */
export const byOwnClock = (transport: Transport): Transport =>
  new TappedTransport(transport, { change: withoutClock });

function withoutClock(message: Message): Message {
  if (message.kind !== 'hello') return message;
  if (message.role !== 'client' && message.role !== 'frontend') return message;
  const { stamps: _, ...rest } = message;
  if (rest.role !== 'frontend') return rest;
  const { clockMs: __, ...earlier } = rest;
  return earlier;
}
