/** Notes which forms of forced updates a run has had, and which replica is in the middle of a group (rules N6, N21, B15). */

import { mergedWritesOf } from '../../../src/engine/recorded/decision.js';
import { decodeWrites } from '../../../src/engine/recorded/format.js';
import type { MemberId } from '../../../src/base/ids.js';
import type { UpdateBody } from '../../../src/log/record.js';
import type { Message } from '../../../src/wire/messages.js';

/** The second element of an abbreviated removal is a number, where other writes name their table. */
const ABBREVIATION = /\],\[\d+,\d/;

export class DecisionFeatures {
  /** The replica that has last received several forced updates at once, or has sent several uncommitted decisions. */
  lastGroupAt: MemberId | null = null;
  readonly #features: Set<string>;

  constructor(features: Set<string>) {
    this.#features = features;
  }

  /** Returns a function that gets the frames of one connection of a replica, in both directions. */
  listener(): (messages: readonly Message[], self: MemberId | undefined) => void {
    const paired = new Set<number>();
    return (messages, self) => {
      let together = 0;
      for (const message of messages) {
        if (message.kind === 'update' && message.holders.length === 0) {
          together++;
          if (message.isPaired === true) paired.add(message.requestId);
        } else if (message.kind === 'cancel' && message.requestIds.some((id) => paired.has(id)))
          this.#features.add('cancelled second copies');
        else if (message.kind === 'forward') this.#features.add('forwarded copies');
        else if (message.kind === 'prepare' && message.view.owner === self) {
          const bodies = message.entries.flatMap((entry) =>
            entry.kind === 'update' && entry.seq > message.commit ? entry.body : [],
          );
          for (const body of bodies) this.#noteWrites(body);
          if (bodies.length > 1) this.#features.add('groups of decisions');
          together += bodies.length;
        }
      }
      if (together > 1) this.lastGroupAt = self ?? null;
    };
  }

  #noteWrites(body: UpdateBody): void {
    const text = mergedWritesOf(body);
    if (text === null) return;
    if (body.operation === 'dropBin' && ABBREVIATION.test(text))
      this.#features.add('abbreviated removals');
    if (decodeWrites(text, body.args).some(({ oldMs }) => oldMs !== undefined))
      this.#features.add('old imports');
  }
}
