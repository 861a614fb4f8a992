/** The watches at a front end. Equal queries of one user with equal claims share their answers. */

import { assert } from '../../../base/assert.js';
import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { Postponed } from '../../../frontend/events.js';
import type { WithCaller } from '../../../frontend/state.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { ClientQuery } from '../../../wire/messages.js';
import { type ClientAnswer, refusalOf } from '../admission.js';
import type { Callers } from '../callers.js';
import type { Guests } from '../guests.js';
import type { Differences } from './differences.js';
import { FollowedTables } from './followed-tables.js';
import { KeptValues } from './kept-values.js';
import { RunQueue } from './run-queue.js';
import { type Run, SharedQuery, type SharedQueryHost, type Watcher } from './shared-query.js';

/** A socket owns its watches. HTTP watches outlive their requests, so they share one owner. */
type OwnerId = LinkId | 'http';

/** A watch counts as one more for so many characters of arguments. */
const WEIGHT_LENGTH = 2048;

/** Notices have no acknowledgement, so they are repeated this often. */
const REPEAT_MS = 5000;

/** A session leaves a front end that is silent for 3 s, but retries after an error. */
const SESSION_PATIENCE_MS = 2000;

/** How often the requests in a queue are checked for the end of their patience. */
const EXPIRY_MS = 250;

interface LiveQueriesInit extends Pick<SharedQueryHost, 'moves' | 'answer'> {
  readonly scheduler: Scheduler;
  readonly callers: Pick<Callers, 'add' | 'get'>;
  readonly links: Pick<Links, 'send'>;
  readonly differences: Pick<Differences, 'sizeFor'>;
  readonly guests: Pick<Guests, 'watch'>;
  /** Passes a query to the core. */
  readonly run: (client: LinkId, request: ClientQuery) => void;
  readonly abort: (client: LinkId, requestId: number) => void;
}

interface Watch extends Watcher {
  readonly key: string;
  readonly query: SharedQuery;
  /** Ends the count of a guest's watch. */
  readonly release: (() => void) | null;
}

interface Owner {
  readonly watches: Map<number, Watch>;
  weight: number;
}

export class LiveQueries {
  readonly tables: FollowedTables;
  readonly #init: LiveQueriesInit;
  readonly #host: SharedQueryHost;
  readonly #owners = new Map<OwnerId, Owner>();
  readonly #queries = new Map<string, SharedQuery>();
  /** Watches that have not asked since the claims of their client changed. */
  readonly #outdated = new Set<Watch>();
  /** The queries that may have a watcher to remind, so that quiet watches cost no time. */
  readonly #toRemind = new Set<SharedQuery>();
  /** Aborts the run of each query that has become long (rule A49). */
  readonly #longRuns = new Map<SharedQuery, () => void>();
  readonly #localListeners = new Map<number, () => void>();
  /** Without a quorum, `fresh` runs last until their deadline. They must not hold up the others. */
  readonly #freshQueue = new RunQueue<SharedQuery>();
  readonly #otherQueue = new RunQueue<SharedQuery>();
  #weight = 0;
  #answeredBytes = 0;
  #willAdvance = false;
  #expiredAtMs = -Infinity;
  #wake: TimerHandle | null = null;
  #repeat: TimerHandle | null = null;

