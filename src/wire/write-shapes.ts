/** Remembers the shapes of recorded writes, so that a distant link sends each only once (rule A37). */

import { END_OF_SHAPE, isAlias, updatesIn } from '../log/record.js';
import type { Message } from './messages.js';
import { LIMITS } from '../base/limits.js';
import { type Copy, joinBytes, offsetsOf } from './byte-delta.js';

/** Node and browsers provide it, but the ECMAScript types do not. */
declare const TextEncoder: new () => { encode(text: string): Uint8Array };

const UTF8 = new TextEncoder();

export class SentShapes {
  /** The remembered shapes, one after another. */
  bytes: Uint8Array = new Uint8Array(0);

  /** Remembers the shapes of a frame's messages, and returns their places in the frame, in order. */
  copiesFor(frame: Uint8Array, messages: readonly Message[]): Copy[] {
    const shapes = shapesIn(messages).map((shape) => UTF8.encode(shape));
    const unknown = shapes.filter((shape) => offsetsOf(shape, this.bytes).length === 0);
    if (unknown.length > 0) {
      const all = joinBytes([this.bytes, ...unknown]);
      const kept = all.length <= LIMITS.shapeBytes ? all : joinBytes(shapes);
      if (kept.length > LIMITS.shapeBytes) return [];
      this.bytes = kept;
    }
    const copies = shapes.flatMap((shape) => {
      const from = offsetsOf(shape, this.bytes)[0] as number;
      return offsetsOf(shape, frame).map((at) => ({ at, from, length: shape.length }));
    });
    return copies.sort((one, other) => one.at - other.at);
  }
}

/** Returns the different shapes in the updates and the gossip among these messages. */
function shapesIn(messages: readonly Message[]): string[] {
  const shapes = new Set<string>();
  for (const writes of messages.flatMap(writesIn)) {
    const shape = writes?.slice(0, writes.indexOf(END_OF_SHAPE) + 1);
    if (shape) shapes.add(shape);
  }
  return [...shapes];
}

function writesIn(message: Message): (string | undefined)[] {
  if (message.kind === 'update')
    return [message, ...(message.more ?? [])].map(({ made }) => made?.writes);
  if (message.kind !== 'gossip') return [];
  return message.records.flatMap((record) =>
    isAlias(record) ? [] : updatesIn(record.body).map(({ writes }) => writes),
  );
}
