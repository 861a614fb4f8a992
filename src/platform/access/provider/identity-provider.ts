/** Verifies the tokens of an identity provider against its published keys (JWKS). */

import { decodeProtectedHeader, errors, jwtVerify, type JWTVerifyResult } from 'jose';
import { HearsayError, thrownText } from '../../../base/errors.js';
import type { KeptText } from '../../ports/kept-text.js';
import type { Scheduler } from '../../ports/scheduler.js';
import { type Authorities, downloadKeySet } from './key-set-download.js';
import { type ExpectedClaims, objectionTo } from './claims.js';
import { type ProviderKey, ProviderKeys } from './keys.js';
import { StoredProviderKeys } from './stored-keys.js';
import {
  type Admitted,
  admittedBy,
  expired,
  PROVIDER_CLOCK_TOLERANCE_S,
  type TokenIssuer,
  unauthorized,
} from '../tokens.js';

export interface ProviderOptions extends ExpectedClaims {
  /** The URL of the provider's keys. */
  readonly jwks: string;
  /** Returns the authorities to trust besides Node's own. */
  readonly ca?: () => Authorities;
  /** Keeps the keys for the next start. */
  readonly kept?: KeptText | undefined;
}

interface Signed {
  readonly verified: JWTVerifyResult;
  readonly key: ProviderKey;
}

/** Only public-key algorithms: with HS256, anybody could sign with a published key. */
const ALGORITHMS = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'],
];

const VERIFY_OPTIONS = {
  algorithms: ALGORITHMS,
  requiredClaims: ['sub', 'exp'],
  clockTolerance: PROVIDER_CLOCK_TOLERANCE_S,
};

export class IdentityProvider implements TokenIssuer {
  readonly #options: ProviderOptions;
  readonly #scheduler: Scheduler;
  readonly #keys: ProviderKeys;

  constructor(options: ProviderOptions, scheduler: Scheduler, onProblem: (words: string) => void) {
    this.#options = options;
    this.#scheduler = scheduler;
    const download = () => downloadKeySet(options.jwks, options.ca?.());
    const { kept, jwks } = options;
    const stored = kept && new StoredProviderKeys({ kept, jwks, scheduler, onProblem });
    this.#keys = new ProviderKeys({ download, stored, scheduler, onProblem });
  }

  mayHaveSigned(token: string): boolean {
    try {
      return ALGORITHMS.includes(decodeProtectedHeader(token).alg ?? '');
    } catch {
      return false;
    }
  }

  async verify(token: string): Promise<Admitted> {
    const known = this.#keys.isOverdue ? null : await this.#signed(token);
    const { verified, key } = known ?? (await this.#signedAfterRefresh(token));
    const objection = objectionTo(verified, key.issuer, this.#options);
    if (objection !== null) throw notValid(objection);
    const admitted = { ...admittedBy(token, verified, 'provider'), keyId: key.fingerprint };
    if (admitted.untilMs <= this.#scheduler.wallMs()) throw expired();
    return admitted;
  }

  get isOverdue(): boolean {
    return this.#keys.isOverdue;
  }

  hasKey(id: string): boolean {
    return this.#keys.has(id);
  }

  /** A known key id proves nothing: only a failed verification shows that a key may be new. */
  async #signedAfterRefresh(token: string): Promise<Signed> {
    await this.#keys.refresh();
    const { mayBeIncomplete } = this.#keys;
    const signed = await this.#signed(token);
    if (signed !== null) return signed;
    if (!mayBeIncomplete) throw notValid('its signature fits no key at --token-jwks: log in again');
    const message = 'the front end cannot fetch the keys of the identity provider; try again later';
    throw new HearsayError('UNAVAILABLE', message, { definite: true });
  }

  /** Tries every key that fits the header. Returns null if none of them signed the token. */
  async #signed(token: string): Promise<Signed | null> {
    let failure: string | null = null;
    for (const key of this.#keys.withId(decodeProtectedHeader(token).kid)) {
      try {
        return { verified: await jwtVerify(token, key.resolve, VERIFY_OPTIONS), key };
      } catch (error) {
        if (error instanceof errors.JWTExpired) throw expired();
        // A weak or malformed key must not hide the provider's other keys.
        if (!isWrongKey(error)) failure ??= thrownText(error);
      }
    }
    if (failure === null) return null;
    throw notValid(failure);
  }
}

const isWrongKey = (error: unknown): boolean =>
  error instanceof errors.JWSSignatureVerificationFailed ||
  error instanceof errors.JWKSNoMatchingKey;

const notValid = (why: string): HearsayError => unauthorized(`this token is not valid: ${why}`);
