/**
 * One query of one user, with all its watchers (rule A23). It runs again when a table that it read has changed, and
 * notifies the watchers that have another value. Those then ask for the answer.
 */

import { ERROR_CODES } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { BUILT_IN_WORK } from '../../../base/text/built-in-work.js';
import type { TrackedAnswer, TrackedFailure } from '../../../frontend/events.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { QueryPace } from '../../../platform/runtime/query-pace.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { Answered, ClientQuery, Failed } from '../../../wire/messages.js';
import { answerDigestOf } from './answer-digest.js';
import type { FollowedTables, Notice } from './followed-tables.js';
import type { KeptValues } from './kept-values.js';
import type { Moves } from './moves.js';

/** The least time of a run for which no request waits. */
const RUN_TIMEOUT_MS = 10_000;

/** An answer whose tables are unknown is checked this often. */
const POLL_MS = 5000;

/** An answer from a lagging replica is checked this often, for this long after the change that it lacks. */
const LAG_POLL_MS = 1000;
const LAG_PATIENCE_MS = 60_000;

export interface Watcher {
  readonly notify: () => void;
  hasAnswer: boolean;
}

export interface WatchRequest {
  readonly client: LinkId;
  readonly request: ClientQuery;
  /** The reader has waited since this time, so any run that began later is fresh enough. */
  readonly sinceMs: number;
  /** The request fails if it still waits for a run to start at this time. */
  readonly patientUntilMs: number;
}

/** What all shared queries of a front end have in common. */
export interface SharedQueryHost {
  readonly scheduler: Scheduler;
  readonly tables: FollowedTables;
  readonly moves: Pick<Moves, 'follow'>;
  readonly kept: KeptValues;
  /** Calls the query's `begin` when there is room, and `end` with the result. A postponed run begins again. */
  enqueue(query: SharedQuery, isUrgent: boolean): void;
  /** Like `enqueue`, but only if an equal query of another user runs. */
  offer(query: SharedQuery): void;
  /** Returns false if too many bytes were answered in this turn. */
  mayAnswer(client: LinkId, request: ClientQuery, value: unknown): boolean;
  answer(client: LinkId, message: Answered | Failed): void;
  /** Runs a request like any other query. */
  runAlone(client: LinkId, request: ClientQuery): void;
}

interface Result {
  readonly answer: Answered;
  readonly beganMs: number;
  readonly digest: string;
  readonly bytes: number;
}

export interface Run {
  readonly request: ClientQuery;
  readonly beganMs: number;
  /** The latest notice before the run. */
  readonly serial: number;
  /** The requests that arrived before the run. */
  readonly waiting: ReadonlySet<WatchRequest>;
}

export class SharedQuery {
  readonly operation: string;
  readonly topic: string;
  readonly #host: SharedQueryHost;
  readonly #request: ClientQuery;
  readonly #pace = new QueryPace();
  readonly #watchers = new Set<Watcher>();
  readonly #waiting = new Map<Watcher, WatchRequest>();
  /** The watchers to notify, each with the digest of its value if known. A watcher leaves when it is notified. */
  readonly #listening = new Map<Watcher, string | null>();
  #kept: Result | null = null;
  #tables: readonly string[] = [];
  #timestamp = VectorTimestamp.zero;
  #unfollowMoves: (() => void) | null = null;
  /** When the answer has to be checked. */
  #dueAtMs = Infinity;
  #timer: TimerHandle | null = null;
  /** A long query needs the time that its watchers have allowed. */
  #runTimeoutMs = RUN_TIMEOUT_MS;
  #isBusy = false;
  /** Since when the answers lack a reported change, without the watchers having asked for themselves. */
  #lagsSinceMs: number | null = null;

  constructor(host: SharedQueryHost, first: ClientQuery, topic: string) {
    const { alternative: _, ...request } = first;
    this.operation = first.operation;
    this.topic = topic;
    this.#host = host;
    // With one session's dependencies, a lost update of that session could stall all watchers.
    this.#request = { ...request, prev: VectorTimestamp.zero };
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0;
  }

