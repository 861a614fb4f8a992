/**
 * The state of a session: its past, the stamps and numbers it gave, and the requests that are under way or wait
 * for their turn.
 */

import type { SessionId } from '../base/ids.js';
import { TimeSlots } from '../base/time-slots.js';
import type { Past } from '../frontend/past.js';
import { type Stamp, ZERO_STAMP } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { Arguments } from '../wire/messages.js';
import type { SessionCall, SessionError } from './session-events.js';

/** A call of the program with the time it has. */
export interface TimedCall {
  readonly call: SessionCall;
  readonly deadlineMs: number;
  /** The wall clock when the program called: the least that an update's stamp may be. */
  readonly wallMs: number;
}

/** A request to a front end: a query, an update, or the lookup that comes before an update. */
export interface OpenRequest extends TimedCall {
  readonly requestId: number;
  readonly args: Arguments;
  readonly bytes: number;
  /**
   * An update's number and stamp: the same in every attempt that may have reached a replica. Without them
   * it can have no effect.
   */
  identity: { readonly n: number; readonly stamp: Stamp } | null;
  readonly prev: VectorTimestamp;
  readonly alternative: VectorTimestamp;
  /** Sendings whose outcome is unknown. */
  unknownAttempts: number;
  /** When it was last sent on the present connection, or null when it is not under way. */
  sentAtMs: number | null;
  retryAtMs: number;
  pauseMs: number;
  /** Why the last attempt failed, for the message at the deadline. */
  lastError: SessionError | null;
}

/** The cluster's clock, as a front end told it. */
export interface ClusterClock {
  /** How far it is ahead of the monotonic clock here, ms. */
  readonly aheadMs: number;
  /** When it was told, by that clock. */
  readonly toldAtMs: number;
  /** The shortest time that an answer of this front end took: no longer is the way there. */
  readonly wayMs: number;
}

export interface SessionInit {
  readonly session: SessionId;
  readonly user: string;
  /** Updates are sent without waiting for earlier ones. */
  readonly pipeline: boolean;
  /** There is another front end to go to. */
  readonly hasOthers: boolean;
}

export interface SessionState extends SessionInit, Past {
  hasOthers: boolean;
  /** The greatest stamp that was shown to it, or given to an update that may have taken effect. */
  stamp: Stamp;
  /** The stamp given last; `stamp` again once nothing is under way: what was refused used up none. */
  given: Stamp;
  /** By which stamps are given; null while no front end has told it: then by the own clock. */
  clock: ClusterClock | null;
  n: number;
  /** Updates answered above `answered`, which is where they are answered without a gap. */
  readonly answeredAbove: Set<number>;
  answered: number;
  connected: boolean;
  nextRequestId: number;
  readonly open: Map<number, OpenRequest>;
  /** When it is time to do something about each. */
  readonly agenda: TimeSlots;
  /** Updates that wait for the one before them. */
  readonly queue: TimedCall[];
  /** The time of none of these is up before. */
  queueDueMs: number;
  /** Calls of updates that have begun, their lookups included. */
  updatesUnderWay: number;
  /** The size of the arguments of the open requests. */
  bytesUnderWay: number;
  /** An error for the next request, which is not sent; null: none. */
  notice: SessionError | null;
  lastHeardMs: number;
  wakeAtMs: number;
}

/** A request ends so much after its time at most, so that many that end together cost little. */
export const LATE_MS = 10;

export function newSession({ session, user, pipeline, hasOthers }: SessionInit): SessionState {
  // Not by a spread of `init`: V8 would take each session for an object of another kind.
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
    n: 0,
    answeredAbove: new Set(),
    answered: 0,
    connected: false,
    nextRequestId: 1,
    open: new Map(),
    agenda: new TimeSlots(LATE_MS),
    queue: [],
    queueDueMs: Number.POSITIVE_INFINITY,
    updatesUnderWay: 0,
    bytesUnderWay: 0,
    notice: null,
    lastHeardMs: 0,
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}

/** Another session takes the place of this one, which has seen nothing; requests are numbered on. */
export function beginAnew(state: SessionState, session: SessionId): void {
  const { connected, clock, nextRequestId, lastHeardMs, wakeAtMs } = state;
  const kept = { connected, clock, nextRequestId, lastHeardMs, wakeAtMs };
  Object.assign(state, newSession({ ...state, session }), kept);
}

/** Whether the session has seen anything, or may have written it. */
export const hasPast = ({ prev, answered, open }: SessionState): boolean =>
  prev.size > 0 ||
  answered > 0 ||
  [...open.values()].some((each) => each.identity !== null && each.unknownAttempts > 0);
