/**
 * The error classes and the table of error codes, against which docs/reference/errors.md is tested. After a *definite* error
 * the operation certainly had no effect. After any other error the outcome is unknown: retry with the same update
 * id (rule A7).
 */

import { isError } from './any-realm.js';

interface ErrorRule {
  /** The operation certainly had no effect and will have none. */
  readonly definite: boolean;
  /** Sending the same request again, unchanged, may succeed soon, so clients and front ends retry by themselves. */
  readonly retriable: boolean;
  /** Exit status of the command line. */
  readonly exitStatus: 1 | 2 | 3 | 4;
}

export const ERROR_CODES = {
  /** The request or its arguments are malformed. */
  INVALID: { definite: true, retriable: false, exitStatus: 2 },
  /** The request is valid, but the current state does not allow it. */
  REFUSED: { definite: true, retriable: false, exitStatus: 1 },
  /** Too few processes could be reached. */
  UNAVAILABLE: { definite: false, retriable: true, exitStatus: 3 },
  /** The deadline passed without an answer. */
  TIMEOUT: { definite: false, retriable: true, exitStatus: 3 },
  /** Credentials are missing or invalid, or the user lacks the right. */
  UNAUTHORIZED: { definite: true, retriable: false, exitStatus: 1 },
  /** A request, an answer or the state exceeds a limit. */
  TOO_LARGE: { definite: true, retriable: false, exitStatus: 2 },
  /** A queue is full or a rate limit is reached. Retry later. */
  OVERLOADED: { definite: false, retriable: true, exitStatus: 3 },
  /** The update is too old to tell whether it was executed. */
  EXPIRED: { definite: false, retriable: false, exitStatus: 1 },
  /** The two sides have incompatible versions. */
  VERSION: { definite: true, retriable: false, exitStatus: 3 },
} as const satisfies Record<string, ErrorRule>;

export type ErrorCode = keyof typeof ERROR_CODES;

/** A request that failed with VERSION succeeds after an upgrade. That takes too long to wait for, so the caller retries. */
export const mayRetryRequest = (code: ErrorCode): boolean =>
  code === 'VERSION' || ERROR_CODES[code].retriable;

/** An error that names its cause and remedy. Programs should test `code`, which is stable; the message may change. */
export class HearsayError extends Error {
  override readonly name = 'HearsayError';
  readonly code: ErrorCode;
  /** The operation certainly had no effect. */
  readonly definite: boolean;
  /** The same request may succeed when it is sent again. */
  readonly retriable: boolean;
  /** For a refused forced update, the timestamp of its position in the total order. Otherwise null. */
  readonly timestamp: Readonly<Record<string, number>> | null;

  constructor(
    code: ErrorCode,
    message: string,
    options: {
      cause?: unknown;
      definite?: boolean;
      retriable?: boolean;
      timestamp?: Readonly<Record<string, number>>;
    } = {},
  ) {
    // A stack trace costs more than a whole request, and an overloaded process fails thousands a second.
    const limit: unknown = Reflect.get(Error, 'stackTraceLimit');
    const isFromLoad = code === 'OVERLOADED' || code === 'TIMEOUT';
    if (isFromLoad) Reflect.set(Error, 'stackTraceLimit', 0);
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    if (isFromLoad) Reflect.set(Error, 'stackTraceLimit', limit);
    this.code = code;
    this.definite = options.definite ?? ERROR_CODES[code].definite;
    this.retriable = options.retriable ?? ERROR_CODES[code].retriable;
    this.timestamp = options.timestamp ?? null;
  }

  /** Also matches errors from another copy of this package, which a user's service may import. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    const isAny = this === HearsayError && isError(value) && value.name === 'HearsayError';
    return isAny || Function.prototype[Symbol.hasInstance].call(this, value);
  }
}

/**
 * The process cannot start or continue (exit status 4): a busy port or lock, foreign or damaged data, a failed
 * write.
 */
export class FatalError extends Error {
  override readonly name = 'FatalError';
  readonly exitStatus = 4;
  /** Service code ran out of memory or stack. A replica that can interrupt such code continues (rule A25). */
  readonly isExhaustion: boolean;

  constructor(message: string, options: { cause?: unknown; isExhaustion?: boolean } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.isExhaustion = options.isExhaustion ?? false;
  }

  /** Also matches errors from another copy of this package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return isError(value) && value.name === 'FatalError';
  }
}

/** Returns the message of any thrown value. */
export const thrownText = (thrown: unknown): string =>
  isError(thrown) ? thrown.message : String(thrown);

/** Returns an expected error, which may end the process. Rethrows any other error, since that is a bug. */
export function fatal(error: unknown): FatalError | HearsayError {
  if (error instanceof FatalError || error instanceof HearsayError) return error;
  throw error;
}

/** V8's messages for memory that it could not get. An exhausted heap ends the process by itself. */
const NO_MEMORY = /allocation failed|could not allocate memory|unable to grow instance memory/i;

export const isMachineFailure = (thrown: unknown): boolean =>
  thrown instanceof FatalError || (thrown instanceof RangeError && NO_MEMORY.test(thrown.message));
