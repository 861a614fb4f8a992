/** Encodes and decodes frames. A frame with any malformed message is rejected whole, so other code sees only valid messages. */

import { assert } from '../base/assert.js';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { Declaration } from './declaration.js';
import type { Field } from './fields.js';
import { FrameReader, FrameWriter } from './frame.js';
import { type Hello, type Message, type MessageKind, MESSAGES } from './messages.js';
import { malformed, shown, tooLarge } from './unpack.js';
import { UNROLLED } from './unrolled.generated.js';
import { NEWEST_PROTOCOL } from './versions.js';

export { PROTOCOL_VERSIONS } from './versions.js';

/** The most values in a frame. Each value takes at least one byte. */
const FRAME_VALUES = LIMITS.messageBytes;

interface Codec {
  readonly number: number;
  readonly body: Field<unknown>;
}

const BY_KIND = new Map<string, Codec>();
const BY_NUMBER: (Codec | undefined)[] = [];

for (const [kind, declaration] of Object.entries<Declaration>(MESSAGES)) {
  const unrolled = UNROLLED[kind as MessageKind]?.(declaration as never);
  const codec = { number: declaration.number, body: unrolled ?? declaration.codec(kind) };
  assert(BY_NUMBER[codec.number] === undefined, `message number ${codec.number} is used twice`);
  BY_KIND.set(kind, codec);
  BY_NUMBER[codec.number] = codec;
}

/** A frame ends when its timestamps have this many entries, because each origin may take 64 bytes. */
const FRAME_ENTRIES = 8 * LIMITS.timestampEntries;

/**
 * Encodes messages, in order, as one frame or, past the limits, several. A single message above
 * LIMITS.messageBytes throws HearsayError TOO_LARGE. Messages and fields newer than `version` are left out.
 */
export function encodeFrames(
  all: readonly Message[],
  version: number = NEWEST_PROTOCOL,
): Uint8Array[] {
  const messages =
    version === NEWEST_PROTOCOL ? all : all.filter(({ kind }) => MESSAGES[kind].since <= version);
  const frames: Uint8Array[] = [];
  for (let from = 0; from < messages.length;) {
    const { frame, count } = encodeFrame(messages, from, version);
    if (frame.length <= LIMITS.messageBytes) frames.push(frame);
    else frames.push(...encodeHalves(messages.slice(from, from + count), frame.length, version));
    from += count;
  }
  return frames;
}

export function messageTooLarge(bytes: number): HearsayError {
  const [kilobytes, limit] = [Math.ceil(bytes / 1024), LIMITS.messageBytes / 1024];
  return new HearsayError(
    'TOO_LARGE',
    `a message of ${kilobytes} KiB is above the limit of ${limit} KiB; ask for less at a time`,
  );
}

/** Splits messages that are too large for one frame. */
function encodeHalves(messages: readonly Message[], bytes: number, version: number): Uint8Array[] {
  if (messages.length === 1) throw messageTooLarge(bytes);
  const half = messages.length >> 1;
  return [
    ...encodeFrames(messages.slice(0, half), version),
    ...encodeFrames(messages.slice(half), version),
  ];
}

/** Encodes as many messages as one frame may hold, starting at index `from`. */
function encodeFrame(
  messages: readonly Message[],
  from: number,
  version: number,
): { readonly frame: Uint8Array; readonly count: number } {
  const to = new FrameWriter(version);
  const encoded: unknown[] = [];
  const end = Math.min(messages.length, from + LIMITS.frameMessages);
  for (let at = from; at < end && to.entries < FRAME_ENTRIES; at++) {
    const message = messages[at] as Message;
    const { number, body } = BY_KIND.get(message.kind) as Codec;
    encoded.push([number, body.encode(message, to)]);
  }
  return { frame: to.pack(encoded), count: encoded.length };
}

/** Decodes a frame. Throws HearsayError INVALID, or TOO_LARGE past a limit. */
export function decodeFrame(bytes: Uint8Array): Message[] {
  let isUtf8 = true;
  const from = new FrameReader(bytes, FRAME_VALUES, () => {
    isUtf8 = false;
  });
  from.fields(3, 'a frame must be a list of origins, timestamps and messages');
  from.tables();
  const count = from.list('expected a list of messages');
  if (count > LIMITS.frameMessages) throw tooLarge(`more than ${LIMITS.frameMessages} messages`);
  const decoded: Message[] = [];
  while (decoded.length < count) decoded.push(decodeMessage(from));
  from.end();
  // A request must never run with altered text. A reply may lose a character.
  if (!isUtf8 && decoded.some(({ kind }) => kind.startsWith('client-'))) {
    throw malformed('a text of a request is not UTF-8');
  }
  return decoded;
}

function decodeMessage(from: FrameReader): Message {
  from.fields(2, 'a message must be a list of its number and its fields');
  const number = from.value();
  const known = typeof number === 'number' ? BY_NUMBER[number] : undefined;
  if (known === undefined) throw malformed(`unknown message type ${shown(number)}`);
  return known.body.read(from) as Message;
}

/** Returns the hello with which a frame begins. Returns null for any other frame, also a malformed one. */
export function helloIn(frame: Uint8Array): Hello | null {
  try {
    const [first] = decodeFrame(frame);
    return first?.kind === 'hello' ? first : null;
  } catch (error) {
    if (error instanceof HearsayError) return null;
    throw error;
  }
}
