/** What a replica and its reader processes exchange. Pages travel through a pipe of their own, so that SQLite can wait for them. */

import { isError } from '../../base/any-realm.js';
import { LIMITS } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import { failureText } from '../../base/text/failure-text.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { ReaderEvent, ReaderJob } from '../../platform/ports/readers.js';
import { declinedCall } from '../../server/replica/state/service-state.js';
import { messageTooLarge } from '../../wire/codec.js';
import { FrameReader } from '../../wire/frame.js';
import { packWellFormed } from '../../wire/msgpack.js';
import type { ReaderBuild } from './reader-build.js';

/** A request on this pipe is a range as two float64, and the reply is the bytes of that range. */
export const PAGES_FD = 3;
export const RANGE_BYTES = 2 * Float64Array.BYTES_PER_ELEMENT;

/** Nothing is written to this pipe. It ends with the replica's process. */
export const LIFELINE_FD = 4;

export type JobMessage = Omit<ReaderJob, 'view'> & { readonly length: number };

export type ToReader = { readonly build: ReaderBuild } | { readonly job: JobMessage };

export type FromReader =
  | { readonly kind: 'ready' }
  | { readonly kind: 'unloadable'; readonly why: string }
  | { readonly kind: 'say'; readonly line: Parameters<EventSink['say']> }
  | { readonly kind: 'event'; readonly event: ReaderEvent; readonly isLarge: boolean };

/** Keeps all that the log and the console show of a thrown value, which may be impossible to clone. */
function packThrown(thrown: unknown): unknown {
  const message = failureText(thrown);
  return orElse(() => {
    if (!isError(thrown)) return message;
    const hint = 'hint' in thrown && { hint: failureText(thrown.hint) };
    return { message, stack: failureText(thrown.stack ?? thrown), ...hint };
  }, message);
}

const unpackThrown = (packed: unknown): unknown =>
  typeof packed === 'string' ? packed : Object.assign(new Error('thrown in a reader'), packed);

/** Encodes an answer as the wire does. So a huge answer never reaches the replica's thread. */
export function packEvent(event: ReaderEvent): ReaderEvent {
  if (event.kind === 'fault') return { ...event, error: packThrown(event.error) };
  if (event.kind !== 'result' || event.outcome.kind !== 'value') return event;
  const value = packWellFormed(event.outcome.value);
  if (value.length <= LIMITS.messageBytes) return { ...event, outcome: { kind: 'value', value } };
  return { ...event, outcome: declinedCall(messageTooLarge(value.length)) };
}

/** Throws HearsayError if a front end would reject the answer too. */
export function unpackEvent(event: ReaderEvent): ReaderEvent {
  if (event.kind === 'fault') return { ...event, error: unpackThrown(event.error) };
  if (event.kind !== 'result' || event.outcome.kind !== 'value') return event;
  const value = new FrameReader(event.outcome.value as Uint8Array, LIMITS.messageBytes).value();
  return { ...event, outcome: { kind: 'value', value } };
}
