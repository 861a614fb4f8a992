/** Keeps the cached answer of one query current while the tab is connected (rules A23, A29). */

import { digestOf } from '../base/digest.js';
import { HearsayError, mayRetryRequest } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import { type HeldAnswer, heldAfter, NOTHING_HELD } from '../client/held-answer.js';
import { errorOf } from '../client/link.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import { QueryPace } from '../platform/runtime/query-pace.js';
import type { Answered, Arguments, ClientQuery, Failed } from '../wire/messages.js';
import { isConnected, ownAnswer, seenIn, type TabContext } from './context.js';
import { keysInAllVersions } from './converted-answers.js';
import { aheadIn, forgetsSought, foundIn, type Question, questionOf } from './inclusion.js';
import { answerOf } from './log/answers.js';
import { readValue, writtenForm } from './log/logged-values.js';
import {
  type Asked,
  type CachedAnswer,
  claimedOf,
  type EntryOf,
  type Pending,
  type Seen,
  settledOf,
  type StoreState,
  type WrittenValue,
} from './log/state.js';

/** More updates than these to send are a backlog. */
const BACKLOG_UPDATES = 16;

/** The requests for scopes that a tab has open at once. The others wait, so that updates find room. */
const ASKING_SCOPES = 256;

/** The pause before a tab asks again for an answer whose change no front end would announce. */
export const POLL_MS = 5000;

/** A scope beyond `watchedScopes` is asked for this often. */
const SCOPE_POLL_MS = 60_000;

export interface WatchedQuery
  extends Pick<CachedAnswer, 'operation' | 'args' | 'version' | 'isKept'> {
  readonly key: string;
  /** The answer stays in this tab's memory, as `evicted`. The log learns only what later queries depend on. */
  readonly isUnstored?: true;
}

/**
 * Turns the answer of a watch into the answer to cache. `ask` repeats the query with further arguments, the present
 * dependencies and no watch, so its reply may take the place of `head`.
 */
export type Completion = (
  head: Answered,
  ask: (more: Arguments) => Promise<Answered | Failed>,
) => Promise<Answered | Failed>;

/** What the watch of a scope needs beyond that of a query. The sets belong to all such watches of the tab. */
export interface ScopeWatching {
  readonly complete: Completion;
  readonly asking: Set<Watch>;
  /** The watches that have the front end announce changes. */
  readonly announced: Set<Watch>;
}

/** The latest reply. The front end announces changes only for the connection and the value of that reply. */
interface Reply {
  readonly connection: number;
  readonly atMs: number;
  readonly settled: number;
  /** Names the cached value after the reply. */
  readonly digest: string | undefined;
  readonly error: HearsayError | null;
}

export class Watch {
  readonly id: number;
  readonly #context: TabContext;
  readonly #query: WatchedQuery;
  readonly #scope: ScopeWatching | undefined;
  readonly #pace = new QueryPace();
  #reply: Reply | null = null;
  #last: { readonly era: number; readonly answer: CachedAnswer } | null = null;
  /** The answer that is being stored, and the position of the answer before it. */
  #arriving: { readonly digest: string; readonly after: number } | null = null;
  /** The value of the latest answer, also if the log has not used that answer. */
  #held: HeldAnswer | null = null;
  /** The numbers of the latest request, of the latest with an answer or a lasting error, and of the latest that a sender awaits. */
  readonly #requests = { begun: 0, ended: 0, awaited: 0 };
  #isStale = false;
  #isAsking = false;
  #isStopped = false;
  #timer: { readonly atMs: number; readonly handle: TimerHandle } | null = null;

  constructor(context: TabContext, id: number, query: WatchedQuery, scope?: ScopeWatching) {
    this.#scope = scope;
    this.#context = context;
    this.id = id;
    this.#query = query;
  }