  constructor(init: LiveQueriesInit) {
    this.#init = init;
    this.tables = new FollowedTables(init.links);
    this.#host = {
      ...init,
      tables: this.tables,
      kept: new KeptValues(),
      runAlone: init.run,
      enqueue: (query, isUrgent) => {
        this.#queueOf(query).add(query, isUrgent);
        this.#advanceSoon();
      },
      offer: (query) => this.#queueOf(query).offer(query),
      mayAnswer: (client, { requestId }, value) => {
        this.#answeredBytes += init.differences.sizeFor(client, requestId, value);
        this.#advanceSoon();
        return this.#answeredBytes <= LIMITS.queueBytes;
      },
    };
  }

  /** Answers an admitted query of a watch, and notifies the watch when the answer changes. */
  ask(
    client: LinkId,
    request: WithCaller<ClientQuery>,
    { id, waitedMs }: NonNullable<ClientQuery['watch']>,
  ): void {
    const ownerId = this.#init.callers.get(client)?.kind === 'http' ? 'http' : client;
    const key = keyOf(request);
    const known = this.#owners.get(ownerId)?.watches.get(id);
    const watch = known?.key === key ? known : this.#add(client, ownerId, id, key, request);
    if (watch instanceof HearsayError)
      return this.#init.answer(client, refusalOf(request.requestId, watch));
    this.#outdated.delete(watch);
    const nowMs = this.#init.scheduler.monotonicMs();
    const isSession = ownerId !== 'http' && request.tracks === undefined;
    const patienceMs = Math.min(request.timeoutMs, isSession ? SESSION_PATIENCE_MS : Infinity);
    const sinceMs = nowMs - waitedMs;
    watch.query.ask(watch, { client, request, sinceMs, patientUntilMs: nowMs + patienceMs });
  }

  /** Sets the listener of an HTTP watch. Returns a function that ends the watch. */
  followLocally(onChange: () => void, id: number): () => void {
    this.#localListeners.set(id, onChange);
    return () => {
      this.#localListeners.delete(id);
      this.unwatch('http', id);
    };
  }

  unwatch(ownerId: OwnerId, id: number): void {
    const owner = this.#owners.get(ownerId);
    const watch = owner?.watches.get(id);
    if (owner === undefined || watch === undefined) return;
    const { key, query } = watch;
    owner.watches.delete(id);
    watch.release?.();
    this.#outdated.delete(watch);
    owner.weight -= weightOf(key);
    this.#weight -= weightOf(key);
    if (owner.watches.size === 0) this.#owners.delete(ownerId);
    query.remove(watch);
    if (query.isWatched) return;
    this.#queries.delete(key);
    this.#toRemind.delete(query);
    this.#queueOf(query).delete(query);
    this.#longRuns.get(query)?.();
  }

  /** Makes a client repeat its watches. Each then joins the shared query of the new claims. */
  onClaimsChanged(client: LinkId): void {
    for (const watch of this.#owners.get(client)?.watches.values() ?? []) {
      this.#outdated.add(watch);
      watch.notify();
    }
  }

  onClientDown(ownerId: OwnerId): void {
    for (const id of this.#owners.get(ownerId)?.watches.keys() ?? []) this.unwatch(ownerId, id);
  }

  /** The replica's last notices may be lost, and the remaining replicas may run another version of the service. */
  onReplicaDown(link: LinkId): void {
    this.tables.onReplicaDown(link);
    for (const query of this.#queries.values()) query.reset();
  }

  #onRunEnded(query: SharedQuery, run: Run, outcome: ClientAnswer): void {
    assert(outcome.kind === 'answered' || outcome.kind === 'failed', 'a shared run is a query');
    const { restMs }: Partial<Postponed> = outcome.kind === 'failed' ? outcome : {};
    this.#longRuns.delete(query);
    // The core is in the middle of a step, and the end of a run can start further queries.
    this.#init.scheduler.soon(() => {
      const queue = this.#queueOf(query);
      queue.onEnded(query);
      this.#advanceSoon();
      if (restMs === undefined || !query.isWatched) {
        queue.delete(query);
        return query.end(run, outcome);
      }
      const nowMs = this.#init.scheduler.monotonicMs();
      // A query that is postponed again and again may be running at every periodic check.
      query.expire(nowMs);
      queue.add(query, false);
      queue.rest(query, nowMs + restMs);
    });
  }

  close(): void {
    for (const ownerId of this.#owners.keys()) this.onClientDown(ownerId);
    this.#wake?.cancel();
    this.#repeat?.cancel();
  }

  /** Otherwise one lost notice would leave a watch at an old value for ever. */
  #repeatLater(): void {
    this.#repeat ??= this.#init.scheduler.after(REPEAT_MS, () => {
      this.#repeat = null;
      this.tables.followAgain();
      for (const query of this.#toRemind) if (!query.remind()) this.#toRemind.delete(query);
      for (const watch of this.#outdated) watch.notify();
      if (this.#queries.size > 0) this.#repeatLater();
    });
  }

  #add(
    client: LinkId,
    ownerId: OwnerId,
    id: number,
    key: string,
    request: ClientQuery,
  ): Watch | HearsayError {
    this.unwatch(ownerId, id);
    const owner = this.#owners.get(ownerId) ?? { watches: new Map<number, Watch>(), weight: 0 };
    const weight = weightOf(key);
    if (ownerId !== 'http' && owner.weight + weight > LIMITS.connectionWatches) {
      return new HearsayError(
        'TOO_LARGE',
        `a client may have ${LIMITS.connectionWatches} watches: end those that it does not need`,
      );
    }
    if (this.#weight + weight > LIMITS.frontendWatches) {
      return new HearsayError(
        'OVERLOADED',
        `this front end has ${LIMITS.frontendWatches} watches: add front ends`,
      );
    }
    const release = this.#init.guests.watch(client, weight);
    if (release instanceof HearsayError) return release;
    const query = this.#queries.get(key) ?? new SharedQuery(this.#host, request, topicOf(request));
    const notify = (): void => {
      this.#toRemind.add(query);
      if (ownerId === 'http') this.#localListeners.get(id)?.();
      else this.#init.links.send(ownerId, { kind: 'answer-changed', id });
    };
    const watch = { key, query, notify, release, hasAnswer: false };
    this.#queries.set(key, query);
    this.#owners.set(ownerId, owner);
    owner.watches.set(id, watch);
    owner.weight += weight;
    this.#weight += weight;
    this.#repeatLater();
    return watch;
  }

  /** Starts runs after the input of this turn, so that its requests and notices share them. */
  #advanceSoon(): void {
    if (this.#willAdvance) return;
    this.#willAdvance = true;
    this.#init.scheduler.soon(() => {
      this.#willAdvance = false;
      this.#answeredBytes = 0;
      this.#advance();
    });
  }

  #queueOf(query: SharedQuery): RunQueue<SharedQuery> {
    return query.needsQuorum ? this.#freshQueue : this.#otherQueue;
  }

  #advance(): void {
    const { scheduler } = this.#init;
    const nowMs = scheduler.monotonicMs();
    const isExpiryDue = nowMs >= this.#expiredAtMs + EXPIRY_MS;
    if (isExpiryDue) this.#expiredAtMs = nowMs;
    let wakeAtMs = Infinity;
    for (const queue of [this.#freshQueue, this.#otherQueue]) {
      if (isExpiryDue) for (const query of queue.queued()) query.expire(nowMs);
      for (const query of queue.take(nowMs)) this.#begin(query);
      if (queue.hasQueued)
        wakeAtMs = Math.min(wakeAtMs, nowMs + EXPIRY_MS, queue.restEndsAtMs(nowMs));
    }
    this.#wake?.cancel();
    if (wakeAtMs < Infinity) this.#wake = scheduler.after(wakeAtMs - nowMs, () => this.#advance());
  }

  #begin(query: SharedQuery): void {
    const run = query.begin();
    const answer = (outcome: ClientAnswer): void => this.#onRunEnded(query, run, outcome);
    const abort = (): void => {
      if (!this.#longRuns.delete(query)) return;
      this.#queueOf(query).onEnded(query);
      this.#advanceSoon();
      this.#init.abort(caller, run.request.requestId);
    };
    const onInTransit = (): void => {
      for (const client of query.waitingClients)
        this.#init.links.send(client, { kind: 'in-transit' });
      this.#longRuns.set(query, abort);
      // The core is in the middle of a step.
      if (!query.isWatched) this.#init.scheduler.soon(abort);
    };
    const caller = this.#init.callers.add({ kind: 'shared-run', answer, onInTransit });
    this.#init.run(caller, run.request);
  }
}

/** Admission has set `user` and `caller` from the token, so no answer reaches another user, or other claims. */
function keyOf(request: WithCaller<ClientQuery>): string {
  const { user, caller, consistency, acceptsOneCopy, tracks, seeks } = request;
  const options = [consistency, acceptsOneCopy, tracks, seeks];
  return JSON.stringify([user, caller?.claims, request.operation, ...options, request.args]);
}

const topicOf = ({ operation, args }: ClientQuery): string => JSON.stringify([operation, args]);

const weightOf = (key: string): number => Math.ceil(key.length / WEIGHT_LENGTH);
