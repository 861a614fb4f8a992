/**
 * Keeps a caller who repeats a runaway request from starving other callers (rule A25). After an overrun, the user's
 * calls of that operation get only a brief time. Quick calls still succeed, such as those with other arguments.
 */

import { LIMITS } from '../../base/limits.js';

export interface Call {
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
  /** The arguments that are refused, as JSON. Null stands for all, once different arguments have overrun. */
  readonly args: string | null;
  readonly message: string;
}

const keyOf = ({ operation, user }: Call): string => `${operation} ${user}`;

export class Probation {
  /** The least recent offender first. */
  readonly #offenders = new Map<string, Offender>();
  /** When the probation ends for an operation that has overrun for several users. It applies to all users. */
  readonly #operations = new Map<string, number>();

  /** Returns the error of a recent overrun that this call would only repeat. */
  refusalOf(call: Call, nowMs: number): string | undefined {
    if (this.#offenders.size === 0) return undefined;
    const offender = this.#offenders.get(keyOf(call));
    if (offender === undefined || nowMs >= offender.refusedUntilMs) return undefined;
    const { args, message } = offender;
    return args === null || args === JSON.stringify(call.args) ? message : undefined;
  }

  applies(call: Call, nowMs: number): boolean {
    if (this.#offenders.size === 0) return false;
    const ownMs = this.#offenders.get(keyOf(call))?.endsAtMs ?? 0;
    return nowMs < Math.max(ownMs, this.#operations.get(call.operation) ?? 0);
  }

  onOverrun(call: Call, message: string, nowMs: number): void {
    const { operation } = call;
    const key = keyOf(call);
    const { lengthMs, endsAtMs, args } = this.#sentenceOf(call, nowMs);
    this.#offenders.delete(key);
    const others = [...this.#offenders.values()].filter(
      (other) => other.operation === operation && nowMs < other.endsAtMs,
    );
    // All offenders of an operation together get a tenth of the time.
    const refusedUntilMs = nowMs + REFUSAL_MS * (1 + others.length);
    this.#offenders.set(key, { operation, lengthMs, endsAtMs, refusedUntilMs, args, message });
    if (others.length > 0 && nowMs >= (this.#operations.get(operation) ?? 0))
      this.#operations.set(operation, endsAtMs);
    const [oldest = ''] = this.#offenders.keys();
    if (this.#offenders.size > LIMITS.probationCallers) this.#offenders.delete(oldest);
  }

  /** A brief overrun does not extend a probation, so a query that is merely slow gets its full time again. */
  #sentenceOf(call: Call, nowMs: number): Pick<Offender, 'lengthMs' | 'endsAtMs' | 'args'> {
    const last = this.#offenders.get(keyOf(call));
    const args = JSON.stringify(call.args);
    if (last !== undefined && nowMs < last.endsAtMs)
      return { ...last, args: last.args === args ? args : null };
    const isRelapse = last !== undefined && nowMs < last.endsAtMs + last.lengthMs;
    const lengthMs = isRelapse ? Math.min(2 * last.lengthMs, LONGEST_MS) : FIRST_MS;
    return { lengthMs, endsAtMs: nowMs + lengthMs, args };
  }
}
