/** The callers that wait for a front end's answers. The core knows each caller by its id, and treats all alike. */

import { TransientMap } from '../../base/collections/transient-map.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import type { ClientAnswer } from './admission.js';

export interface Caller {
  /** A socket sends many requests. Every other caller, such as a run that watches share, ends with its answer. */
  readonly kind: 'socket' | 'http' | 'shared-run' | 'lookup';
  answer(message: ClientAnswer): void;
  /** Called while a request takes long for a known reason, instead of a message to the caller's link. */
  onInTransit?(): void;
  /** Called instead of `answer` if the front end stops. */
  onStop?(): void;
}

export class Callers {
  readonly #links: Pick<Links, 'send' | 'reserveId'>;
  readonly #sockets = new Map<LinkId, Caller>();
  readonly #requests = new TransientMap<LinkId, Caller>();

  constructor(links: Pick<Links, 'send' | 'reserveId'>) {
    this.#links = links;
  }

  addSocket(link: LinkId): void {
    this.#sockets.set(link, {
      kind: 'socket',
      answer: (message) => this.#links.send(link, message),
    });
  }

  /** Adds a caller in this process, and returns its id. */
  add(caller: Caller): LinkId {
    const id = this.#links.reserveId();
    this.#requests.set(id, caller);
    return id;
  }

  /** Returns undefined if the caller has gone. */
  get(id: LinkId): Caller | undefined {
    return this.#sockets.get(id) ?? this.#requests.get(id);
  }

  delete(id: LinkId): void {
    if (!this.#sockets.delete(id)) this.#requests.delete(id);
  }

  stop(): void {
    for (const [id, caller] of [...this.#requests]) {
      this.#requests.delete(id);
      caller.onStop?.();
    }
  }
}
