/**
 * Caches an identity provider's public keys, and decides when to download them again. The keys stay cached while the
 * provider is down, so its outage locks out no user who has a token.
 */

import { createLocalJWKSet, type JWK, type JWTVerifyGetKey } from 'jose';
import { thrownText } from '../../../base/errors.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type { StoredProviderKeys } from './stored-keys.js';

export interface ProviderKey {
  /** Identifies the key by its contents, because a provider may reuse a `kid` or give none. */
  readonly fingerprint: string;
  readonly kid: string | undefined;
  /** Microsoft Entra limits some of its keys to one issuer. */
  readonly issuer: string;
  /** Rejects a token whose header does not fit the key. */
  readonly resolve: JWTVerifyGetKey;
}

interface ProviderKeysInit {
  readonly download: () => Promise<readonly JWK[]>;
  readonly stored?: StoredProviderKeys | undefined;
  readonly scheduler: Scheduler;
  readonly onProblem: (words: string) => void;
}

/** A key that the provider withdraws stays valid for this long. */
const FRESH_MS = 60_000;
/** A busy front end refreshes its keys within this time, without delaying requests. */
const REFRESH_GRACE_MS = 5000;
/** The least time between downloads, however many tokens fit no key. */
const PAUSE_MS = 1000;
/** How long a download may delay requests. A client's hello must be answered within `LIMITS.helloMs`. */
const PATIENCE_MS = 3000;

const NO_KEYS =
  'the key set at --token-jwks is empty, so no user of the provider can log in: ' +
  'switch the provider from a shared secret (HS256) to a public-key algorithm';

export class ProviderKeys {
  readonly #init: ProviderKeysInit;
  #keys: ReadonlyMap<string, ProviderKey>;
  /** The wall time at which the keys end. Only keys from the disk do. */
  #untilMs: number;
  /** Null unless a download is under way. */
  #refreshing: Promise<void> | null = null;
  #triedAtMs = -Infinity;
  #hasFailed = false;
  #reported: string | null = null;

  constructor(init: ProviderKeysInit) {
    this.#init = init;
    const { keys = [], untilMs = Infinity } = init.stored?.load() ?? {};
    this.#keys = byFingerprint(keys);
    this.#untilMs = untilMs;
    // The log then shows a wrong URL before the first user logs in.
    void this.refresh();
  }

  /** The keys are too old to rely on, as after an idle time. */
  get isOverdue(): boolean {
    return this.#ageMs >= FRESH_MS + REFRESH_GRACE_MS;
  }

  /** The latest download has failed, or has not ended. */
  get mayBeIncomplete(): boolean {
    return this.#hasFailed || this.#refreshing !== null;
  }

  has(fingerprint: string): boolean {
    if (this.#ageMs >= FRESH_MS) void this.refresh();
    return this.#valid.has(fingerprint);
  }

  /** Returns the keys with this id. Any key may have signed a token without an id. */
  withId(kid: string | undefined): readonly ProviderKey[] {
    return [...this.#valid.values()].filter((key) => kid === undefined || key.kid === kid);
  }

  /** Downloads the keys. Concurrent callers share one download, and a slow one continues after they stop waiting. */
  refresh(): Promise<void> {
    this.#refreshing ??= new Promise((resolve) => {
      const patience = this.#init.scheduler.after(PATIENCE_MS, resolve);
      void this.#reload().then(() => {
        this.#triedAtMs = this.#init.scheduler.monotonicMs();
        this.#refreshing = null;
        patience.cancel();
        resolve();
      });
    });
    return this.#refreshing;
  }

  get #valid(): ReadonlyMap<string, ProviderKey> {
    return this.#init.scheduler.wallMs() < this.#untilMs ? this.#keys : new Map();
  }

  get #ageMs(): number {
    return this.#init.scheduler.monotonicMs() - this.#triedAtMs;
  }

  async #reload(): Promise<void> {
    const { download, stored, scheduler } = this.#init;
    const pauseMs = PAUSE_MS - this.#ageMs;
    if (pauseMs > 0) await new Promise<void>((resolve) => scheduler.after(pauseMs, resolve));
    try {
      const keys = await download();
      this.#keys = byFingerprint(keys);
      this.#untilMs = Infinity;
      stored?.save(keys);
      this.#hasFailed = false;
      this.#report(keys.length === 0 ? NO_KEYS : null);
    } catch (error) {
      this.#hasFailed = true;
      this.#report(`cannot fetch the keys at --token-jwks: ${thrownText(error)}`);
    }
  }

  #report(problem: string | null): void {
    if (problem !== null && problem !== this.#reported) this.#init.onProblem(problem);
    this.#reported = problem;
  }
}

const byFingerprint = (keys: readonly JWK[]): ReadonlyMap<string, ProviderKey> =>
  new Map(keys.map(providerKey).map((key) => [key.fingerprint, key]));

function providerKey(jwk: JWK & { readonly issuer?: unknown }): ProviderKey {
  const { kid, use, alg, n, e, x, y, issuer } = jwk;
  return {
    fingerprint: JSON.stringify([kid, use, alg, n, e, x, y, issuer]),
    kid,
    issuer: typeof issuer === 'string' ? issuer : '',
    resolve: createLocalJWKSet({ keys: [jwk] }),
  };
}
