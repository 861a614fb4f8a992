import { expect } from 'chai';
import { deflateSync } from 'fflate';
import { ThinLine } from '../../../lab/network/thin-line.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { LIMITS } from '../../../src/base/limits.js';
import { Pacer } from '../../../src/server/shared/pacing/pacer.js';
import { SliceReader } from '../../../src/server/shared/pacing/slice-reader.js';
import { decodeFrame, encodeFrames } from '../../../src/wire/codec.js';
import type { Message, MessageOf } from '../../../src/wire/messages.js';

const PIECE_BYTES = 100_000;
const ANSWER: Message = { kind: 'status-report', requestId: 1, report: 'a'.repeat(PIECE_BYTES) };
const SNAPSHOT: Message = {
  kind: 'snapshot-part',
  hash: '0'.repeat(32),
  size: PIECE_BYTES,
  offset: 0,
  bytes: new Uint8Array(PIECE_BYTES),
};

/** Connections that share one line in the direction of their data. */
class SharedLine {
  readonly scheduler = new VirtualScheduler();
  readonly line: ThinLine;
  readonly arrived: Message[] = [];
  longestWaitMs = 0;
  losesReceipts = false;
  readonly #delayMs: number;

  constructor(bitsPerSecond: number, roundTripMs: number) {
    this.line = new ThinLine(this.scheduler, { bitsPerSecond, queueBytes: LIMITS.bufferedBytes });
    this.#delayMs = roundTripMs / 2;
  }

  /** Opens a connection that sends these messages, and returns its pacer. */
  send(messages: readonly Message[]): Pacer {
    const { scheduler } = this;
    const connection = { isBroken: false };
    const travel = (frame: Uint8Array, to: Pacer): void =>
      void scheduler.after(this.#delayMs, () =>
        this.arrived.push(...(to.receive(decodeFrame(frame)) ?? [])),
      );
    const sendData = (frame: Uint8Array): void => {
      const sentMs = scheduler.monotonicMs();
      this.line.carry(connection, frame.length, () => {
        this.longestWaitMs = Math.max(this.longestWaitMs, scheduler.monotonicMs() - sentMs);
        travel(frame, receiver);
      });
    };
    const sendReceipt = (frame: Uint8Array): void => {
      if (!this.losesReceipts) travel(frame, sender);
    };
    const sender = new Pacer({ encode: encodeFrames, send: sendData }, scheduler);
    const receiver = new Pacer({ encode: encodeFrames, send: sendReceipt }, scheduler);
    expect(sender.take(messages, encodeFrames(messages))).to.deep.equal([]);
    sender.pump();
    return sender;
  }
}

describe('Pacer', () => {
  for (const [bitsPerSecond, roundTripMs, connections, pieces, withinMs, waitMs] of [
    [64_000, 600, 1, 4, 56_000, 1000],
    [64_000, 20, 1, 4, 56_000, 1200],
    [64_000, 600, 3, 2, 84_000, 1800],
    [2_000_000, 600, 1, 50, 27_000, 1200],
    [100_000_000, 80, 1, 100, 1500, 1000],
  ] as const) {
    it(`fills ${bitsPerSecond} bit/s at ${roundTripMs} ms with a short queue, for ${connections} at once`, () => {
      const link = new SharedLine(bitsPerSecond, roundTripMs);
      for (let count = 0; count < connections; count++)
        link.send(Array.from({ length: pieces }, () => ANSWER));
      link.scheduler.runUntil(withinMs);
      expect(link.arrived.length).to.equal(connections * pieces);
      expect(link.longestWaitMs).to.be.below(waitMs);
    });
  }

  it('compresses a snapshot, but not an answer of the same turn', () => {
    const link = new SharedLine(1_000_000, 80);
    link.send([SNAPSHOT, ANSWER]);
    link.scheduler.runUntil(5000);
    expect(link.arrived.map(({ kind }) => kind)).to.deep.equal([SNAPSHOT.kind, ANSWER.kind]);
    expect(link.line.carriedBytes).to.be.within(PIECE_BYTES, 1.1 * PIECE_BYTES);
  });

  it('sends an answer before waiting events, and counts the events beyond its limit', () => {
    const link = new SharedLine(1_000_000, 80);
    const events = Array.from(
      { length: LIMITS.waitingEventMessages + 3 },
      (_, at): Message => ({ kind: 'events', events: [{ at, host: 'rm-1', event: 'received' }] }),
    );
    link.send([...events, ANSWER]);
    link.scheduler.runUntil(10_000);
    const count = { at: 3, host: 'rm-1', event: '3 more lines left out' };
    expect(link.arrived).to.deep.equal([
      ANSWER,
      { kind: 'events', events: [count] },
      ...events.slice(3),
    ]);
  });

  it('continues after the receipts of a whole window were lost', () => {
    const link = new SharedLine(1_000_000, 80);
    link.losesReceipts = true;
    const pacer = link.send([ANSWER]);
    link.scheduler.runUntil(5000);
    link.losesReceipts = false;
    pacer.pump();
    link.scheduler.runUntil(10_000);
    expect(link.arrived).to.deep.equal([ANSWER]);
    expect(pacer.flow.isSending).to.equal(false);
  });

  it('stops pacing a link that is near and fast', () => {
    const link = new SharedLine(1_000_000_000, 2);
    const pacer = link.send([ANSWER, ANSWER]);
    link.scheduler.runUntil(100);
    expect(pacer.take([ANSWER], encodeFrames([ANSWER]))).to.equal(null);
    expect(pacer.flow.batchBytes).to.equal(null);
  });
});

describe('SliceReader', () => {
  const slice = (
    serial: number,
    index: number,
    isLast: boolean,
    bytes: Uint8Array = Uint8Array.of(serial),
  ): MessageOf<'slice'> => ({
    kind: 'slice',
    serial,
    index,
    isLast,
    isDeflated: false,
    hasMore: false,
    bytes,
  });
  const framesOf = (slices: readonly MessageOf<'slice'>[]): number[][] => {
    const reader = new SliceReader();
    return slices.flatMap((each) => {
      const frame = reader.read(each);
      return frame === null ? [] : [[...frame]];
    });
  };

  it('ignores duplicates, and never joins the slices of two frames', () => {
    const [first, last] = [slice(5, 0, false), slice(6, 1, true)];
    expect(
      framesOf([slice(1, 0, false), slice(4, 1, true), first, first, last, last]),
    ).to.deep.equal([[5, 6]]);
  });

  it('rejects a frame above the limit, also a compressed one', () => {
    const full = new Uint8Array(LIMITS.sliceBytes);
    const endless = Array.from({ length: 17 }, (_, index) => slice(index + 1, index, false, full));
    expect(() => framesOf(endless)).to.throw('a sliced frame of more than');
    const deflated = deflateSync(new Uint8Array(LIMITS.messageBytes + 1));
    expect(() => framesOf([{ ...slice(1, 0, true, deflated), isDeflated: true }])).to.throw(
      'a sliced frame of more than',
    );
  });

  it('rejects bytes that are not DEFLATE', () => {
    expect(() => framesOf([{ ...slice(255, 0, true), isDeflated: true }])).to.throw('DEFLATE');
  });
});
