/** Joins slices into frames (rule A36). A missing slice loses its frame, which the protocol treats like any lost frame. */

import { Inflate } from 'fflate';
import { HearsayError, thrownText } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { MessageOf } from '../../../wire/messages.js';
import { malformed, tooLarge } from '../../../wire/unpack.js';

/** DEFLATE expands at most a thousandfold, so the size is checked at least every 8 MB. */
const INFLATED_AT_ONCE = 8192;

export class SliceReader {
  #frame = new GrowingFrame();
  #nextIndex = 0;
  #serial = 0;

  /** Returns the frame that this slice completes, or null. Throws HearsayError. */
  read({ serial, index, isLast, isDeflated, bytes }: MessageOf<'slice'>): Uint8Array | null {
    if (serial <= this.#serial) return null;
    if (index === 0) this.#frame = new GrowingFrame();
    else if (index !== this.#nextIndex || serial !== this.#serial + 1) return null;
    this.#serial = serial;
    this.#nextIndex = isLast ? 0 : index + 1;
    this.#frame.append(bytes);
    if (!isLast) return null;
    const joined = this.#frame.bytes;
    this.#frame = new GrowingFrame();
    return isDeflated ? inflate(joined) : joined;
  }
}

class GrowingFrame {
  #buffer = new Uint8Array(0);
  #length = 0;

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  append(bytes: Uint8Array): void {
    const length = this.#length + bytes.length;
    if (length > LIMITS.messageBytes)
      throw tooLarge(`a sliced frame of more than ${LIMITS.messageBytes} bytes`);
    if (length > this.#buffer.length) {
      const buffer = new Uint8Array(Math.max(length, 2 * this.#length));
      buffer.set(this.bytes);
      this.#buffer = buffer;
    }
    this.#buffer.set(bytes, this.#length);
    this.#length = length;
  }
}

function inflate(deflated: Uint8Array): Uint8Array {
  const frame = new GrowingFrame();
  const stream = new Inflate((bytes) => frame.append(bytes));
  try {
    for (let at = 0; at < deflated.length; at += INFLATED_AT_ONCE) {
      const end = at + INFLATED_AT_ONCE;
      stream.push(deflated.subarray(at, end), end >= deflated.length);
    }
  } catch (error) {
    if (error instanceof HearsayError) throw error;
    throw malformed(`a sliced frame is not in DEFLATE format (${thrownText(error)})`);
  }
  return frame.bytes;
}
