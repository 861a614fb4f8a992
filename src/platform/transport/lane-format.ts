/**
 * The format of a WebSocket with lanes. A message is a sequence of pieces. Each piece begins with a big-endian
 * header: lane number (32 bits), kind (8 bits) and length (32 bits).
 */

import { closeMessage } from '../runtime/network-errors.js';

export const PIECE = {
  /** Begins a lane; no bytes. */
  open: 0,
  /** One frame. */
  frame: 1,
  /** One frame, which is the next message as a whole; no bytes here. */
  longFrame: 2,
  /** Ends a lane: a close code (16 bits) and words in UTF-8, as in a close frame of RFC 6455. */
  close: 3,
} as const;

export const HEAD_BYTES = 9;

const LANE_AT = 0;
const KIND_AT = 4;
const LENGTH_AT = 5;
const CODE_BYTES = 2;

export interface Piece {
  readonly lane: number;
  readonly kind: number;
  readonly bytes: Uint8Array;
}

/** Puts pieces into one message. */
export function joinPieces(pieces: readonly Piece[], length: number): Uint8Array {
  const message = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { lane, kind, bytes } of pieces) {
    message.writeUInt32BE(lane, at + LANE_AT);
    message.writeUInt8(kind, at + KIND_AT);
    message.writeUInt32BE(bytes.length, at + LENGTH_AT);
    message.set(bytes, at + HEAD_BYTES);
    at += HEAD_BYTES + bytes.length;
  }
  return message;
}

/** Returns the piece at this offset, or null if it is truncated. */
export function pieceAt(message: Uint8Array, at: number): Piece | null {
  const start = at + HEAD_BYTES;
  if (start > message.length) return null;
  const end = start + numberAt(message, at + LENGTH_AT);
  if (end > message.length) return null;
  return {
    lane: numberAt(message, at + LANE_AT),
    kind: message[at + KIND_AT] ?? 0,
    bytes: message.subarray(start, end),
  };
}

/** A DataView for each piece would take longer than all the rest. */
function numberAt(bytes: Uint8Array, at: number): number {
  const [a = 0, b = 0, c = 0, d = 0] = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
  return a * 0x1000000 + ((b << 16) | (c << 8) | d);
}

export function encodeEnd(code: number, words: string): Uint8Array {
  const text = Buffer.from(closeMessage(words), 'utf8');
  const bytes = Buffer.allocUnsafe(CODE_BYTES + text.length);
  bytes.writeUInt16BE(code);
  text.copy(bytes, CODE_BYTES);
  return bytes;
}

export function decodeEnd(bytes: Uint8Array): { readonly code: number; readonly words: string } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (buffer.length < CODE_BYTES) return { code: 0, words: '' };
  return { code: buffer.readUInt16BE(), words: buffer.toString('utf8', CODE_BYTES) };
}
