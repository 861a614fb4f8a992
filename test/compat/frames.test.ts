/** The latest release's protocol is frozen by frames that the release's own codec wrote. */

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { HEARSAY_VERSION } from '../../src/compat/release.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { MESSAGES } from '../../src/wire/messages.js';
import { expectKept } from './expect-kept.js';
import { FRAMES_FILE, hexOf, plainOf, type RecordedFrame } from './frames.js';
import { recorded, RELEASED_PROTOCOL } from './releases.js';

describe(`protocol ${RELEASED_PROTOCOL}, as ${HEARSAY_VERSION} speaks it,`, () => {
  const text = gunzipSync(readFileSync(recorded(HEARSAY_VERSION, FRAMES_FILE))).toString();
  const frames = JSON.parse(text) as RecordedFrame[];

  it('has neither gained nor lost a message', () => {
    const released = new Set(frames.map(({ message }) => message.kind));
    const known = Object.entries(MESSAGES).filter(([, { since }]) => since <= RELEASED_PROTOCOL);
    expect(known.map(([kind]) => kind)).to.have.members([...released]);
  });

  it('is read with the same meaning, and written with the same bytes', () => {
    for (const { message, hex } of frames) {
      const decoded = decodeFrame(Buffer.from(hex, 'hex'));
      expectKept(decoded.map(plainOf), [message], message.kind);
      expect(hexOf(encodeFrames(decoded, RELEASED_PROTOCOL)), message.kind).to.equal(hex);
    }
  });
});
