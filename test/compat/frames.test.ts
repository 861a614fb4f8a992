/** Each released protocol is frozen by frames that the release's own codec wrote. */

import { existsSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { MESSAGES } from '../../src/wire/messages.js';
import { expectKept } from './expect-kept.js';
import { FRAMES_FILE, hexOf, plainOf, type RecordedFrame } from './frames.js';
import { recorded, RELEASED } from './releases.js';

function framesOf(release: string): RecordedFrame[] {
  const file = recorded(release, FRAMES_FILE);
  expect(existsSync(file), `${release} has no frozen protocol: run "npm run record"`).to.equal(
    true,
  );
  return JSON.parse(gunzipSync(readFileSync(file)).toString()) as RecordedFrame[];
}

for (const [release, { protocol }] of RELEASED) {
  describe(`protocol ${protocol}, as ${release} speaks it,`, () => {
    it('has neither gained nor lost a message', () => {
      // 4342f3c added messages to protocol 3. Releases with one protocol therefore count together.
      const released = RELEASED.filter(([, other]) => other.protocol === protocol)
        .flatMap(([name]) => framesOf(name))
        .map(({ message }) => message.kind);
      const known = Object.entries(MESSAGES).filter(([, { since }]) => since <= protocol);
      expect(known.map(([kind]) => kind)).to.have.members([...new Set(released)]);
    });

    it('is read with the same meaning, and written with the same bytes', () => {
      for (const { message, hex } of framesOf(release)) {
        const decoded = decodeFrame(Buffer.from(hex, 'hex'));
        expectKept(decoded.map(plainOf), [message], message.kind);
        expect(hexOf(encodeFrames(decoded, protocol)), message.kind).to.equal(hex);
      }
    });
  });
}
