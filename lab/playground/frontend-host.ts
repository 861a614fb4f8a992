/** Runs a front-end core in virtual time, in the place of its driver. */

import { assert, InvariantError } from '../../src/base/assert.js';
import type { Name } from '../../src/base/ids.js';
import type { FrontendEvent } from '../../src/frontend/events.js';
import { emptyState, type FrontendState } from '../../src/frontend/state.js';
import { step } from '../../src/frontend/step.js';
import type { Message } from '../../src/wire/messages.js';
import type { WithoutTime } from '../cores/core.js';
import type { Flight } from '../cores/network.js';
import { WALL_MS } from '../cores/requests.js';
import type { FrontendName } from './cast.js';
import { orderingOf } from './cinema.js';
import { type Surroundings, timerFor } from './host.js';

/** Why a front end has not replied to a request yet. */
export type Awaited =
  /** Fewer than two replicas have acknowledged the update. */
  | 'copy'
  /** Only one replica has some of the records that the reply would name (rule A16). */
  | 'sharing'
  /** Too few replicas have reported to a fresh read. */
  | 'reports'
  | 'answer';

/** Lets a backup forward the second copy of a forced update at once (rule B15), so that released links keep their steps. */
const unbatched = <Sent extends Message>(message: Sent): Sent =>
  message.kind === 'update' && orderingOf(message.operation) === 'forced'
    ? { ...message, isPaired: undefined }
    : message;

export class FrontendHost {
  readonly name: FrontendName;
  readonly #state: FrontendState;
  readonly #surroundings: Surroundings;
  readonly #wake: (atMs: number) => void;

  constructor(name: FrontendName, firstRequestId: number, surroundings: Surroundings) {
    this.name = name;
    this.#state = emptyState({ name: name as Name, firstRequestId }, { trace: false });
    this.#surroundings = surroundings;
    this.#wake = timerFor(surroundings.time, () => this.#handle({ kind: 'tick' }));
  }

  /** Takes a request's id at the replicas, and returns null if the request is over. */
  awaitedFor(requestId: number): Awaited | null {
    const pending = this.#state.pending.get(requestId);
    if (pending === undefined) return null;
    if (this.#state.heldBack.has(pending)) return 'sharing';
    if (pending.kind === 'update') return pending.acknowledged.size < 2 ? 'copy' : 'answer';
    const lacksReports = pending.kind === 'query' && pending.level === 'fresh' && !pending.target;
    return lacksReports ? 'reports' : 'answer';
  }

  receive(flight: Flight): void {
    this.#handle(this.#eventOf(flight));
  }

  #eventOf({ link, parcel }: Flight): WithoutTime<FrontendEvent> {
    if (parcel === null) {
      const isReplica = this.#state.replicaByLink.has(link);
      return isReplica ? { kind: 'replica-down', link } : { kind: 'client-down', client: link };
    }
    switch (parcel.kind) {
      case 'hello':
        return { kind: 'client-up', client: link };
      case 'greeting': {
        const { counterpart } = parcel;
        assert(counterpart.role === 'replica', 'front ends never dial each other');
        return { kind: 'replica-up', link, name: counterpart.name, memberId: counterpart.memberId };
      }
      case 'configuration':
        return { kind: 'configuration', configuration: parcel.configuration, cut: parcel.cut };
      case 'client-update': {
        const update = { request: parcel, ordering: orderingOf(parcel.operation) };
        return { kind: 'client-update', client: link, ...update, hasPrecondition: false };
      }
      case 'client-query':
        return { kind: 'client-query', client: link, request: parcel };
      case 'acknowledged':
      case 'forced-answered':
      case 'answer':
      case 'collected':
      case 'declined':
      case 'heartbeat': {
        const wallMs = WALL_MS + this.#surroundings.time.nowMs;
        return { kind: 'replica-message', link, message: parcel, wallMs };
      }
      default:
        throw new InvariantError(`${this.name} was sent ${parcel.kind}`);
    }
  }

  /** Each event is a turn of its own, so requests are never gathered into groups. */
  #handle(event: WithoutTime<FrontendEvent>): void {
    const state = this.#state;
    this.#step(event);
    while (state.newQueries.length + state.gathered.length > 0) this.#step({ kind: 'turn-end' });
    // Cancelling a sale's second copy only saves work. It would add a step, and links count the steps.
    if (event.kind === 'replica-message' && event.message.kind === 'forced-answered')
      state.toCancel.clear();
    if (state.toCancel.size > 0) this.#step({ kind: 'flush' });
  }

  #step(event: WithoutTime<FrontendEvent>): void {
    const { time, network } = this.#surroundings;
    for (const effect of step(this.#state, { ...event, nowMs: time.nowMs })) {
      if (effect.kind === 'send') network.send(this.name, effect.link, unbatched(effect.message));
      else if (effect.kind === 'reply') network.send(this.name, effect.client, effect.message);
      else if (effect.kind === 'wake') this.#wake(effect.atMs);
    }
  }
}
