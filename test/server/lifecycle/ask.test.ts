import { expect } from 'chai';
import fc from 'fast-check';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { anonymous, askReplica } from '../../../src/server/shared/ask.js';
import { kv } from '../../../src/services/kv/kv.js';
import { decodeFrame, encodeFrames } from '../../../src/wire/codec.js';
import type { Message } from '../../../src/wire/messages.js';
import { MESSAGES } from '../../wire/arbitraries.js';

describe('a joining replica', () => {
  const hellos = fc.sample(
    MESSAGES.hello.filter(({ role }) => role === 'replica'),
    { seed: 1, numRuns: 1 },
  );

  for (const version of [3, 4]) {
    it(`sends a donor of protocol ${version} only the fields of that version`, async () => {
      const received: Message[] = [];
      const answers = encodeFrames(hellos.map((hello) => ({ ...hello, protocol: [3, version] })));
      const connection = {
        send(frame: Uint8Array) {
          received.push(...decodeFrame(frame));
          for (const answer of answers.splice(0)) connection.onFrame(answer);
        },
      } as Connection;
      const transport = { dial: async () => connection, listen: () => expect.fail() };
      const asker = anonymous({ transport, scheduler: new RealScheduler(), service: kv }, null);
      const { conversation } = await askReplica(asker, 'donor:7200');
      conversation.say({ kind: 'get-snapshot', resume: null, isStreamed: true });
      expect(received.at(-1)).to.include({ isStreamed: version === 4 });
    });
  }
});