  /** The clients whose requests wait for a run. */
  get waitingClients(): Set<LinkId> {
    return new Set([...this.#waiting.values()].map(({ client }) => client));
  }

  get needsQuorum(): boolean {
    return this.#request.consistency === 'fresh';
  }

  ask(watcher: Watcher, asked: WatchRequest): void {
    // A watcher that listens keeps listening: its request may be a duplicate, whose answer the client ignores.
    this.#watchers.add(watcher);
    this.#runTimeoutMs = Math.max(this.#runTimeoutMs, asked.request.timeoutMs);
    if (this.#kept !== null && serves(this.#kept, asked)) {
      this.#serve(watcher, asked, this.#kept);
      return this.#plan();
    }
    this.#waiting.set(watcher, asked);
    this.#start(!watcher.hasAnswer);
  }

  remove(watcher: Watcher): void {
    const asked = this.#waiting.get(watcher);
    this.#watchers.delete(watcher);
    this.#waiting.delete(watcher);
    this.#listening.delete(watcher);
    // A client leaves a front end that owes it an answer.
    if (asked !== undefined) this.#refuse(asked, 'the watch has ended');
    if (this.isWatched) return;
    this.#timer?.cancel();
    this.#keep(null);
    this.#follow([]);
  }

  /** Notifies the watchers again that have not asked since their notice. Returns false if all watchers listen. */
  remind(): boolean {
    if (this.#listening.size === this.#watchers.size) return false;
    for (const watcher of this.#watchers) {
      if (!this.#listening.has(watcher) && !this.#waiting.has(watcher)) watcher.notify();
    }
    return true;
  }

  /** Fails the requests that have waited too long in the queue. The query keeps its position for their retries. */
  expire(nowMs: number): void {
    for (const [watcher, asked] of this.#waiting) {
      if (nowMs < asked.patientUntilMs) continue;
      this.#waiting.delete(watcher);
      const builtIn = BUILT_IN_WORK.get(this.operation);
      const cause =
        builtIn === undefined
          ? `too many watches of ${this.operation} wait for the replicas`
          : `${builtIn.what} waits too long for the replicas`;
      const remedy = `check their status, ${builtIn?.remedy ?? 'add an index'}, or try again`;
      this.#refuse(asked, `${cause}; ${remedy}`);
    }
  }

  /** After OVERLOADED, a session would hold back its other queries too. */
  #refuse({ client, request }: WatchRequest, message: string): void {
    const { requestId } = request;
    this.#host.answer(client, {
      kind: 'failed',
      requestId,
      code: 'UNAVAILABLE',
      message,
      definite: true,
    });
  }

  /** Drops the answer and runs again, whatever the tables did. */
  reset(): void {
    this.#keep(null);
    this.#invalidate();
  }

  begin(): Run {
    const { scheduler, tables } = this.#host;
    const waiting = new Set(this.#waiting.values());
    let timeoutMs: number = waiting.size === 0 ? this.#runTimeoutMs : LIMITS.queryTimeoutMs;
    for (const { request } of waiting) timeoutMs = Math.min(timeoutMs, request.timeoutMs);
    this.#timer?.cancel();
    this.#isBusy = true;
    this.#dueAtMs = Infinity;
    return {
      request: { ...this.#request, timeoutMs },
      beganMs: scheduler.monotonicMs(),
      serial: tables.serial,
      waiting,
    };
  }

  end(run: Run, outcome: TrackedAnswer | TrackedFailure): void {
    if (!this.isWatched) return;
    const nowMs = this.#host.scheduler.monotonicMs();
    const served = [...this.#waiting].filter(
      ([, asked]) =>
        run.waiting.has(asked) ||
        (outcome.kind === 'answered' && serves({ answer: outcome, beganMs: run.beganMs }, asked)),
    );
    if (outcome.kind === 'failed' && ERROR_CODES[outcome.code].retriable) {
      this.#pace.onFailure(nowMs);
      this.#dueAtMs = -Infinity;
      for (const [watcher, { client, request }] of served) {
        this.#waiting.delete(watcher);
        this.#host.answer(client, { ...outcome, requestId: request.requestId });
      }
    } else {
      // A refusal is never shared: it may be older than what a session has seen.
      const answer = outcome.kind === 'failed' ? null : outcome;
      const result = answer && resultOf(answer, run);
      this.#pace.onRun(run.beganMs, nowMs);
      this.#keep(result);
      const basis = outcome.kind === 'failed' ? outcome.basis : outcome;
      this.#follow(basis?.tables);
      this.#timestamp = basis?.timestamp ?? VectorTimestamp.zero;
      const pollAtMs = basis?.tables === undefined ? nowMs + POLL_MS : Infinity;
      this.#dueAtMs = Math.min(this.#dueAtMs, pollAtMs, this.#dueAfter(run, nowMs));
      this.#notify(this.#hasLagged(answer, nowMs) ? null : result);
      for (const [watcher, asked] of served) this.#serve(watcher, asked, result);
    }
    this.#isBusy = false;
    this.#plan();
  }

  /**
   * Returns true once a second while causal answers lack a change. The change may be a watcher's own update, which a
   * replica fetches only for a request with that watcher's `prev`.
   */
  #hasLagged(answer: Answered | null, nowMs: number): boolean {
    const lags =
      answer?.guarantee === 'causal' && this.#missed.some((notice) => isAwaited(notice, nowMs));
    this.#lagsSinceMs = lags ? (this.#lagsSinceMs ?? nowMs) : null;
    if (this.#lagsSinceMs === null || nowMs - this.#lagsSinceMs < LAG_POLL_MS) return false;
    this.#lagsSinceMs = nowMs;
    return true;
  }

  /** Notifies the watchers that have another value, or all of them without a result. */
  #notify(result: Result | null): void {
    for (const [watcher, digest] of this.#listening) {
      if (digest === result?.digest) continue;
      this.#listening.delete(watcher);
      watcher.notify();
    }
  }

  #serve(watcher: Watcher, { client, request }: WatchRequest, result: Result | null): void {
    const isShared =
      result !== null &&
      covers(result.answer, request) &&
      this.#host.mayAnswer(client, request, result.answer.value);
    watcher.hasAnswer = true;
    this.#waiting.delete(watcher);
    this.#listening.set(watcher, isShared ? result.digest : null);
    if (isShared) this.#host.answer(client, { ...result.answer, requestId: request.requestId });
    // Only changes after the shared answer are announced, so this answer must not be older.
    else this.#host.runAlone(client, notBefore(request, this.#timestamp));
  }

  /** The tables of an answer are known only now, so the notices that came during the run are checked here. */
  #dueAfter(run: Run, nowMs: number): number {
    const missed = this.#missed;
    if (missed.some(({ serial }) => serial > run.serial)) return -Infinity;
    const isLagging = missed.some((notice) => isAwaited(notice, nowMs));
    return isLagging ? nowMs + LAG_POLL_MS : Infinity;
  }

