/**
 * The driver of the session core: turns calls and the link's events into the core's events, and performs its effects.
 * Real and simulated clients differ only in their components.
 */

import { unreachable } from '../base/assert.js';
import { HearsayError, mayRetryRequest } from '../base/errors.js';
import type { SessionId } from '../base/ids.js';
import { withoutSecrets } from '../base/text/secrets.js';
import { newSessionId } from '../base/session-owner.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import { CoreLoop } from '../platform/runtime/core-loop.js';
import { BatchQuestions } from '../platform/runtime/batch-questions.js';
import { ABOVE_CORE_IDS, Questions } from '../platform/runtime/questions.js';
import type { FrontendHello, FrontendToClient } from '../wire/messages.js';
import { unlessAborted } from './abortable.js';
import type { ClientOptions, QueryResult, UpdateResult } from './api.js';
import { checkCall } from './checks.js';
import { ConnectionEvents } from './events.js';
import type { ClientComponents } from './frontend-connection.js';
import { DISCONNECTED, errorOf, Link } from './link.js';
import type { LoginOptions } from './login.js';
import type { SessionCall, SessionEffect, SessionEvent } from './session/events.js';
import { hasPast, newSession, type SessionState } from './session/state.js';
import { stepSession } from './session/session.js';
import { EventSubscription, WatchedQueries } from './watches.js';

/** A caller that is an async function takes two microtasks to adopt the promise that it returns. */
async function onceAwaited(run: () => void): Promise<void> {
  await Promise.resolve();
  await Promise.resolve();
  run();
}

