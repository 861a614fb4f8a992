/**
 * A client's token. If the program gave a function, the client calls it when a front end announces the token's
 * expiry or rejects the token. Requests fail with UNAUTHORIZED only if no usable token can be had.
 */

import { decodeJwt } from 'jose/jwt/decode';
import { HearsayError, thrownText } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import { orElse } from '../base/or-else.js';
import { isExpiredToken } from '../compat/wording.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import { unlessAborted } from './abortable.js';
import type { CachingTokenSource, ConnectInput, ConnectOptions, TokenSource } from './api.js';
import { checkToken, withDefaults } from './checks.js';

/** The options of `connect`, with the first token in place of a token function. */
export interface LoginOptions extends ConnectOptions {
  readonly nextToken?: CachingTokenSource;
  /** The client has neither a token nor a user, and is content with the public queries (rule A51). */
  readonly isGuest?: boolean;
}

/** Gets the first token, and defaults `user` to the token's user. */
export async function logIn(options: ConnectInput, scheduler: Scheduler): Promise<LoginOptions> {
  const { token: given = '', signal } = options;
  const { user, timeoutMs } = withDefaults({ ...options, token: '' }, LIMITS.queryTimeoutMs);
  const isSource = typeof given === 'function';
  const token = isSource
    ? await unlessAborted(signal, () => fetchToken(given, false, scheduler, timeoutMs))
    : given;
  return {
    ...options,
    token,
    user: user || userOf(token),
    ...(isSource ? { nextToken: given } : {}),
  };
}

/** Only the front end verifies a token, and it explains a malformed one. */
export function userOf(token: string): string {
  const sub = orElse(() => decodeJwt(token).sub, '');
  return typeof sub === 'string' ? sub : '';
}

