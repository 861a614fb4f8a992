/** Holds the lines of the event log that wait for a thin link, and counts those that it drops (rule A36). */

import { LIMITS } from '../../../base/limits.js';
import type { Events } from '../../../wire/messages.js';

export class WaitingEvents {
  readonly #messages: Events[] = [];
  #leftOut = 0;

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  add(message: Events): void {
    if (this.#messages.push(message) > LIMITS.waitingEventMessages)
      this.#leftOut += this.#messages.shift()?.events.length ?? 0;
  }

  /** Removes the oldest message. A line with the count precedes it if older lines were dropped. */
  next(): Events[] {
    const message = this.#messages.shift();
    if (message === undefined) return [];
    const [first] = message.events;
    if (first === undefined || this.#leftOut === 0) return [message];
    const line = { at: first.at, host: first.host, event: `${this.#leftOut} more lines left out` };
    this.#leftOut = 0;
    return [{ kind: 'events', events: [line] }, message];
  }
}
