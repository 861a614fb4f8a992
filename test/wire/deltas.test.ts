/** Frames that travel as differences from earlier frames (rule A37). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import { LinkDeltas } from '../../src/platform/runtime/link-deltas.js';
import { readDelta, writeDelta } from '../../src/wire/byte-delta.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { DeltaReader, DeltaWriter } from '../../src/wire/delta-frames.js';
import type { Message } from '../../src/wire/messages.js';
import { queryOf, ts } from '../replica/support.js';

const SITES = Object.fromEntries(Array.from({ length: 12 }, (_, at) => [`rm-${at + 1}`, 5]));

const report = (count: number, serial = 1): Message => ({
  kind: 'gossip-acknowledged',
  serial,
  replicaTimestamp: ts({ ...SITES, 'rm-3': count }),
});

const frameOf = (message: Message): Uint8Array => new Uint8Array(encodeFrames([message])[0] ?? []);

function deltasOf(messages: readonly Message[]): Uint8Array[] {
  const writer = new DeltaWriter();
  writer.scope = 'all';
  return messages.map((message) => writer.write(frameOf(message), [message]));
}

describe('deltas', () => {
  it('rebuild any bytes from any base', async () => {
    const pieces = fc.array(fc.uint8Array({ maxLength: 200, size: 'max' }), { minLength: 1 });
    await fc.assert(
      fc.property(pieces, fc.array(fc.nat()), fc.array(fc.nat()), (all, first, second) => {
        const [base, bytes] = [first, second].map((order) =>
          Uint8Array.from(order.flatMap((at) => [...(all[at % all.length] ?? [])])),
        ) as [Uint8Array, Uint8Array];
        const delta: number[] = [];
        writeDelta(delta, base, bytes);
        const read = readDelta(Uint8Array.from(delta), 0, base, bytes.length);
        expect(read).to.deep.equal({ bytes, end: delta.length });
      }),
    );
  });

  it('cost a few bytes for a changed count, also if the count gets longer', () => {
    const [first, ...later] = deltasOf([5, 5, 6, 70_000].map((count) => report(count)));
    expect(first?.length).to.be.above(150);
    for (const { length } of later) expect(length).to.be.below(20);
  });

  it("have a length that does not depend on users' earlier values", () => {
    const ask = (key: string): Message => queryOf({ prev: ts(SITES), args: { key } });
    const [same, other] = ['the secret value', 'an unlucky guess'].map(
      (guess) => deltasOf([ask('the secret value'), ask(guess)])[1]?.length,
    );
    expect(same).to.equal(other).and.to.be.below(100);
  });

  it('never build a wrong frame after a loss, a repetition or a reordering', async () => {
    const messages = [1, 2, 3, 4].map((serial) => report(1 + (serial >> 1), serial));
    const deltas = deltasOf(messages);
    await fc.assert(
      fc.property(fc.array(fc.nat(3)), (order) => {
        const reader = new DeltaReader();
        for (const at of order) {
          const frame = reader.read(deltas[at] as Uint8Array);
          if (frame !== null) expect(frame).to.deep.equal(frameOf(messages[at] as Message));
        }
      }),
    );
  });

  it('continue when their serial wraps', () => {
    const message: Message = { kind: 'state-check', position: 'a'.repeat(32), hash: null };
    const reader = new DeltaReader();
    const deltas = deltasOf(Array.from({ length: 66_000 }, () => message));
    expect(deltas.filter((delta) => reader.read(delta) === null)).to.have.length(0);
  });

  it('are rejected if they are cut short, reach beyond their base, or build too much', () => {
    const read =
      (...bytes: number[]) =>
      () =>
        new DeltaReader().read(Uint8Array.from(bytes));
    expect(read(0x40, 0)).to.throw(HearsayError, 'lacks its serial');
    expect(read(0x40, 0, 1, 0x80)).to.throw(HearsayError, 'has no end');
    expect(read(0x40, 0, 1, 4, 3)).to.throw(HearsayError, 'lacks its bytes');
    expect(read(0x40, 0, 1, 13, 3)).to.throw(HearsayError, 'lacks its bytes');
    const large = [0x40, 0, 1];
    writeDelta(large, new Uint8Array(), new Uint8Array(LIMITS.deltaBytes + 1));
    expect(read(...large)).to.throw(HearsayError, 'builds more than');
  });

  it('begin in both directions of a distant link, and end after a gap', () => {
    const frontend: LinkDeltas = new LinkDeltas((request) => replica.onRequest(request));
    const replica: LinkDeltas = new LinkDeltas((request) => frontend.onRequest(request));
    const whole = frameOf(report(1));
    const sentBy = (end: LinkDeltas): Uint8Array => end.encode(whole, [report(1)]);
    frontend.onMeasured(1);
    expect(sentBy(replica)).to.equal(whole);
    frontend.onMeasured(40);
    expect(frontend.decode(sentBy(replica))).to.deep.equal(whole);
    expect(replica.decode(sentBy(frontend))).to.deep.equal(whole);
    for (const end of [frontend, replica]) expect(sentBy(end).length).to.be.below(10);
    expect(frontend.decode(sentBy(replica))).to.equal(null);
    frontend.onMeasured(40);
    expect(sentBy(replica)).to.equal(whole);
  });

  it('are malformed frames for a process that has not asked for them', () => {
    const [delta] = deltasOf([report(1)]) as [Uint8Array];
    const frame = new LinkDeltas(() => {}).decode(delta) as Uint8Array;
    expect(() => decodeFrame(frame)).to.throw(HearsayError, 'malformed');
  });
});
