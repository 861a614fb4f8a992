/** The exchange that docs/internals/protocol.md shows in bytes, in its order: frame by frame, as messages. */

import type { Origin, SessionId } from '../../src/base/ids.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Message } from '../../src/wire/messages.js';

const session = 'V1StGXR8_Z5jdHi6' as SessionId;
const written = VectorTimestamp.of([['rm-1.x7k2m9qp~3fa8b1' as Origin, 12]]);
const other = VectorTimestamp.of([['rm-2.b8d1s4zz~0q9c2e' as Origin, 300]]);
const stamp = { physicalMs: 1_700_000_000_000, logical: 0 };

export const EXCHANGE: Readonly<Record<string, readonly Message[]>> = {
  'the client says hello': [{ kind: 'hello', role: 'client', protocol: [13, 13], service: 'kv' }],
  'an update': [
    {
      kind: 'client-update',
      requestId: 1,
      session,
      n: 1,
      answered: 0,
      attempt: 1,
      stamp,
      prev: VectorTimestamp.zero,
      operation: 'set',
      args: { key: 'k', value: 4.5 },
      user: '42',
      minCopies: 1,
      timeoutMs: 10_000,
    },
  ],
  'its answer': [
    {
      kind: 'updated',
      requestId: 1,
      copies: 2,
      timestamp: written,
      alternative: other,
      latest: stamp,
      result: null,
    },
  ],
};

/** The body whose digest src/wire/DESIGN.md works out. */
export const DIGESTED = {
  operation: 'set',
  args: { value: 4.5, key: 'k' },
  user: '42',
  stamp,
  session,
} as const;
