/** Samples of every message, with the bytes that this build's codec writes for them. */

import * as fc from 'fast-check';
import { encodeFrames } from '../../src/wire/codec.js';
import type { Message } from '../../src/wire/messages.js';
import { MESSAGES } from '../wire/arbitraries.js';

export const FRAMES_FILE = 'frames.json.gz';
const SAMPLES_A_KIND = 6;

export interface RecordedFrame {
  readonly message: { readonly kind: string };
  readonly hex: string;
}

export const hexOf = (frames: readonly Uint8Array[]): string =>
  Buffer.concat(frames).toString('hex');

/** Returns a message as JSON holds it. A Buffer and a Uint8Array look alike. */
export const plainOf = (message: unknown): RecordedFrame['message'] =>
  JSON.parse(
    JSON.stringify(message, function (this: Record<string, unknown>, key, value: unknown) {
      return this[key] instanceof Uint8Array ? hexOf([this[key]]) : value;
    }),
  ) as RecordedFrame['message'];

export async function sampleFrames(): Promise<RecordedFrame[]> {
  const samples = Object.values<fc.Arbitrary<Message>>(MESSAGES).map((arbitrary) =>
    fc.sample(arbitrary, { seed: 1, numRuns: SAMPLES_A_KIND }),
  );
  return (await Promise.all(samples))
    .flat()
    .map((message) => ({ message: plainOf(message), hex: hexOf(encodeFrames([message])) }));
}