  get #missed(): Notice[] {
    return this.#host.tables.noticesOf(this.#tables).filter((notice) => this.#lacks(notice));
  }

  #lacks({ timestamp }: Notice): boolean {
    return timestamp === null || !timestamp.leq(this.#timestamp);
  }

  readonly #onNotice = (notice: Notice): void => {
    if (!this.#isBusy && this.#dueAtMs > -Infinity && this.#lacks(notice)) this.#invalidate();
  };

  readonly #invalidate = (): void => {
    this.#dueAtMs = -Infinity;
    this.#plan();
  };

  /** If the tables are unknown, as when a query has read too many, every update counts as a change. */
  #follow(tables: readonly string[] | undefined): void {
    this.#host.tables.move(this.#onNotice, this.#tables, tables ?? []);
    this.#tables = tables ?? [];
    if (tables === undefined) this.#unfollowMoves ??= this.#host.moves.follow(this.#invalidate);
    else {
      this.#unfollowMoves?.();
      this.#unfollowMoves = null;
    }
  }

  #keep(result: Result | null): void {
    const { kept } = this.#host;
    if (this.#kept !== null) kept.release(this.#kept.answer.value, this.#kept.bytes);
    this.#kept = result !== null && kept.hold(result.answer.value, result.bytes) ? result : null;
  }

  /** Runs at once for a request, and at the query's pace for a change. Slow readers cause no runs. */
  #plan(): void {
    if (this.#isBusy) return;
    this.#timer?.cancel();
    if (this.#waiting.size > 0)
      return this.#start([...this.#waiting.keys()].some(({ hasAnswer }) => !hasAnswer));
    if (this.#listening.size === 0 || this.#dueAtMs === Infinity) return;
    const { scheduler } = this.#host;
    const waitMs = Math.max(this.#dueAtMs, this.#pace.notBeforeMs) - scheduler.monotonicMs();
    if (waitMs <= 0) return this.#start();
    this.#timer = scheduler.after(waitMs, () => this.#start());
    if (this.#dueAtMs === -Infinity) this.#host.offer(this);
  }

  #start(isUrgent = false): void {
    this.#timer?.cancel();
    this.#isBusy = true;
    this.#host.enqueue(this, isUrgent);
  }
}

const isAwaited = ({ timestamp, atMs }: Notice, nowMs: number): boolean =>
  timestamp !== null && nowMs - atMs < LAG_PATIENCE_MS;

function resultOf(answer: Answered, { beganMs }: Run): Result {
  const { digest, bytes } = answerDigestOf(answer.value);
  return { answer, beganMs, digest, bytes };
}

/** Whether a run from before a request may answer it. Otherwise the request joins the next run, and not one of its own. */
const serves = (
  { answer, beganMs }: Pick<Result, 'answer' | 'beganMs'>,
  { request, sinceMs }: WatchRequest,
): boolean => beganMs > sinceMs && covers(answer, request);

/** Whether the answer shows all that the request's session has seen or written. */
const covers = ({ timestamp }: Answered, { prev, alternative }: ClientQuery): boolean =>
  prev.leq(timestamp) || alternative?.leq(timestamp) === true;

function notBefore(watched: ClientQuery, timestamp: VectorTimestamp): ClientQuery {
  const { watch: _, ...request } = watched;
  const prev = request.prev.merge(timestamp);
  const alternative = request.alternative?.merge(timestamp) ?? prev;
  const fits = Math.max(prev.size, alternative.size) <= LIMITS.timestampEntries;
  return fits ? { ...request, prev, alternative } : request;
}
