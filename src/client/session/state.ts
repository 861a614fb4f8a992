/** The state of a session: its dependencies, its stamps and update numbers, and its open and queued requests. */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { TimeSlots } from '../../base/collections/time-slots.js';
import { TransientMap } from '../../base/collections/transient-map.js';
import type { Past } from '../../timestamp/past.js';
import { type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Arguments } from '../../wire/messages.js';
import { Backlog } from './backlog.js';
import type { SessionCall, SessionEffect, SessionError } from './events.js';

/** A call with its deadline. */
export interface TimedCall {
  readonly call: SessionCall;
  readonly deadlineMs: number;
  /** The wall clock when the program called: the least that an update's stamp may be. */
  readonly wallMs: number;
}

/** A request to a front end: a query, an update, or the lookup that comes before an update. */
export interface OpenRequest extends TimedCall {
  requestId: number;
  readonly args: Arguments;
  readonly bytes: number;
  /**
   * An update's number and stamp: the same in every attempt that may have reached a replica. Without them
   * it can have no effect.
   */
  identity: {
    readonly n: number;
    readonly stamp: Stamp;
    /** The stamp exceeds the greatest stamp that a front end knew after the call. */
    readonly isChecked?: true;
  } | null;
  prev: VectorTimestamp;
  alternative: VectorTimestamp;
  /** Attempts whose outcome is unknown. */
  unknownAttempts: number;
  /** When it was last sent on the present connection, or null when it is not under way. */
  sentAtMs: number | null;
  retryAtMs: number;
  pauseMs: number;
  /** Why the last attempt failed, for the message at the deadline. */
  lastError: SessionError | null;
  /** The update is or was open together with another update of its burst (rule A27). */
  isInBurst: boolean;
  /** The number of the predecessor that the latest attempt names. */
  follows: number | undefined;
  /** No replica gets the latest attempt, because an earlier update came back unsent. */
  isRecalled: boolean;
  /** The outcomes of later updates, which the program gets after this update's outcome. */
  laterOutcomes: SessionEffect[] | null;
}

interface Burst {
  /** The open updates that may follow each other, in call order. */
  readonly updates: OpenRequest[];
  /** How many of them may be in flight. */
  window: number;
  /** Some of them wait to be sent again. */
  isStalled: boolean;
}

/** The cluster's clock, as a front end reported it. */
export interface ClusterClock {
  /** How far it is ahead of the monotonic clock here, ms. */
  readonly aheadMs: number;
  /** When it was reported, by the local monotonic clock. */
  readonly toldAtMs: number;
  /** An upper bound for the one-way delay to this front end, at most the shortest round trip. */
  readonly wayMs: number;
}

export interface SessionInit {
  readonly session: SessionId;
  readonly user: string;
  /** Updates are sent without waiting for earlier ones, and may lose their order. */
  readonly pipeline: boolean;
  /** There is another front end to go to. */
  readonly hasOthers: boolean;
}

export interface SessionState extends SessionInit, Past {
  hasOthers: boolean;
  /** The greatest stamp that the session has seen, or gave to an update that may have taken effect. */
  stamp: Stamp;
  /** The latest stamp given. It returns to `stamp` when no update is open, so refused updates use up no stamps. */
  given: Stamp;
  /** Null until a front end reports the clock. Until then, stamps follow the local clock. */
  clock: ClusterClock | null;
  /** The round trip of the latest hello, which waits for no replica. */
  helloWayMs: number;
  /** How far the local wall clock was ahead of the monotonic clock at its last reading, ms. */
  wallAheadMs: number;
  n: number;
  /** All updates up to `answered` are answered. These are the answered updates beyond the first gap. */
  readonly answeredAbove: Set<number>;
  answered: number;
  connected: boolean;
  nextRequestId: number;
  readonly open: TransientMap<number, OpenRequest>;
  readonly burst: Burst;
  /** The ids of the open lookups that only generate values, oldest first. */
  readonly generating: Set<number>;
  /** When each open request is next due. */
  readonly agenda: TimeSlots;
  /** Queries never wait for updates. An update's lookup counts as the update. */
  readonly backlogs: Readonly<Record<SessionCall['kind'], Backlog<TimedCall>>>;
  /** No waiting call expires before this time. */
  queueDueMs: number;
  /** The size of the arguments of the open requests. */
  bytesUnderWay: number;
  /** An error for the next request, which is not sent; null: none. */
  notice: SessionError | null;
  /** Updates pass the notice. A refilled cluster has the session's causal updates, and a till must keep selling. */
  isNoticeForQuery: boolean;
  lastHeardMs: number;
  wakeAtMs: number;
}

/** A request may end this much after its deadline, so that many can share a timer. */
export const LATE_MS = 10;

export function newSession({ session, user, pipeline, hasOthers }: SessionInit): SessionState {
  // Spreading `init` would give each session a different hidden class in V8.
  return {
    session,
    user,
    pipeline,
    hasOthers,
    prev: VectorTimestamp.zero,
    alternative: VectorTimestamp.zero,
    stamp: ZERO_STAMP,
    given: ZERO_STAMP,
    clock: null,
    helloWayMs: 0,
    wallAheadMs: Number.POSITIVE_INFINITY,
    n: 0,
    answeredAbove: new Set(),
    answered: 0,
    connected: false,
    nextRequestId: 1,
    open: new TransientMap(),
    burst: { updates: [], window: LIMITS.burstUpdates, isStalled: false },
    generating: new Set(),
    agenda: new TimeSlots(LATE_MS),
    backlogs: { update: new Backlog(), query: new Backlog() },
    queueDueMs: Number.POSITIVE_INFINITY,
    bytesUnderWay: 0,
    notice: null,
    isNoticeForQuery: false,
    lastHeardMs: 0,
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}

/** Replaces the session with an empty one. Request ids keep counting. */
export function beginAnew(state: SessionState, session: SessionId): void {
  const { connected, clock, helloWayMs, wallAheadMs, nextRequestId, lastHeardMs, wakeAtMs } = state;
  const kept = { connected, clock, helloWayMs, wallAheadMs, nextRequestId, lastHeardMs, wakeAtMs };
  Object.assign(state, newSession({ ...state, session }), kept);
}

/** Whether the session has seen anything, or may have written it. */
export const hasPast = ({ prev, answered, open }: SessionState): boolean =>
  prev.size > 0 ||
  answered > 0 ||
  [...open.values()].some((each) => each.identity !== null && each.unknownAttempts > 0);