/** Rejects with HearsayError. Other errors of the function count as temporary, since the network may be down. */
async function fetchToken(
  source: CachingTokenSource,
  forceRefresh: boolean,
  scheduler: Scheduler,
  timeoutMs: number,
): Promise<string> {
  let onLate: () => void;
  const timer = scheduler.after(timeoutMs, () => onLate());
  try {
    const token = await new Promise((resolve, reject) => {
      onLate = () => reject(new Error(`no result within ${timeoutMs} ms`));
      // The hint must not replace the default value of a parameter with another meaning.
      const result = source.length === 0 ? (source as TokenSource)() : source({ forceRefresh });
      Promise.resolve(result).then(resolve, reject);
    });
    return checkToken(token ?? '');
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    const message = `the token function failed: ${thrownText(cause)}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true });
  } finally {
    timer.cancel();
  }
}

export interface LoginHandlers {
  /** How long the token function may repeat an expired token. @default LATE_TOKEN_MS */
  readonly lateTokenMs?: number;
  /** Requests have to wait for this reason. */
  readonly onDelay?: (why: string) => void;
  /** No usable token can be had, so open requests and watches must fail. */
  readonly onRefused: (why: string) => void;
}

interface LoginInit extends LoginHandlers {
  readonly scheduler: Scheduler;
  readonly token: string;
  readonly nextToken: CachingTokenSource | undefined;
  readonly isGuest?: boolean | undefined;
  readonly timeoutMs: number;
  /** Sends a new token over the open connection. */
  readonly renew: (token: string) => void;
}

/** A front end's rejection of a token. */
interface TokenRejection {
  readonly why: string;
  readonly address: string;
  /** How many front ends the client knows. */
  readonly frontends: number;
}

/** Longer than the default pause between reconnects. */
const NEW_TOKEN_MS = 2000;
/** A provider's library repeats an expired token for as long as the device's clock is behind. */
const LATE_TOKEN_MS = 60_000;

export class Login {
  readonly #init: LoginInit;
  #token: string;
  /** The token of the latest hello. */
  #presented = '';
  #isConnected = false;
  #wasAccepted = false;
  /** When a front end first called the token expired; null once a token was accepted. */
  #expiredAtMs: number | null = null;
  /** The token function's latest result was the token that the client already had. */
  #isRepeated = false;
  #isFetching = false;
  /** When the token function last replaced a rejected token; null once that token was accepted. */
  #replacedAtMs: number | null = null;
  /** The front ends that have rejected the current token. */
  readonly #rejectedAt = new Set<string>();
  #refusal: string | null = null;

  constructor(init: LoginInit) {
    this.#init = init;
    this.#token = init.token;
  }

  get token(): string {
    return this.#token;
  }

  get isGuest(): boolean {
    return this.#init.isGuest === true;
  }

  /** The next hello may have another token than the latest. */
  get isReplacing(): boolean {
    return this.#isFetching || this.#presented !== this.#token;
  }

  /** Returns the token for a hello. */
  present(): string {
    this.#isConnected = false;
    this.#presented = this.#token;
    return this.#token;
  }

  onAccepted(): void {
    this.#isConnected = true;
    this.#wasAccepted = true;
    this.#expiredAtMs = null;
    this.#replacedAtMs = null;
    this.#refusal = null;
    this.#rejectedAt.clear();
  }

  /** Throws UNAUTHORIZED if a fixed token was refused. A token function gets another call: the user may be back. */
  beforeRequest(): void {
    if (this.#refusal === null) return;
    if (this.#init.nextToken === undefined) throw new HearsayError('UNAUTHORIZED', this.#refusal);
    this.#refusal = null;
    this.#replacedAtMs = null;
    void this.refresh();
  }

  onRejected({ why, address, frontends }: TokenRejection): void {
    const hasEnded = this.#isConnected;
    this.#isConnected = false;
    if (this.isReplacing) return;
    if (this.#isLate(why)) {
      this.#init.onDelay?.(why);
      return void this.refresh();
    }
    if (this.#mayFetch) return void this.refresh();
    // One front end may lack a new key, so a rejected hello is final only after a round of all front ends.
    const isRoundOver =
      this.#rejectedAt.has(address) || this.#rejectedAt.add(address).size >= frontends;
    if (hasEnded || isRoundOver) this.#refuse(why);
    else this.#init.onDelay?.(why);
  }

  /** Calls the token function, if there is one. After a failure, the next notice or rejection calls it again. */
  async refresh(): Promise<void> {
    const { nextToken, scheduler, timeoutMs } = this.#init;
    if (nextToken === undefined || this.#isFetching) return;
    this.#isFetching = true;
    const forceRefresh = !this.#isConnected || this.#isRepeated;
    try {
      this.#use(await fetchToken(nextToken, forceRefresh, scheduler, timeoutMs));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (this.#isConnected) return;
      if (error.retriable) this.#init.onDelay?.(error.message);
      else this.#refuse(error.message);
    } finally {
      this.#isFetching = false;
    }
  }

  /** Whether the token has expired during the session, and the token function may still replace the token. */
  #isLate(why: string): boolean {
    if (this.#init.nextToken === undefined || this.#refusal !== null) return false;
    if (!this.#wasAccepted || !isExpiredToken(why)) return false;
    const nowMs = this.#init.scheduler.monotonicMs();
    this.#expiredAtMs ??= nowMs;
    return nowMs - this.#expiredAtMs < (this.#init.lateTokenMs ?? LATE_TOKEN_MS);
  }

  /** A rejected token is replaced once, and again only if the replacement may have expired during an outage. */
  get #mayFetch(): boolean {
    if (this.#init.nextToken === undefined || this.#refusal !== null) return false;
    if (this.#replacedAtMs === null) return true;
    const ageMs = this.#init.scheduler.monotonicMs() - this.#replacedAtMs;
    return this.#rejectedAt.size === 0 && ageMs >= NEW_TOKEN_MS;
  }

  #use(token: string): void {
    if (token === '')
      throw new HearsayError('UNAUTHORIZED', 'the token function returned no token: log in again');
    if (userOf(token) !== userOf(this.#init.token)) {
      const message =
        "the token function returned no token of this client's user: connect again to change the user";
      throw new HearsayError('UNAUTHORIZED', message);
    }
    this.#isRepeated = token === this.#token;
    this.#token = token;
    this.#rejectedAt.clear();
    if (this.#isConnected) this.#init.renew(token);
    else this.#replacedAtMs = this.#init.scheduler.monotonicMs();
  }

  #refuse(why: string): void {
    this.#refusal = why;
    this.#init.onRefused(why);
  }
}
