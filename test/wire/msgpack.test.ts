import { expect } from 'chai';
import { pack, packWellFormed } from '../../src/wire/msgpack.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('packWellFormed', () => {
  // Digests depend on these bytes, so a new version of msgpackr must not change them.
  it('writes the shortest form of every number and length', () => {
    const numbers = {
      '7f': 0x7f,
      cc80: 0x80,
      ccff: 0xff,
      cd0100: 0x100,
      cdffff: 0xffff,
      ce00010000: 0x10000,
      ceffffffff: 2 ** 32 - 1,
      cb41f0000000000000: 2 ** 32,
      cb3fe0000000000000: 0.5,
      e0: -32,
      d0df: -33,
      d1ff7f: -129,
      d2ffff7fff: -32_769,
    };
    for (const [bytes, number] of Object.entries(numbers)) {
      expect(hex(packWellFormed(number))).to.equal(bytes);
    }
    const heads = [
      [15, 'af', '9f', '8f'],
      [16, 'b0', 'dc0010', 'de0010'],
      [32, 'd920', 'dc0020', 'de0020'],
      [256, 'da0100', 'dc0100', 'de0100'],
      [65_536, 'db00010000', 'dd00010000', 'df00010000'],
    ] as const;
    for (const [length, ...expected] of heads) {
      const list = Array.from({ length }, (_, at) => [`k${at}`, 1]);
      const values = ['x'.repeat(length), list, Object.fromEntries(list)];
      expect(
        expected.map((head, at) => hex(packWellFormed(values[at])).slice(0, head.length)),
      ).to.deep.equal(expected);
    }
  });

  it('writes half a surrogate pair as U+FFFD, in values and in keys', () => {
    const holding = (text: string): unknown => [{ [text]: [text, text.repeat(99), '😀한'] }];
    expect(hex(packWellFormed(holding('a\ud83d')))).to.equal(hex(pack(holding('a\ufffd'))));
  });

  it('keeps numbers and bytes that look like half a pair', () => {
    const value = [0xeda080, Uint8Array.of(0xed, 0xa0, 0x80)];
    expect(hex(packWellFormed(value))).to.equal('92ce00eda080c403eda080');
  });

  it('returns bytes that no later call changes', () => {
    const texts = Array.from({ length: 3000 }, (_, number) => `number ${number}`);
    expect(texts.map(packWellFormed).map(hex)).to.deep.equal(texts.map((text) => hex(pack(text))));
  });

  it('returns to a small buffer after a large value', () => {
    packWellFormed('x'.repeat(2 ** 23));
    expect(packWellFormed(1).buffer.byteLength).to.be.below(2 ** 20);
  });
});
