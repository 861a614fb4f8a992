/**
 * Standard MessagePack through msgpackr: maps with text keys, shortest forms, no extensions. Whole numbers beyond
 * 32 bits are float64. Use `unpack` only on bytes that this program wrote; unpack.ts reads all other input.
 */

import { Packr } from 'msgpackr';
import { isPlainObject } from '../base/any-realm.js';

const packr = new Packr({
  useRecords: false,
  variableMapSize: true,
  encodeUndefinedAsNil: true,
  // Otherwise a map from outside with keys `constructor` and `toJSON` would have its `toJSON` called.
  useToJSON: false,
});

/** Frames share buffers of this size. With msgpackr's 8 KiB, allocation takes much of the time. */
const BUFFER_BYTES = 64 * 1024;
const LARGE_BYTES = 1024 * 1024;

/** Under Node, msgpackr needs a Buffer to write long texts. */
const { Buffer } = globalThis as { Buffer?: { alloc(size: number): Uint8Array } };

function resetBuffer(): void {
  packr.useBuffer(Buffer?.alloc(BUFFER_BYTES) ?? new Uint8Array(BUFFER_BYTES));
}

resetBuffer();

/** Encodes a value. The caller may keep the bytes. */
export function pack(value: unknown): Uint8Array {
  const bytes = packr.pack(value);
  // msgpackr never shrinks its buffer, so one snapshot would otherwise hold its memory for good.
  if (bytes.length > LARGE_BYTES) resetBuffer();
  return bytes;
}

/**
 * Like `pack`, but half a surrogate pair becomes U+FFFD. In a short text
 * msgpackr would write it as invalid UTF-8, which strict decoders reject.
 */
export function packWellFormed(value: unknown): Uint8Array {
  const bytes = pack(value);
  return mayHoldSurrogate(bytes) ? pack(wellFormed(value)) : bytes;
}

/** Looks for `ED A0..BF 80..BF`. A number may match too, which only costs time. */
function mayHoldSurrogate(bytes: Uint8Array): boolean {
  // Buffer's own `indexOf` costs a call into C++, which is slow for short frames.
  const next = (from: number): number => Uint8Array.prototype.indexOf.call(bytes, 0xed, from);
  for (let at = next(0); at >= 0; at = next(at + 1)) {
    if ((bytes[at + 1] ?? 0) >> 5 === 0b101 && (bytes[at + 2] ?? 0) >> 6 === 0b10) return true;
  }
  return false;
}

function wellFormed(value: unknown): unknown {
  if (typeof value === 'string') return value.toWellFormed();
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(wellFormed);
  const isMap = value instanceof Map;
  if (!isMap && !isPlainObject(value)) return value;
  const entries = isMap ? [...value] : Object.entries(value);
  return new Map(entries.map(([key, item]) => [wellFormed(key), wellFormed(item)]));
}

/** Decodes exactly one value, and throws if the bytes are anything else. */
export function unpack(bytes: Uint8Array): unknown {
  return packr.unpack(bytes);
}
