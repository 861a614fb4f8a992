/** Runs a session core in virtual time, in the place of the library's driver. */

import { assert } from '../../src/base/assert.js';
import type { SessionId } from '../../src/base/ids.js';
import type { SessionCall, SessionEffect, SessionEvent } from '../../src/client/session/events.js';
import { newSession, type SessionState } from '../../src/client/session/state.js';
import { stepSession } from '../../src/client/session/session.js';
import type { LinkId } from '../../src/replica/interface/events.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { WithoutTime } from '../cores/core.js';
import type { Flight } from '../cores/network.js';
import { WALL_MS } from '../cores/requests.js';
import type { ClientAction } from './actions.js';
import { type ClientName, FRONTENDS, type FrontendName } from './cast.js';
import { FILM } from './cinema.js';
import { type Surroundings, timerFor } from './host.js';

const TIMEOUT_MS = 10_000;

/** The end of a call. */
export type Outcome = Extract<SessionEffect, { readonly kind: 'updated' | 'answered' | 'failed' }>;

export interface ClientInit extends Surroundings {
  readonly name: ClientName;
  readonly frontend: FrontendName;
  readonly keepsTimestamps: boolean;
  readonly isOpen: (frontend: FrontendName) => boolean;
  readonly onOutcome: (outcome: Outcome) => void;
}

export class ClientHost {
  readonly name: ClientName;
  readonly session: SessionState;
  /** The front end that the client uses, or has last tried. */
  frontend: FrontendName;
  lastOutcome: Outcome | null = null;
  readonly #init: ClientInit;
  readonly #wake: (atMs: number) => void;
  #link: LinkId | null = null;
  #calls = 0;
  #outcomes = 0;

  constructor(init: ClientInit) {
    const { name, frontend, time } = init;
    this.name = name;
    this.frontend = frontend;
    this.#init = init;
    this.#wake = timerFor(time, () => this.#step({ kind: 'tick' }));
    const session = name as SessionId;
    this.session = newSession({ session, user: name, pipeline: false, hasOthers: true });
  }

  get openCalls(): number {
    return this.#calls - this.#outcomes;
  }

  perform(action: ClientAction): void {
    if (action.verb === 'forget') return this.#forget();
    const call = callOf(action, ++this.#calls);
    this.#step({ kind: 'call', call, wallMs: WALL_MS + this.#init.time.nowMs });
  }

  #forget(): void {
    this.session.prev = this.session.alternative = VectorTimestamp.zero;
  }

  /** Returns the front end to dial, or null if the client has a connection or reaches no front end. */
  nextFrontend(): FrontendName | null {
    const { network, isOpen } = this.#init;
    if (network.areConnected(this.name, this.frontend)) return null;
    const frontend = [this.frontend, ...FRONTENDS].find(isOpen) ?? null;
    this.frontend = frontend ?? this.frontend;
    return frontend;
  }

  receive({ link, parcel }: Flight): void {
    if (parcel?.kind === 'greeting') {
      this.#disconnect();
      this.#link = link;
      return this.#step({ kind: 'connected' });
    }
    if (link !== this.#link) return;
    if (parcel === null) return this.#disconnect();
    const { kind } = parcel;
    assert(
      kind === 'updated' || kind === 'answered' || kind === 'failed' || kind === 'restamp',
      `${this.name} was sent ${kind}`,
    );
    this.#step({ kind: 'message', message: parcel });
  }

  #disconnect(): void {
    if (this.#link === null) return;
    this.#link = null;
    this.#step({ kind: 'disconnected' });
  }

  /** Leaves a silent front end, if another front end can be reached. */
  #leave(): void {
    const { network, isOpen } = this.#init;
    const other = FRONTENDS.find((each) => each !== this.frontend && isOpen(each));
    if (other === undefined) return;
    network.sever(this.name, this.frontend);
    this.frontend = other;
    this.#disconnect();
  }

  #step(event: WithoutTime<SessionEvent>): void {
    const { time, network, onOutcome, keepsTimestamps } = this.#init;
    for (const effect of stepSession(this.session, { ...event, nowMs: time.nowMs })) {
      if (effect.kind === 'wake') this.#wake(effect.atMs);
      else if (effect.kind === 'leave') this.#leave();
      else if (effect.kind !== 'send') {
        this.#outcomes++;
        this.lastOutcome = effect;
        if (!keepsTimestamps) this.#forget();
        onOutcome(effect);
      } else if (this.#link !== null) network.send(this.name, this.#link, effect.message);
    }
  }
}

function callOf(action: ClientAction, call: number): SessionCall {
  const base = { call, timeoutMs: TIMEOUT_MS };
  const update = { ...base, kind: 'update', minCopies: 1, hasLookup: false } as const;
  if (action.verb === 'rate') {
    const args = { film: FILM, stars: action.stars };
    return { ...update, operation: 'rate', args, isForced: false };
  }
  if (action.verb === 'schedule')
    return { ...update, operation: 'schedule', args: { hour: action.hour }, isForced: false };
  if (action.verb === 'take')
    return { ...update, operation: 'take', args: { amount: 1 }, isForced: true };
  const consistency = action.verb === 'fresh' ? 'fresh' : 'causal';
  return { ...base, kind: 'query', operation: 'ratings', args: { film: FILM }, consistency };
}
