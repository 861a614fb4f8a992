/**
 * Writes down what clients see: every request when it is sent, and how it ended. A request that was
 * sent and never answered stays in the history as unknown: it may have had its effect.
 */

import { HearsayError } from '../../../src/base/errors.js';
import type { History, HistoryOperation, HistoryOutcome } from '../../check/history.js';
import type { Client, ClientOptions, QueryResult } from '../../../src/client/api.js';
import { FORCED_ORIGIN } from '../../../src/log/forced-log.js';

const UNANSWERED: HistoryOutcome = {
  kind: 'unknown',
  code: 'UNAVAILABLE',
  message: 'it was never answered',
};

/** An earlier answer was lost, and what it said is not kept any more. */
const REPEATED: HistoryOutcome = {
  kind: 'unknown',
  code: 'UNAVAILABLE',
  message: 'it was executed, and its result is not kept any more',
};

/** Noted in place of a front end for a session that has used two. */
const TRAVELLED = 'several';

/** A client leaves its front end this long to tell the end of its time, and some for the way. */
const GRACE_MS = 300;

type Writable<Record> = { -readonly [Key in keyof Record]: Record[Key] };

/** A client whose requests are written down. They never throw: how they ended is the answer. */
export interface RecordingClient {
  readonly session: string;
  readonly client: Client;
  query(
    operation: string,
    args: Readonly<Record<string, unknown>>,
    options?: Pick<ClientOptions, 'consistency' | 'timeoutMs'>,
  ): Promise<HistoryOutcome>;
  update(
    operation: string,
    args: Readonly<Record<string, unknown>>,
    options?: Pick<ClientOptions, 'minCopies' | 'timeoutMs'>,
  ): Promise<HistoryOutcome>;
}

export interface RecordedQuery extends Pick<HistoryOperation, 'session' | 'operation' | 'args'> {
  readonly client: Client;
  readonly options: Pick<ClientOptions, 'consistency' | 'timeoutMs'> | undefined;
}

export class HistoryRecorder {
  /** Called before each query. */
  onQuery: ((query: RecordedQuery) => void) | null = null;
  /** Kept apart from the requests, because a watch may wait for ever. */
  readonly #watched: HistoryOperation[] = [];
  readonly #service: string;
  readonly #nowMs: () => number;
  readonly #operations: Writable<HistoryOperation>[] = [];
  #place = 0;
  #isFinal = false;
  readonly #frontends = new Map<string, string>();
  readonly #frozenMs = new Map<string, () => number>();
  readonly #note: ((what: string, session: string) => void) | null;

  /** Returns the greatest difference so far among the members' clocks and real time. */
  clockSkewMs = (): number => 0;

  /** The history's name for each session id of a real client. */
  readonly sessionNames = new Map<string, string>();

  /** Requests that ended later than they had to, in words. */
  readonly overdue: string[] = [];

  /** What has succeeded so far, and how many sessions were answered by two front ends. */
  readonly progress = { acknowledged: 0, ordered: 0, answered: 0, fresh: 0, travelled: 0 };

  /** `note` is told in words what clients do, for the story; without it no words are made. */
  constructor(
    service: string,
    nowMs: () => number,
    note: ((what: string, session: string) => void) | null = null,
  ) {
    this.#service = service;
    this.#nowMs = nowMs;
    this.#note = note;
  }

  get operations(): readonly HistoryOperation[] {
    return this.#operations;
  }

  /** Requests from now on are asked after everything has become quiet. */
  markFinal(): void {
    this.#isFinal = true;
  }

