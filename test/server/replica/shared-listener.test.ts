import { expect } from 'chai';
import type { Connection, ListenInit, Transport } from '../../../src/platform/ports/transport.js';
import { SharedListener } from '../../../src/server/replica/lifecycle/shared-listener.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import type { Hello, Message } from '../../../src/wire/messages.js';

const HELLO: Hello = { kind: 'hello', role: 'client', protocol: PROTOCOL_VERSIONS, service: '' };

describe("a replica's port without an identity", () => {
  for (const [who, crossOrigin, code, reported] of [
    ['a program', null, 'UNAVAILABLE', 1],
    ['a web page', 'http://localhost:1', 'UNAUTHORIZED', 0],
  ] as const) {
    it(`rejects ${who} as ${code}, and reports ${reported} hellos to the founder`, async () => {
      let port: ListenInit | undefined;
      const listen = async (init: ListenInit) => void (port = init);
      const callers: Hello[] = [];
      await SharedListener.open({
        transport: { listen } as unknown as Transport,
        address: '',
        onRejected() {},
        reason: () => 'it looks for its cluster',
        onCaller: (hello) => {
          callers.push(hello);
          return { hasNoCluster: true, founderId: null };
        },
      });
      const answers: Message[] = [];
      const send = (frame: Uint8Array): void => void answers.push(...decodeFrame(frame));
      const connection = { crossOrigin, send, close() {} } as unknown as Connection;
      port?.onConnection(connection);
      for (const frame of encodeFrames([HELLO])) connection.onFrame(frame);
      expect(answers[0]).to.include({ kind: 'rejected', code });
      expect(callers).to.have.length(reported);
    });
  }
});
