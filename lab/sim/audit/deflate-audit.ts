/** Checks that a replica which has lost a compressed frame delivers a plain frame before it compresses again (rule A36). */

import type { Message, MessageOf } from '../../../src/wire/messages.js';

interface Listeners {
  readonly onSlice: (slice: MessageOf<'slice'>) => void;
  readonly onReceive: (message: Message) => void;
}

/** Follows one process. */
export class DeflateAudit {
  /** By peer, the connection whose compressed slices lack a receipt. */
  readonly #unconfirmed = new Map<string, symbol>();
  readonly #problems: Set<string>;
  readonly #features: Set<string>;

  constructor(problems: Set<string>, features: Set<string>) {
    this.#problems = problems;
    this.#features = features;
  }

  /** Returns the listeners of one connection. */
  listeners(): Listeners {
    const own = Symbol();
    let peer = '';
    /** The connection whose frame was unconfirmed when this one began. */
    let earlier: symbol | undefined;
    let [firstFrameEnd, lastDeflated] = [Infinity, 0];
    return {
      onSlice: ({ serial, isLast, isDeflated }) => {
        const followsLoss = earlier !== undefined && this.#unconfirmed.get(peer) === earlier;
        if (isLast) firstFrameEnd = Math.min(firstFrameEnd, serial);
        if (followsLoss) this.#features.add('lost compressed frames');
        if (!isDeflated) return;
        if (followsLoss)
          this.#problems.add(`A36: ${peer} gets a compressed frame after a lost one`);
        lastDeflated = serial;
        this.#unconfirmed.set(peer, own);
      },
      onReceive: (message) => {
        if (message.kind === 'hello' && message.role !== 'client' && peer === '') {
          peer = message.name;
          earlier = this.#unconfirmed.get(peer);
        }
        if (message.kind === 'receipt' && message.serial >= Math.max(firstFrameEnd, lastDeflated))
          this.#unconfirmed.delete(peer);
      },
    };
  }
}
