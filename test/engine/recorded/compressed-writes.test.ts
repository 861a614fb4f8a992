/** A bulk edit's writes shrink, return unchanged, and show no secret by their length (rule N6). */

import { deflateRawSync } from 'node:zlib';
import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { compressedWrites } from '../../../src/engine/recorded/compressed-writes.js';
import { decodeWrites, encodeWrites } from '../../../src/engine/recorded/format.js';
import { METHODS, namedWrite } from '../../../src/engine/recorded/shape.js';

const args = { note: 'an argument that the log holds only once' };

const textOf = (writes: Parameters<typeof encodeWrites>[1]) =>
  encodeWrites(3, writes, args, { isDecision: true });

const padding = Array.from({ length: 5000 }, (_, n) =>
  namedWrite('patch', 'marks', ['ann', `id-${n}`], { note: 'seen' }),
);

describe('the compressed writes of a decision', () => {
  it('return as they were, whatever their shapes and values are', () => {
    const values = [
      null,
      0,
      -1.5,
      1e21,
      '',
      'null',
      '0',
      'a\tb\nc',
      '"\\',
      '\ud83d',
      'é😀',
      args.note,
    ];
    for (let seed = 1; seed <= 5; seed++) {
      const random = new SeededRandom(seed);
      const value = () => (random.chance(1, 4) ? random.nonce(8) : random.pick(values));
      const writes = Array.from({ length: 5000 }, (_, place) => {
        const method = random.pick(METHODS);
        const key = Array.from({ length: 1 + random.below(2) }, value);
        const columns = method.startsWith('remove') ? [] : random.pick([[], ['a'], ['b', '1']]);
        const named = Object.fromEntries(columns.map((column) => [column, value()]));
        const oldMs = place >= 1000 * seed ? 1_700_000_000_000 : undefined;
        return namedWrite(method, random.pick(['marks', 'tags']), key, named, oldMs);
      });
      const compressed = compressedWrites(textOf(writes));
      expect(compressed.length).to.be.below(textOf(writes).length);
      expect(decodeWrites(compressed, args)).to.deep.equal(writes);
    }
  });

  it('keep the meaning that the logs of 0.10.0 rely on', () => {
    const stored =
      '[3,"BcExCoAwEATAevOMrbeIQdC/HFdEEAvjBUz8vzNWxKe+96CKjNHnSXewRhCshDH6POnJVnHWa1CLzB1bygAPIsXXGqwoa/cf"]';
    expect(decodeWrites(stored, args)).to.deep.equal([
      namedWrite('patch', 'marks', ['ann', 'a'], args),
      namedWrite('remove', 'tags', [7], {}),
      namedWrite('patch', 'marks', ['ann', 'b'], args),
      namedWrite('remove', 'tags', [8], {}),
    ]);
  });

  for (const [part, rowWith] of [
    ['value', (text: string) => namedWrite('patch', 'marks', ['bob', 'id'], { note: text })],
    ['key', (text: string) => namedWrite('patch', 'marks', ['bob', text], { note: 'seen' })],
    ['removed key', (text: string) => namedWrite('remove', 'marks', ['bob', text], {})],
  ] as const)
    it(`are no shorter if a guess has the first letters of a secret ${part}`, () => {
      const secret = new SeededRandom(1).nonce(40);
      const lengthWith = (guess: string): number =>
        compressedWrites(textOf([rowWith(secret), rowWith(guess), ...padding])).length;
      const right = secret.slice(0, -1);
      expect(lengthWith(right)).to.equal(lengthWith(right.split('').toReversed().join('')));
    });

  for (const [fault, lines] of [
    ['an unknown form', '[2,"marks",1,[]]\t"a"\n1\t"b"'],
    ['a missing value', '[2,"marks",1,["note"]]\t"a"'],
    ['nothing to repeat', '[2,"marks",1,[]]\t'],
    ['too many lines', `[2,"marks",1,[]]\t"a"${'\n0\t'.repeat(2_000_000)}`],
  ] as const)
    it(`are malformed with ${fault}`, () => {
      const text = JSON.stringify([3, deflateRawSync(lines).toString('base64')]);
      expect(() => decodeWrites(text, args)).to.throw('the recorded writes are malformed');
    });
});
