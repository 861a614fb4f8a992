/** Counts the comparisons under load that came to an end (rule A17). Without any, the lack of alarms proves little. */

import type { Message } from '../../../src/wire/messages.js';

export class CutCounter {
  /** How often both ends of a connection sent a hash of one position after a cut. */
  count = 0;

  /** Returns a listener for the messages of one connection. */
  listener(): (message: Message, isSent: boolean) => void {
    /** The positions of the hashes since this end has sent a cut. */
    let hashed: string[] | null = null;
    return (message, isSent) => {
      if (isSent && message.kind === 'state-cut' && message.step === 'cut') hashed = [];
      if (message.kind !== 'state-check' || hashed === null) return;
      if (message.hash === null) hashed = null;
      else if (!hashed.includes(message.position)) hashed.push(message.position);
      else {
        this.count++;
        hashed = null;
      }
    };
  }
}