  /** Whether the current connection has answered the query. */
  get isLive(): boolean {
    if (this.#current?.error === null) return true;
    // The listeners see an answer before its write has returned.
    const cached = this.#context.journal.state.answers.get(this.#query.key);
    const arriving = this.#arriving;
    if (arriving === null || cached === undefined || !this.#canAsk) return false;
    return cached.position !== arriving.after && cached.digest === arriving.digest;
  }

  /** Whether the current connection has given neither an answer nor a lasting error. */
  get isLoading(): boolean {
    return !this.isLive && (this.error === null || this.error.retriable);
  }

  get isOfScope(): boolean {
    return this.#scope !== undefined;
  }

  /** Whether the query has had an answer or a lasting error. */
  get hasEnded(): boolean {
    return this.#reply !== null && this.#reply.error?.retriable !== true;
  }

  /** A refusal still holds offline, but a temporary error does not. */
  get error(): HearsayError | null {
    const error = this.#reply?.error ?? null;
    return error?.retriable === true && this.#current === null ? null : error;
  }

  /** The answer that a full cache has dropped. It shows until the next answer replaces it. */
  get evicted(): CachedAnswer | undefined {
    const isValid = this.#last?.era === this.#context.journal.state.era;
    return isValid ? this.#last?.answer : undefined;
  }

  get #current(): Reply | null {
    const isCurrent = this.#reply?.connection === this.#context.link.connections;
    return isCurrent && this.#canAsk ? this.#reply : null;
  }

  get #canAsk(): boolean {
    return isConnected(this.#context);
  }

  onAnswerChanged(): void {
    this.#isStale = true;
    this.advance();
  }

  /** Returns the test of whether a request that begins from now on has ended. */
  askAgain(): () => boolean {
    const awaited = (this.#requests.awaited = this.#requests.begun + 1);
    this.onAnswerChanged();
    return () => this.#requests.ended >= awaited;
  }

  /** Asks if the cached answer may be outdated. */
  advance(): void {
    const { scheduler, journal } = this.#context;
    const answer = ownAnswer(this.#context, this.#query.key);
    if (answer !== undefined) this.#last = { era: journal.state.era, answer };
    const isIdle = this.#isAsking || this.#isStopped || !this.#canAsk;
    const atMs = isIdle
      ? Infinity
      : Math.max(this.#dueAtMs, this.#pace.notBeforeMs, this.#yieldsUntilMs);
    // Each change of the store comes here for every watch, so a timer that is right stays.
    if (atMs === this.#timer?.atMs) return;
    this.#timer?.handle.cancel();
    this.#timer = null;
    if (atMs === Infinity) return;
    const waitMs = atMs - scheduler.monotonicMs();
    if (waitMs > 0) this.#timer = { atMs, handle: scheduler.after(waitMs, () => this.#onTimer()) };
    else if ((this.#scope?.asking.size ?? 0) < ASKING_SCOPES) void this.#ask();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.handle.cancel();
    this.#scope?.announced.delete(this);
    this.#context.link.send({ kind: 'unwatch', id: this.id });
  }

  #onTimer(): void {
    this.#timer = null;
    this.advance();
  }

  /**
   * Lets a backlog go first. Each of its updates changes the answer, and each answer costs the cluster a run and every
   * tab a pass over the queue. The tabs show those updates already.
   */
  get #yieldsUntilMs(): number {
    if (this.#requests.awaited > this.#requests.ended) return 0;
    const reply = this.#current;
    const isYielding = reply !== null && sendsBacklog(this.#context.journal.state, reply.settled);
    return isYielding ? reply.atMs + POLL_MS : 0;
  }

  get #dueAtMs(): number {
    const reply = this.#current;
    if (reply === null || this.#isStale) return 0;
    const { journal, isWatched } = this.#context;
    const { state } = journal;
    const cached = ownAnswer(this.#context, this.#query.key);
    // An update may have removed the cause of an error, and the log adds no update to an evicted answer.
    const lacksUpdates =
      (reply.error !== null || cached === undefined) && settledOf(state) > reply.settled;
    if (lacksUpdates || (reply.error === null && cached?.isOptimistic === true)) return 0;
    if (this.#scope?.announced.has(this) === false) return reply.atMs + SCOPE_POLL_MS;
    // A tab of an earlier release may have removed the answer's differences from the log.
    if (reply.error === null && cached?.logged === null && cached.position > 0)
      return reply.atMs + POLL_MS;
    // An evicted answer returns to the cache, unless it could only evict other watched or kept answers.
    const isNeeded = ([key, { isKept }]: [string, CachedAnswer]): boolean =>
      isKept ?? isWatched(key);
    const staysOut = (): boolean => this.#query.isUnstored ?? [...state.answers].every(isNeeded);
    const shown = cached ?? (staysOut() ? this.evicted : undefined);
    // The front end would not announce a return to this tab's value. The pause keeps two tabs from replacing each other's answer without end.
    return shown?.digest === reply.digest ? Infinity : reply.atMs + POLL_MS;
  }

  async #ask(): Promise<void> {
    const { scheduler, journal, link, options, onChange, onChangeSoon } = this.#context;
    const scope = this.#scope;
    const { state } = journal;
    const { key, operation, args } = this.#query;
    const after = state.answers.get(key)?.position ?? 0;
    const settled = settledOf(state);
    const asked = { key, era: state.era, after, readUpTo: journal.position, settled };
    // Without the cluster's clock, any update may be so old that a replica has forgotten it.
    const question = questionOf(state, link.clockMs ?? Infinity);
    const { tracks, seeks } = question;
    const past = { ...state.past };
    const base = this.#held ?? state.answers.get(key)?.logged ?? NOTHING_HELD;
    const { connections: connection } = link;
    const beganMs = scheduler.monotonicMs();
    const waitedMs = Math.floor(
      beganMs - Math.max(this.#current?.atMs ?? beganMs, this.#yieldsUntilMs),
    );
    const earlier = this.#reply;
    this.#requests.begun++;
    this.#isAsking = true;
    this.#isStale = false;
    const requestWith = (requestId: number, more: Partial<ClientQuery>): ClientQuery => ({
      kind: 'client-query',
      requestId,
      session: tracks,
      ...past,
      consistency: options.consistency,
      operation,
      args,
      user: options.user,
      timeoutMs: options.timeoutMs,
      ...(options.copies === 1 ? { acceptsOneCopy: true } : {}),
      tracks,
      ...(seeks.length === 0 ? {} : { seeks: seeks.map(({ session, n }) => ({ session, n })) }),
      ...more,
    });
    const watch = { id: this.id, waitedMs, base: base.digest };
    if (scope !== undefined && scope.announced.size < LIMITS.watchedScopes)
      scope.announced.add(this);
    const watching = scope?.announced.has(this) === false ? {} : { watch };
    scope?.asking.add(this);
    let reply = await link.ask<Answered>((requestId) => requestWith(requestId, watching));
    scope?.asking.delete(this);
    if (scope !== undefined && reply.kind === 'answered' && !this.#isStopped) {
      const { digest: _, difference: __, ...whole } = reply;
      reply = await scope.complete({ ...whole, value: heldAfter(base, reply).value }, (more) =>
        link.ask((requestId) =>
          requestWith(requestId, { ...journal.state.past, args: { ...args, ...more } }),
        ),
      );
    }
    if (this.#isStopped) return;
    const atMs = scheduler.monotonicMs();
    this.#pace.onRun(beganMs, atMs);
    const fail = (error: HearsayError): void => {
      const digest = (ownAnswer(this.#context, key) ?? this.evicted)?.digest;
      this.#reply = { connection, atMs, settled, digest, error };
    };
    if (reply.kind === 'failed') {
      await this.#onFailed(reply);
      fail(errorOf(reply));
    } else {
      const { value } = heldAfter(base, reply);
      const text = JSON.stringify(value);
      const held = { digest: reply.digest ?? digestOf(text), value };
      const { digest } = held;
      const written = writtenForm(held, text, journal.state.answers.get(key));
      this.#arriving = { digest, after };
      const isUsable = !forgetsSought(reply, question);
      const cached =
        isUsable && (await this.#cache(asked, question, written, reply, seenIn(reply, past)));
      this.#arriving = null;
      // Holding the log's copy saves memory, and speeds up the next comparison.
      const logged = journal.state.answers.get(key)?.logged;
      this.#held = logged?.digest === digest ? logged : held;
      if (cached === true) this.#reply = { connection, atMs, settled, digest, error: null };
      else if (cached !== false) fail(cached);
      // An answer that says nothing about the open updates would be no better if asked for again at once.
      else if (!isUsable || (seeks.length === 0 ? reply.includes : reply.found) === undefined)
        this.#askLater();
      else this.#isStale = true;
    }
    if (this.#reply !== earlier && this.hasEnded) this.#requests.ended = this.#requests.begun;
    this.#isAsking = false;
    if (scope === undefined) onChange();
    else onChangeSoon();
  }

  /** Returns whether the log has used the answer, or the error of a storage that cannot be read. */
  async #cache(
    asked: Asked,
    question: Question,
    written: WrittenValue,
    reply: Answered,
    seen: Seen,
  ): Promise<boolean | HearsayError> {
    const { scheduler, journal } = this.#context;
    const { tracks, seeks } = question;
    const { includes, guarantee, claimsDigest } = reply;
    const tracked = includes === undefined ? null : { session: tracks, n: includes };
    const sought = seeks.length === 0 ? {} : { found: foundIn(reply, question) };
    const answer = { ...this.#query, ...written, guarantee, answeredAtMs: scheduler.wallMs() };
    const entry = {
      kind: 'answer',
      ...asked,
      ...answer,
      claimsDigest,
      tracked,
      ...sought,
      seen,
    } as const;
    try {
      if (this.#query.isUnstored) return await this.#keepUnstored(entry);
      return (await journal.appendAnswer(entry)) === true;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#askLater();
      return error;
    }
  }

  async #keepUnstored(entry: EntryOf<'answer'>): Promise<boolean> {
    const { journal } = this.#context;
    // The log ignores the value of an answer that follows an unknown position, also in release 0.9.0.
    await journal.appendAnswer({ ...entry, key: '', args: {}, text: 'null', after: -1 });
    const ahead = entry.era === journal.state.era ? aheadIn(journal.state, entry) : null;
    const given = readValue(entry, this.evicted);
    if (ahead === null || given === null) return false;
    this.#last = { era: entry.era, answer: answerOf(entry, given, ahead, 0) };
    return true;
  }

  #askLater(): void {
    this.#isStale = true;
    this.#pace.onFailure(this.#context.scheduler.monotonicMs());
  }

  async #onFailed({ code }: Failed): Promise<void> {
    const { journal } = this.#context;
    if (mayRetryRequest(code)) this.#askLater();
    else if (code === 'REFUSED' || code === 'UNAUTHORIZED') {
      // The user may not see this answer, offline either.
      const keys = new Set([...keysInAllVersions(journal.state, this.#query), this.#query.key]);
      for (const key of [...keys].filter((each) => journal.state.answers.has(each)))
        await journal.appendAnswer({ kind: 'query-refused', key });
      this.#last = null;
      this.#held = null;
    }
  }
}

/** Whether a long queue is moving: a batch is under way, or updates were done after `settled`. */
function sendsBacklog(state: StoreState, settled: number): boolean {
  const { pending, waiting } = state;
  if (pending.length - waiting.size <= BACKLOG_UPDATES) return false;
  const isUnderWay = ({ n, claim }: Pending): boolean => claim !== undefined && !waiting.has(n);
  return settledOf(state) > settled || claimedOf(state).some(isUnderWay);
}
