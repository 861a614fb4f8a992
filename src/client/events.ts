/** The connection events of a client. */

import { HearsayError } from '../base/errors.js';
import { show } from '../base/text/phrases.js';

export interface ClientEvents {
  /** A front end answers again, after the connection was lost. */
  readonly connected: { readonly frontend: string };
  /** Follows `connected` if the front end is a different one. The session keeps its guarantees. */
  readonly moved: { readonly frontend: string; readonly from: string };
  /** The connection was lost. Requests wait until their deadline. */
  readonly disconnected: { readonly frontend: string; readonly why: string };
  /** The client was closed, or gave up: `reconnect.giveUpMs`. */
  readonly closed: { readonly why: string };
}

export type ClientEvent = keyof ClientEvents;
export type ClientListener<Event extends ClientEvent> = (what: ClientEvents[Event]) => void;

type Listeners = { readonly [Event in ClientEvent]: Set<ClientListener<Event>> };

export class ConnectionEvents {
  readonly #listeners: Listeners = {
    connected: new Set(),
    moved: new Set(),
    disconnected: new Set(),
    closed: new Set(),
  };
  /** The front end used last. */
  #last: string | null = null;

  on<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): () => void {
    this.#of(event).add(listener);
    return () => this.off(event, listener);
  }

  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void {
    this.#of(event).delete(listener);
  }

  up(frontend: string): void {
    const from = this.#last;
    this.#last = frontend;
    this.#emit('connected', { frontend });
    if (from !== null && from !== frontend) this.#emit('moved', { frontend, from });
  }

  down(why: string): void {
    if (this.#last !== null) this.#emit('disconnected', { frontend: this.#last, why });
  }

  closed(why: string): void {
    this.#emit('closed', { why });
  }

  #of<Event extends ClientEvent>(event: Event): Listeners[Event] {
    const listeners: Listeners[Event] | undefined = this.#listeners[event];
    if (listeners !== undefined) return listeners;
    const known = Object.keys(this.#listeners).join(', ');
    throw new HearsayError('INVALID', `a client has the events ${known}, not ${show(event)}`);
  }

  /** A listener's error is thrown in a microtask, so that it cannot break the session. */
  #emit<Event extends ClientEvent>(event: Event, what: ClientEvents[Event]): void {
    for (const listener of [...this.#of(event)]) {
      try {
        listener(what);
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
