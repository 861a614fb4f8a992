import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import { Links } from '../../../src/platform/runtime/links.js';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { foundedCluster } from '../../../src/server/shared/handshake.js';
import { kv } from '../../../src/services/kv/kv.js';
import { ZERO_BALLOT } from '../../../src/timestamp/ballot.js';
import { ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames } from '../../../src/wire/codec.js';
import type { Message } from '../../../src/wire/messages.js';
import { PROTOCOL_VERSIONS } from '../../../src/wire/versions.js';

const IDLE_CONNECTION: Connection = {
  ...{ remote: 'peer', bufferedBytes: 0 },
  ...{ onFrame() {}, onClose() {}, send() {}, accepted() {}, close() {} },
};

const FRONTEND: Message = {
  ...{ kind: 'hello', role: 'frontend', protocol: PROTOCOL_VERSIONS, name: 'fe-1' as Name },
  ...{ address: 'h:7100', cluster: foundedCluster(kv, 'c', 0), operations: [] },
};

describe('links', () => {
  let links: Links;
  let link: number;
  let bufferedBytes: number;
  let closed: string | null;

  beforeEach(() => {
    links = new Links({
      onHello: () => null,
      onMessage: () => {},
      onDown: () => {},
      onProblem: () => {},
      onDirty: () => {},
    });
    bufferedBytes = 0;
    closed = null;
    const connection: Connection = {
      remote: 'slow',
      get bufferedBytes() {
        return bufferedBytes;
      },
      onFrame: () => {},
      onClose: () => {},
      send: (frame) => (bufferedBytes += frame.length),
      accepted: () => {},
      close: ({ kind }) => (closed = kind),
    };
    link = links.add(connection);
  });

  it('are congested by large answers, queued or buffered, until the peer has read them', () => {
    const { zero } = VectorTimestamp;
    const answer: Message = {
      kind: 'answer',
      requestId: 1,
      valueTimestamp: zero,
      replicaTimestamp: zero,
      counted: true,
      epoch: 1,
      tip: { seq: 0, view: ZERO_BALLOT },
      executedView: ZERO_BALLOT,
      latest: ZERO_STAMP,
      outcome: { kind: 'value', value: 'x'.repeat(LIMITS.queueBytes / 32) },
    };
    for (let count = 0; count < 32; count++) {
      expect(links.isCongested(link)).to.equal(false);
      links.send(link, answer);
    }
    expect(links.isCongested(link)).to.equal(true);
    links.flush();
    expect([links.isCongested(link), closed]).to.deep.equal([true, null]);
    bufferedBytes = 0;
    expect(links.isCongested(link)).to.equal(false);
  });

  it('send each peer its own messages, also if another peer gets some of the same', () => {
    const [one, two] = [1, 2].map((serial): Message => ({ kind: 'cancel', requestIds: [serial] }));
    const outboxes = [[one, two], [one, two], [one], [two], [two, one]] as Message[][];
    const received = outboxes.map((messages) => {
      const decoded: Message[] = [];
      const id = links.add({
        ...IDLE_CONNECTION,
        send: (frame) => void decoded.push(...decodeFrame(frame)),
      });
      for (const message of messages) links.send(id, message);
      return decoded;
    });
    links.flush();
    expect(received).to.deep.equal(outboxes);
  });

  it('send to a front end before the other peers', () => {
    const sentTo: string[] = [];
    const ids = ['first peer', 'front end', 'second peer'].map((remote) => {
      const connection = { ...IDLE_CONNECTION, remote, send: () => void sentTo.push(remote) };
      const id = links.add(connection);
      if (remote === 'front end') encodeFrames([FRONTEND]).forEach(connection.onFrame);
      return id;
    });
    for (const id of ids) links.send(id, { kind: 'cancel', requestIds: [1] });
    links.flush();
    expect(sentTo).to.deep.equal(['front end', 'first peer', 'second peer']);
  });

  it('queue nothing more on a connection that is cut off for what is queued', () => {
    const bytes = new Uint8Array(LIMITS.snapshotPartBytes);
    const part: Message = { kind: 'snapshot-part', hash: 'h', size: 1, offset: 0, bytes };
    const tooMany = LIMITS.bufferedBytes / LIMITS.snapshotPartBytes + 8;
    for (let i = 0; i < tooMany; i++) links.send(link, part);
    links.flush();
    expect(closed).to.equal('overloaded');
    expect(bufferedBytes).to.be.above(LIMITS.bufferedBytes);
    expect(bufferedBytes).to.be.below(LIMITS.bufferedBytes + 2 * LIMITS.messageBytes);
  });
});
