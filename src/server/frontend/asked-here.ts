/**
 * A front end for those in its own process, who have no connection to it: requests that come over HTTP. Each stands
 * for a client of its own, whose link is below 0: no connection has such a number.
 */

import { HearsayError } from '../../base/errors.js';
import { clusterClockMs } from '../../frontend/stamps.js';
import type { FrontendState } from '../../frontend/state.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { Visitor } from '../../ports/visitor.js';
import type { Stamp } from '../../timestamp/stamp.js';
import type { LinkId } from '../../runtime/links.js';
import type { Moves } from './moves.js';
import { type ClientAnswer, type ClientRequest, refusalOf } from './request-check.js';

export interface AskedHereInit {
  readonly scheduler: Scheduler;
  readonly state: FrontendState;
  readonly moves: Moves;
  /** The cluster that is served, as it is known now. */
  readonly clusterId: () => string;
  /** `visitor` has shown who he is; null: nobody asked. */
  readonly begin: (link: LinkId, request: ClientRequest, visitor: Visitor | null) => void;
  /** Nobody waits for the request of this link any more. */
  readonly giveUp: (link: LinkId) => void;
}

interface Asked {
  readonly requestId: number;
  readonly answer: (message: ClientAnswer) => void;
}

export class AskedHere {
  readonly #init: AskedHereInit;
  readonly #open = new Map<LinkId, Asked>();
  #last: LinkId = 0;
  #isClosed = false;

  constructor(init: AskedHereInit) {
    this.#init = init;
  }

  get clusterId(): string {
    return this.#init.clusterId();
  }

  /** What a new stamp has to be later than, and the clock that it goes by (rule A8). */
  get stamps(): { readonly latest: Stamp; readonly clockMs: number } {
    const { scheduler, state } = this.#init;
    const clockMs = clusterClockMs(state, scheduler.monotonicMs()) ?? scheduler.wallMs();
    return { latest: state.latest, clockMs };
  }

  /** Calls back when updates may have changed what a query answers, until the result is called. */
  follow(onMove: () => void): () => void {
    return this.#init.moves.follow(onMove);
  }

  /** Resolves with what ends the request, errors too; an aborted one may end never. */
  ask(
    request: ClientRequest,
    signal: AbortSignal,
    visitor: Visitor | null = null,
  ): Promise<ClientAnswer> {
    return new Promise((resolve) => {
      if (this.#isClosed) return resolve(stopping(request.requestId));
      const link = --this.#last;
      const giveUp = (): void => {
        if (this.#open.delete(link)) this.#init.giveUp(link);
      };
      const answer = (message: ClientAnswer): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(message);
      };
      this.#open.set(link, { requestId: request.requestId, answer });
      signal.addEventListener('abort', giveUp, { once: true });
      this.#init.begin(link, request, visitor);
    });
  }

  answer(link: LinkId, message: ClientAnswer): void {
    const asked = this.#open.get(link);
    this.#open.delete(link);
    asked?.answer(message);
  }

  /** Ends what is under way: what became of it is unknown. */
  close(): void {
    this.#isClosed = true;
    for (const [link, { requestId }] of this.#open) this.answer(link, stopping(requestId));
  }
}

const stopping = (requestId: number): ClientAnswer => ({
  ...refusalOf(requestId, new HearsayError('UNAVAILABLE', 'this front end is stopping')),
  definite: false,
});
