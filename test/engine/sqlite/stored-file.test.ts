import { deflateRawSync, crc32 } from 'node:zlib';
import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { inflated } from '../../../src/imports/formats/files.js';

describe('a compressed file', () => {
  it('has the checksum of its content, in however many pieces it comes', () => {
    const random = new SeededRandom(1);
    const content = Buffer.from(Array.from({ length: 60_000 }, () => random.below(64)));
    const stored = deflateRawSync(content);
    const pieces = Array.from(stored, (_, at) => stored.subarray(at, at + 1));
    const wanted = { crc: crc32(content), bytes: content.length };
    const damaged = (reason: string) => new Error(reason);
    const found = Buffer.concat([...inflated(pieces, wanted, damaged)]);
    expect(found.equals(content)).to.equal(true);
    const wrong = { ...wanted, crc: 1 };
    expect(() => [...inflated(pieces, wrong, damaged)]).to.throw('its checksum is wrong');
  });
});