  /** `frozenMs` is the total time for which the client's process could not run. */
  recording(client: Client, session: string, frozenMs = (): number => 0): RecordingClient {
    this.#frozenMs.set(session, frozenMs);
    return {
      session,
      client,
      query: (operation, args, options) =>
        this.#record(client, { session, kind: 'query', operation, args }, options, async () => {
          this.onQuery?.({ client, session, operation, args, options });
          return answered(await client.query(operation, args, options));
        }),
      update: (operation, args, options) =>
        this.#record(client, { session, kind: 'update', operation, args }, options, async () => {
          const isCausal = !isForced(client, operation);
          const done = await client.update(operation, args, options);
          const { copies, result, timestamp } = done;
          if (done.repeated === true) return REPEATED;
          if (isCausal) return { kind: 'updated', copies };
          return { kind: 'updated', copies, result, ...placeIn(timestamp) };
        }),
    };
  }

  /** Records a watch's next answer as a query that began with the wait. Returns null if the watch has ended. */
  async recordWatched(
    { client, session, operation, args }: RecordedQuery,
    answers: AsyncIterator<QueryResult>,
  ): Promise<QueryResult | null> {
    const start = { sentTo: client.frontend, called: this.#place++, calledMs: this.#nowMs() };
    const next = await answers.next();
    if (next.done === true) return null;
    const outcome = answered(next.value);
    this.#watched.push({
      ...{ session, user: client.user, kind: 'query', operation, args, ...start, outcome },
      ...{ answeredBy: client.frontend, returned: this.#place++, returnedMs: this.#nowMs() },
      ...{ isWatched: true, final: false },
    });
    this.#note?.(
      `watch ${describeRequest({ operation, args })} is ${describeOutcome(outcome)}`,
      session,
    );
    return next.value;
  }

  history(circumstances: Partial<History> & Pick<History, 'finalHashes'>): History {
    const operations = [...this.#operations, ...this.#watched].sort((a, b) => a.called - b.called);
    return {
      service: this.#service,
      leastCopies: 1,
      clocksHold: true,
      operations,
      ...circumstances,
    };
  }

  async #record(
    client: Client,
    request: Pick<HistoryOperation, 'session' | 'kind' | 'operation' | 'args'>,
    options: { readonly timeoutMs?: number } | undefined,
    send: () => Promise<HistoryOutcome>,
  ): Promise<HistoryOutcome> {
    const operation: Writable<HistoryOperation> = {
      ...request,
      user: client.user,
      sentTo: client.frontend,
      answeredBy: null,
      called: this.#place++,
      returned: null,
      calledMs: this.#nowMs(),
      returnedMs: null,
      outcome: UNANSWERED,
      final: this.#isFinal,
    };
    this.#operations.push(operation);
    this.#note?.(`asks for ${describeRequest(operation)}`, request.session);
    const endWatch = client.onFrontend((frontend) => {
      if (frontend === null) operation.wasInterrupted = true;
    });
    const frozenMs = (): number => this.#frozenMs.get(request.session)?.() ?? 0;
    const frozenBeforeMs = frozenMs();
    const outcome = await send().catch(outcomeOf);
    endWatch();
    operation.answeredBy = client.frontend;
    operation.returned = this.#place++;
    operation.returnedMs = this.#nowMs();
    operation.outcome = outcome;
    const skewMs = request.kind === 'update' ? this.clockSkewMs() : 0;
    if (skewMs > 0) operation.clockSkewMs = skewMs;
    this.#count(operation);
    const tookMs = operation.returnedMs - operation.calledMs - (frozenMs() - frozenBeforeMs);
    if (options?.timeoutMs !== undefined && tookMs > options.timeoutMs + GRACE_MS) {
      this.overdue.push(
        `${request.session} waited ${tookMs} ms for ${describeRequest(operation)}, which had ` +
          `${options.timeoutMs} ms`,
      );
    }
    this.#note?.(`${describeRequest(operation)} is ${describeOutcome(outcome)}`, request.session);
    return outcome;
  }

  #count({ session, answeredBy, outcome }: HistoryOperation): void {
    const { progress } = this;
    if (outcome.kind === 'updated') {
      progress.acknowledged++;
      if (outcome.order !== undefined) progress.ordered++;
    } else if (outcome.kind !== 'answered') return;
    else {
      progress.answered++;
      if (outcome.guarantee === 'fresh') progress.fresh++;
    }
    if (answeredBy === null) return;
    const before = this.#frontends.get(session) ?? answeredBy;
    // Counted once: what is noted then equals no front end's name.
    if (before !== answeredBy && before !== TRAVELLED) progress.travelled++;
    this.#frontends.set(session, before === answeredBy ? answeredBy : TRAVELLED);
  }
}

function answered({ value, guarantee, timestamp }: QueryResult): HistoryOutcome {
  return { kind: 'answered', value, guarantee, ...placeIn(timestamp) };
}

function outcomeOf(error: unknown): HistoryOutcome {
  if (!(error instanceof HearsayError)) throw error;
  const { code, message, definite, timestamp } = error;
  if (!definite) return { kind: 'unknown', code, message };
  return { kind: 'failed', code, message, ...(timestamp === null ? {} : placeIn(timestamp)) };
}

const isForced = ({ operations }: Client, operation: string): boolean =>
  operations.some(({ name, ordering }) => name === operation && ordering === 'forced');

/** How far the one order of forced updates is reflected; nothing where there was none yet. */
function placeIn(timestamp: Readonly<Record<string, number>>): { readonly order?: number } {
  const order = timestamp[FORCED_ORIGIN];
  return order === undefined ? {} : { order };
}

const describeRequest = ({
  operation,
  args,
}: Pick<HistoryOperation, 'operation' | 'args'>): string => `${operation} ${JSON.stringify(args)}`;

function describeOutcome(outcome: HistoryOutcome): string {
  switch (outcome.kind) {
    case 'updated':
      return `done, ${outcome.copies} copies${describeResult(outcome)}`;
    case 'answered':
      return `${JSON.stringify(outcome.value)} (${outcome.guarantee})`;
    case 'failed':
    case 'unknown':
      return `${outcome.kind}: ${outcome.code}: ${outcome.message}`;
  }
}

const describeResult = ({ result, order }: Extract<HistoryOutcome, { kind: 'updated' }>): string =>
  order === undefined ? '' : `, ${JSON.stringify(result)} at place ${order}`;
