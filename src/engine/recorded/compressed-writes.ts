/** Compresses the writes of a bulk edit, whose rows differ in little but their keys (rule N6). */

import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate';
import { LIMITS } from '../../base/limits.js';

/** A shorter text fits into a decision as it is. */
const LONG_TEXT = LIMITS.recordedBytes / 4;

/** The most that compressed writes may hold. It bounds the memory of each replay. */
const INFLATED_BYTES = 32 * LIMITS.recordedBytes;

/** Returns the JSON of `[version, Base64 of the deflated text]`, or the text itself if that gains nothing. */
export function compressedWrites(version: number, text: string): string {
  if (text.length < LONG_TEXT) return text;
  const bytes = strToU8(text);
  if (bytes.length > INFLATED_BYTES) return text;
  const deflated = Buffer.from(deflateSync(bytes, { level: 4 }));
  const compressed = JSON.stringify([version, deflated.toString('base64')]);
  return compressed.length < bytes.length ? compressed : text;
}

/** Throws for malformed data. A longer text is cut short, and so is no JSON. */
export const inflatedWrites = (base64: string): string =>
  strFromU8(inflateSync(Buffer.from(base64, 'base64'), { out: new Uint8Array(INFLATED_BYTES) }));