export class SessionDriver {
  readonly state: SessionState;
  readonly link: Link;
  readonly batches: BatchQuestions;
  readonly watched: WatchedQueries;
  readonly log = new EventSubscription((on) => this.link.connection.send({ kind: 'watch', on }));
  readonly events = new ConnectionEvents();
  readonly #components: ClientComponents;
  readonly #loop: CoreLoop<SessionEvent, SessionEffect>;
  /** Queries and updates. The session core retries them and enforces their deadlines. */
  readonly #calls = new Questions<QueryResult | UpdateResult>();
  readonly #aborted: number[] = [];
  /** The call whose promise the program has not received yet, or 0. */
  #beginning = 0;
  #closedWhy = '';
  #problem = 'no attempt was made';
  /** The wait for the first front end. */
  #readiness: { readonly timer: TimerHandle; end(error?: HearsayError): void } | null = null;

  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    session: SessionId,
    options: LoginOptions & Required<ClientOptions>,
  ) {
    const { scheduler, random } = components;
    const { user, pipeline } = options;
    const state = newSession({ session, user, pipeline, hasOthers: addresses.length > 1 });
    const loop = new CoreLoop<SessionEvent, SessionEffect>(scheduler, {
      step: (event) => stepSession(state, event),
      perform: (effects) => {
        for (const effect of effects) this.#perform(effect);
        return null;
      },
    });
    this.state = state;
    this.#components = components;
    this.#loop = loop;
    this.batches = new BatchQuestions(scheduler);
    this.link = new Link({
      components,
      addresses,
      options,
      firstId: ABOVE_CORE_IDS,
      hasPast: () => hasPast(state),
      mayMove: (isOverdue, hasQuestions) => !hasQuestions && (isOverdue || this.#calls.size === 0),
      onUp: (hello, address) => this.#onUp(hello, address),
      onDown: (why) => {
        this.events.down(why);
        this.batches.failAll(DISCONNECTED);
        loop.handle({ kind: 'disconnected', nowMs: loop.nowMs() });
      },
      onMessage: (message) => this.#onMessage(message),
      onRefused: (why) => {
        loop.handle({ kind: 'unauthorized', why, nowMs: loop.nowMs() });
        this.watched.moved();
      },
      onDelay: (why) => loop.handle({ kind: 'passed-by', why, nowMs: loop.nowMs() }),
      onProblem: (why) => (this.#problem = why),
      onRejected: (error) => this.#readiness?.end(error),
      onGiveUp: (why) => void this.close(why),
      onClusterChanged: (why, isRestored, isRefilled) => {
        const nowMs = loop.nowMs();
        if (isRestored) return loop.handle({ kind: 'cluster-restored', why, isRefilled, nowMs });
        loop.handle({ kind: 'cluster-changed', session: newSessionId(random, user), why, nowMs });
      },
    });
    this.watched = new WatchedQueries(scheduler, this.link.connection);
  }

  readonly isOpen = (): boolean => !this.#loop.isStopped;

  ready(timeoutMs: number): Promise<void> {
    const { connection } = this.link;
    if (connection.address !== null) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const end = (error?: HearsayError): void => {
        timer.cancel();
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = this.#components.scheduler.after(timeoutMs, () => {
        const given = connection.configured.map(withoutSecrets);
        const where = given.length === 0 ? '' : ` at ${given.join(', ')}`;
        end(new HearsayError('UNAVAILABLE', `no front end${where}: ${this.#problem}`));
      });
      this.#readiness = { timer, end };
    });
  }

  /** Passes a query or update to the session core. Rejects with the error that ends it, or that `make` throws. */
  call<Result extends QueryResult | UpdateResult>(
    signal: AbortSignal | undefined,
    make: (call: number) => SessionCall,
  ): Promise<Result> {
    let callId = 0;
    const send = (id: number): void => {
      if (this.#loop.isStopped) throw new HearsayError('UNAVAILABLE', this.#closedWhy);
      this.link.login.beforeRequest();
      callId = id;
      const call = make(id);
      checkCall(call);
      const wallMs = this.#components.scheduler.wallMs();
      this.#beginning = id;
      this.#loop.handle({ kind: 'call', call, wallMs, nowMs: this.#loop.nowMs() });
      this.#beginning = 0;
    };
    return unlessAborted(
      signal,
      () => this.#calls.ask<Result>(send),
      () => this.#abort(callId),
    );
  }

  async close(why: string): Promise<void> {
    if (this.#loop.isStopped) return;
    this.#loop.handle({ kind: 'closed', nowMs: this.#loop.nowMs() });
    this.#loop.stop();
    this.#closedWhy = why;
    this.#readiness?.timer.cancel();
    this.watched.close();
    this.batches.failAll(why);
    this.events.closed(why);
    await Promise.all([this.link.close(why), this.#components.discovery?.close() ?? null]);
  }

  /** Aborts the newest call first. Otherwise ending an older one would send the next in the queue. */
  #abort(callId: number): void {
    if (this.#aborted.push(callId) > 1) return;
    queueMicrotask(() => {
      for (const call of this.#aborted.splice(0).sort((one, other) => other - one)) {
        this.#loop.handle({ kind: 'aborted', call, nowMs: this.#loop.nowMs() });
      }
    });
  }

  #onUp(hello: FrontendHello, address: string): void {
    this.#readiness?.end();
    this.events.up(address);
    this.log.connected();
    this.watched.moved();
    const nowMs = this.#loop.nowMs();
    const wayMs = nowMs - this.link.connection.helloAtMs;
    const wallMs = this.#components.scheduler.wallMs();
    const { clockMs } = hello;
    const clock = clockMs === undefined ? {} : { clock: { clockMs, wallMs } };
    this.#loop.handle({ kind: 'connected', wayMs, ...clock, nowMs });
  }

  #onMessage(message: FrontendToClient): void {
    switch (message.kind) {
      case 'updated':
      case 'answered':
      case 'restamp':
      case 'looked-up':
      case 'failed':
        if (message.requestId < ABOVE_CORE_IDS)
          this.#loop.handle({ kind: 'message', message, nowMs: this.#loop.nowMs() });
        else if (message.kind === 'failed') this.batches.end(message.requestId, errorOf(message));
        return;
      case 'in-transit':
        return this.#loop.handle({ kind: 'heard', nowMs: this.#loop.nowMs() });
      case 'changes':
        return this.batches.onPiece(message);
      case 'frontends': {
        const { hasOthers } = this.link.connection;
        return this.#loop.handle({ kind: 'frontends', hasOthers, nowMs: this.#loop.nowMs() });
      }
      case 'answer-changed':
        return this.watched.changed(message.id);
      case 'events':
        return this.log.tell(message.events);
      // The link handles these.
      case 'status-report':
      case 'members-changed':
      case 'backup-part':
      case 'file-reply':
      case 'time':
      case 'token-expiring':
      case 'quiet':
        return;
      default:
        unreachable(message);
    }
  }

  #perform(effect: SessionEffect): void {
    switch (effect.kind) {
      case 'send':
        return this.link.connection.send(effect.message);
      case 'updated': {
        const { result, copies, timestamp, repeated } = effect.message;
        const done = { id: effect.id, result, copies, timestamp: timestamp.toJSON() };
        const reply = repeated === true ? { ...done, repeated } : done;
        return void this.#calls.end(effect.call, reply);
      }
      case 'answered': {
        const { value, guarantee, timestamp, digest, difference } = effect.message;
        const result = { value, guarantee, timestamp: timestamp.toJSON() };
        const reply = digest === undefined ? result : { digest, difference, ...result };
        return void this.#calls.end(effect.call, reply);
      }
      case 'failed': {
        const { code, message, definite, timestamp, issues } = effect.error;
        const place = timestamp === undefined ? {} : { timestamp: timestamp.toJSON() };
        const retriable = mayRetryRequest(code);
        const error = new HearsayError(code, message, { definite, retriable, issues, ...place });
        const reject = (): void => void this.#calls.end(effect.call, error);
        // Node tracks a promise that is rejected before its caller awaits it, which makes each refusal slow.
        const isEarly = code === 'OVERLOADED' && effect.call === this.#beginning;
        return isEarly ? void onceAwaited(reject) : reject();
      }
      case 'leave':
        if (effect.why === undefined) return this.link.connection.leaveIfPossible();
        return this.link.connection.leave(effect.why);
      case 'wake':
        return this.#loop.wakeAt(effect.atMs);
      default:
        unreachable(effect);
    }
  }
}
