/**
 * Messages to frames and back. Whatever came is checked here, once: past this file there are only
 * well-formed messages. A frame that is not is refused as a whole, with words that say what was wrong.
 */

import { assert } from '../base/assert.js';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import { CODECS } from './codecs.js';
import type { Field } from './fields.js';
import { FREQUENT } from './frequent.js';
import { FrameReader, FrameWriter } from './frame.js';
import type { Message, MessageKind } from './messages.js';
import { malformed, shown, tooLarge } from './unpack.js';
import { NEWEST_PROTOCOL } from './versions.js';

export { PROTOCOL_VERSIONS } from './versions.js';

/** Values in a frame: our own are of LIMITS.messageBytes at most, and each value is a byte at least. */
const FRAME_VALUES = LIMITS.messageBytes;

/** A codec with its message type forgotten: the tables below only put kind and codec together. */
interface AnyCodec {
  readonly number: number;
  readonly since?: number;
  readonly body: Field<unknown>;
}

const BY_KIND = CODECS as unknown as Readonly<Record<MessageKind, AnyCodec>>;

const KINDS = Object.keys(CODECS) as MessageKind[];

type Write = (message: Message, to: FrameWriter) => void;
type Read = (from: FrameReader) => Message;

const WRITERS = {} as Record<MessageKind, Write>;
/** By the numbers of the messages. */
const READERS: (Read | undefined)[] = [];

for (const kind of KINDS) {
  const { number, body } = BY_KIND[kind];
  const frequent = FREQUENT[kind] as { readonly write: Write; readonly read: Read } | undefined;
  assert(READERS[number] === undefined, `message number ${number} is used twice`);
  WRITERS[kind] = frequent?.write ?? ((message, to) => body.write(message, to));
  READERS[number] = frequent?.read ?? ((from) => withKind(kind, body.read(from)));
}

/** A copy with `kind` in it would take as long as reading the fields does. */
function withKind(kind: MessageKind, message: unknown): Message {
  (message as { kind: MessageKind }).kind = kind;
  return message as Message;
}

/** A frame ends where its timestamps have so many entries: their names alone may be 64 bytes each. */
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
    version === NEWEST_PROTOCOL
      ? all
      : all.filter(({ kind }) => (BY_KIND[kind].since ?? 0) <= version);
  const frames: Uint8Array[] = [];
  for (let from = 0; from < messages.length; ) {
    const { frame, count } = encodeFrame(messages, from, version);
    const taken = messages.slice(from, from + count);
    if (frame.length <= LIMITS.messageBytes) frames.push(frame);
    else frames.push(...encodeHalves(taken, frame.length, version));
    from += count;
  }
  return frames;
}

/** Messages that are too large for one frame, in two or more. */
function encodeHalves(messages: readonly Message[], bytes: number, version: number): Uint8Array[] {
  if (messages.length === 1) {
    const kilobytes = Math.ceil(bytes / 1024);
    const limit = LIMITS.messageBytes / 1024;
    throw new HearsayError(
      'TOO_LARGE',
      `a message of ${kilobytes} KiB is above the limit of ${limit} KiB; ask for less at a time`,
    );
  }
  const half = messages.length >> 1;
  return [
    ...encodeFrames(messages.slice(0, half), version),
    ...encodeFrames(messages.slice(half), version),
  ];
}

/** One frame of as many messages as go into it, from `from` on. */
function encodeFrame(
  messages: readonly Message[],
  from: number,
  version: number,
): { readonly frame: Uint8Array; readonly count: number } {
  const to = new FrameWriter();
  to.version = version;
  let count = 0;
  while (from + count < messages.length) {
    const message = messages[from + count] as Message;
    to.list(2);
    to.number(BY_KIND[message.kind].number);
    WRITERS[message.kind](message, to);
    count++;
    if (count === LIMITS.frameMessages || to.entries >= FRAME_ENTRIES) break;
  }
  return { frame: to.whole(1, count), count };
}

/** Decodes a frame; throws HearsayError INVALID, or TOO_LARGE past a limit, that says what was wrong. */
export function decodeFrame(bytes: Uint8Array): Message[] {
  let isText = true;
  const from = new FrameReader(bytes, FRAME_VALUES, () => {
    isText = false;
  });
  from.fields(3, 'a frame must be a list of origins, timestamps and messages');
  from.tables();
  const count = from.list('a list of messages is wanted');
  if (count > LIMITS.frameMessages) throw tooLarge(`more than ${LIMITS.frameMessages} messages`);
  const decoded: Message[] = [];
  while (decoded.length < count) decoded.push(decodeMessage(from));
  from.end();
  // Nothing that somebody asks for may be done with another text; words of an answer may have lost a letter.
  if (!isText && decoded.some(({ kind }) => kind.startsWith('client-'))) {
    throw malformed('a text of a request is no UTF-8');
  }
  return decoded;
}

function decodeMessage(from: FrameReader): Message {
  from.fields(2, 'a message must be a list of its number and its fields');
  const number = from.value();
  const known = typeof number === 'number' ? READERS[number] : undefined;
  if (known === undefined) throw malformed(`unknown message type ${shown(number)}`);
  return known(from);
}
