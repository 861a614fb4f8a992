/**
 * Keeps a caller who repeats a runaway request from starving other callers (rule A25). After an overrun, the user's
 * calls of that operation get only a brief time. Quick calls still succeed, such as those with other arguments.
 */

import { LIMITS } from '../../base/limits.js';

export interface SuspectCall {
  readonly operation: string;
  readonly user: string;
  readonly args: unknown;
}

/** The error for arguments whose validation was stopped. `what` describes the overrun. */
export const schemaOverrun = (operation: string, what: string): string =>
  `the schema of ${operation} ${what} and was stopped; look for a costly regular expression, refine or transform`;

/** The first probation lasts this long. It doubles if the full time is exceeded again. */
const FIRST_MS = 15_000;
const LONGEST_MS = 600_000;

/** After an overrun, the call is refused unrun for ten times the brief time. */
const REFUSAL_MS = 10 * LIMITS.probationQueryMs;

interface Offender {
  readonly operation: string;
  readonly lengthMs: number;
  readonly endsAtMs: number;
  readonly refusedUntilMs: number;
  /** The arguments of the latest overrun, as JSON. */
  readonly args: string;
  /** Different arguments have overrun, so all arguments are refused. */
  readonly refusesAll: boolean;
  readonly message: string;
}

/** Advises a caller how long to wait. */
export const retryIn = (ms: number): string => `retry in ${Math.ceil(ms / 1000)} s`;

const keyOf = ({ operation, user }: SuspectCall): string => `${operation} ${user}`;

export class Probation {
  /** The least recent offender first. */
  readonly #offenders = new Map<string, Offender>();
  /** When the probation ends for an operation that has overrun for several users. It applies to all users. */
  readonly #operations = new Map<string, number>();

  /** Returns the error for a call that might only repeat a recent overrun. */
  refusalOf(call: SuspectCall, nowMs: number): string | undefined {
    if (this.#offenders.size === 0) return undefined;
    const offender = this.#offenders.get(keyOf(call));
    if (offender === undefined || nowMs >= offender.refusedUntilMs) return undefined;
    const { args, refusesAll, refusedUntilMs, message } = offender;
    if (args === JSON.stringify(call.args)) return message;
    if (!refusesAll) return undefined;
    return `this call did not run, because a recent overrun of ${call.operation} was stopped; ${retryIn(refusedUntilMs - nowMs)}`;
  }

  applies(call: SuspectCall, nowMs: number): boolean {
    return this.leftMs(call, nowMs) > 0;
  }

  /** Returns the time until the call gets its full time again. */
  leftMs(call: SuspectCall, nowMs: number): number {
    if (this.#offenders.size === 0) return 0;
    const ownMs = this.#offenders.get(keyOf(call))?.endsAtMs ?? 0;
    return Math.max(nowMs, ownMs, this.#operations.get(call.operation) ?? 0) - nowMs;
  }

  onOverrun(call: SuspectCall, message: string, nowMs: number): void {
    const { operation } = call;
    const key = keyOf(call);
    const sentence = this.#sentenceOf(call, nowMs);
    this.#offenders.delete(key);
    const others = [...this.#offenders.values()].filter(
      (other) => other.operation === operation && nowMs < other.endsAtMs,
    );
    // All offenders of an operation together get a tenth of the time.
    const refusedUntilMs = nowMs + REFUSAL_MS * (1 + others.length);
    this.#offenders.set(key, { ...sentence, operation, refusedUntilMs, message });
    if (others.length > 0 && nowMs >= (this.#operations.get(operation) ?? 0))
      this.#operations.set(operation, sentence.endsAtMs);
    const [oldest = ''] = this.#offenders.keys();
    if (this.#offenders.size > LIMITS.probationCallers) this.#offenders.delete(oldest);
  }

  /** A brief overrun does not extend a probation, so a query that is merely slow gets its full time again. */
  #sentenceOf(
    call: SuspectCall,
    nowMs: number,
  ): Pick<Offender, 'lengthMs' | 'endsAtMs' | 'args' | 'refusesAll'> {
    const last = this.#offenders.get(keyOf(call));
    const args = JSON.stringify(call.args);
    if (last !== undefined && nowMs < last.endsAtMs)
      return { ...last, args, refusesAll: last.refusesAll || last.args !== args };
    const isRelapse = last !== undefined && nowMs < last.endsAtMs + last.lengthMs;
    const lengthMs = isRelapse ? Math.min(2 * last.lengthMs, LONGEST_MS) : FIRST_MS;
    return { lengthMs, endsAtMs: nowMs + lengthMs, args, refusesAll: false };
  }
}
