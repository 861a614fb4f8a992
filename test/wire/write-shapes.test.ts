/** Groups and distant links send the shape of recorded writes once, and never compare values (rule A37). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { bodyOfAll } from '../../src/log/record.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { DeltaReader, DeltaWriter } from '../../src/wire/delta-frames.js';
import { bodyFrom } from '../../src/wire/digest.js';
import type { Message } from '../../src/wire/messages.js';
import { MESSAGES } from './arbitraries.js';

type Writes = string | undefined;

const shapeOf = (table: string) => `[1,[0,"${table.repeat(50)}",[[]],{}]]\n`;
const [SALE, PRICE] = [shapeOf('sales'), shapeOf('items')];
const sample = async <Value>(values: fc.Arbitrary<Value>) =>
  (await fc.sample(values, { seed: 1, numRuns: 1 }))[0] as Value;
const update = await sample(MESSAGES.update);
const gossip = await sample(MESSAGES.gossip.filter(({ records }) => records.length > 0));
const callOf = (at: number) => ({
  session: update.session,
  n: at + 1,
  stamp: update.stamp,
  operation: 'sell',
  user: '',
  args: {},
});

const CARRIERS = {
  updates: (all: Writes[]): Message => ({
    ...update,
    more: all.map((writes, at) => ({ ...callOf(at), ...(writes && { made: { writes } }) })),
  }),
  gossip: (all: Writes[]): Message => ({
    ...gossip,
    records: gossip.records.slice(0, 1).map(({ origin, seq, prev }) => ({
      ...{ origin, seq, prev },
      body: bodyOfAll(all.map((writes, at) => bodyFrom(callOf(at), {}, writes))),
    })),
  }),
};

for (const [name, messageOf] of Object.entries(CARRIERS)) {
  /** Sends each group over one link, checks what arrives, and returns the length of the last one. */
  function send(...groups: Writes[][]): number {
    const [writer, reader] = [new DeltaWriter(), new DeltaReader()];
    writer.scope = 'all';
    let length = 0;
    for (const message of groups.map(messageOf)) {
      const delta = writer.write(encodeFrames([message])[0] as Uint8Array, [message]);
      expect(decodeFrame(reader.read(delta) as Uint8Array)).to.deep.equal([message]);
      length = delta.length;
    }
    return length;
  }

  describe(`recorded writes in ${name}`, () => {
    it('arrive unchanged, also with more shapes than a link remembers', async () => {
      const shapes = ['größe', 'a'.repeat(20), 'b'.repeat(20), 'c'.repeat(50)].map(shapeOf);
      const writes = fc.constantFrom(undefined, '[1]', SALE, `${SALE}["tea"]`, ...shapes);
      const groups = fc.array(fc.array(writes, { minLength: 1, maxLength: 5 }));
      await fc.assert(
        fc.property(groups, (all) => void send(...all)),
        { numRuns: 30 },
      );
    });

    it('cost a few bytes once the link has carried their shape', () => {
      expect(send([SALE], [PRICE], [SALE]) - send([undefined], [undefined])).to.be.below(30);
    });

    it('repeat no shape within a group', () => {
      const [two, three] = [2, 3].map(
        (length) => encodeFrames([messageOf(Array.from({ length }, () => SALE))])[0]?.length,
      );
      expect(Number(three) - Number(two)).to.be.below(SALE.length);
    });

    it('have a length that does not depend on earlier values', () => {
      const [secret, guess] = ['the secret value', 'an unlucky guess'].map(
        (value) => `${SALE}["${value}"]`,
      );
      expect(send([secret], [secret, secret])).to.equal(send([secret], [secret, guess]));
    });
  });
}
