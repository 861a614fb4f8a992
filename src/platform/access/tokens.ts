/**
 * Client tokens: JSON Web Tokens signed with a key that the front ends share. The key file also lists revoked tokens,
 * so operators copy only one file.
 */

import { createHash } from 'node:crypto';
import { unescape } from 'node:querystring';
import {
  base64url,
  CompactSign,
  decodeJwt,
  errors,
  type JWTPayload,
  jwtVerify,
  type JWTVerifyResult,
} from 'jose';
import { areClaims, type Claims, NO_CLAIMS } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { TOKEN_NEEDED, TOKEN_REMEDY } from '../../base/text/token-needed.js';
import { LIMITS } from '../../base/limits.js';
import { TOKEN_EXPIRED } from '../../compat/wording.js';
import type { Visitor } from '../ports/visitor.js';
import { branchSignature, type PublicTokenKey, withBranchSignature } from './branch/tokens.js';
import { readKeys, type SharedKey } from './shared-keys.js';

export const ROLES = ['user', 'reader', 'admin'] as const;

export type Role = (typeof ROLES)[number];

export interface TokenWish {
  readonly user: string;
  readonly role: Role;
  /** For the service. They have a field of their own, so that none can replace `role` or `exp`. */
  readonly claims?: Claims | undefined;
  /** The expiry time, in ms since 1970. */
  readonly untilMs: number;
}

/** Revokes one token, or all tokens issued to a user up to a time. */
export type Revocation =
  | { readonly id: string; readonly untilS: number }
  | { readonly user: string; readonly atS: number };

/** An identity provider, whose tokens count beside the cluster's own. */
export interface TokenIssuer {
  /** Looks at the header only. */
  mayHaveSigned(token: string): boolean;
  /** Rejects with UNAUTHORIZED, or with UNAVAILABLE if the provider's keys cannot be fetched. */
  verify(token: string): Promise<Admitted>;
  /** Takes the `keyId` of an admitted token. */
  hasKey(id: string): boolean;
  /** The keys are too old for `hasKey`, as after an idle time. `verify` waits for new keys. */
  readonly isOverdue: boolean;
}

export interface TokenKeys {
  readonly provider?: TokenIssuer | undefined;
  readonly keys: readonly SharedKey[];
  /** At a branch with a credential, the public halves of the office's token keys (rule M5). */
  readonly office?: readonly PublicTokenKey[];
  readonly revoked: readonly Revocation[];
}

/** An authenticated user, with the token's lifetime. */
export interface Admitted extends Visitor {
  readonly id: string;
  readonly issuer: 'cluster' | 'provider';
  /** The key that signed the token. */
  readonly keyId: string;
  readonly bornS: number;
  readonly untilMs: number;
}

/** Every token expires, so that a leaked token is not valid forever. */
export const TOKEN_DAYS_MAX = 3650;

/** How far a provider's clock may be ahead. */
export const PROVIDER_CLOCK_TOLERANCE_S = 60;

export const USER_FORM = `well-formed text of 1 to ${LIMITS.stringLength} characters`;

/** A number is not converted: JSON rounds long ids, and two users would become one. */
export const isUser = (user: unknown): user is string =>
  typeof user === 'string' &&
  user !== '' &&
  user.length <= LIMITS.stringLength &&
  user.isWellFormed();

const ALGORITHM = 'HS256';
/** What the token is for: a key may sign other things as well. */
const AUDIENCE = 'hearsay';

const PROVIDER_REMEDY =
  "a provider's token must be a JWT signed with a public-key algorithm, not opaque, encrypted or HS256";

/** Lines `revoked ID UNTIL` and `revoked user=USER AT`, times in s since 1970, beside the keys. */
const REVOKED = /^revoked (?:user=(\S*)|(\S+)) (\d+)$/;

export function readTokenKeys(text: string, place: string): TokenKeys {
  const revoked = text.split(/\r?\n/).flatMap((line): Revocation[] => {
    const [, user, id = '', time] = REVOKED.exec(line.trim()) ?? [];
    if (time === undefined) return [];
    if (user === undefined) return [{ id, untilS: Number(time) }];
    return [{ user: unescape(user), atS: Number(time) }];
  });
  return { keys: readKeys(text, place), revoked };
}

/** The line revokes a token that has expired since. */
export function isOutdated(line: string, nowMs: number): boolean {
  const [, user, , time = ''] = REVOKED.exec(line.trim()) ?? [];
  return user === undefined && time !== '' && Number(time) * 1000 < nowMs;
}

export const revocationLine = (revoked: Revocation): string =>
  'id' in revoked
    ? `revoked ${revoked.id} ${revoked.untilS}`
    : `revoked user=${encodeURIComponent(revoked.user)} ${revoked.atS}`;

export function makeToken(
  key: SharedKey,
  { user, role, claims, untilMs }: TokenWish,
  id: string,
): Promise<string> {
  const times = { iat: Math.floor(Date.now() / 1000), exp: Math.floor(untilMs / 1000) };
  const payload = bytesOf(
    JSON.stringify({ role, claims, sub: user, aud: AUDIENCE, jti: id, ...times }),
  );
  return new CompactSign(payload)
    .setProtectedHeader({
      alg: ALGORITHM,
      kid: key.id,
      ...branchSignature(key, base64url.encode(payload)),
    })
    .sign(bytesOf(key.secret));
}

/** Verifies a token and returns its user. Rejects with UNAUTHORIZED and the reason. */
export async function readToken(
  tokenKeys: TokenKeys,
  token: string | undefined,
): Promise<Admitted> {
  const { revoked, provider } = tokenKeys;
  if (token === undefined || token === '') throw unauthorized(TOKEN_NEEDED);
  const text = token.trim();
  const admitted = provider?.mayHaveSigned(text)
    ? await provider.verify(text)
    : admittedBy(
        text,
        await verified(tokenKeys, text, provider ? PROVIDER_REMEDY : TOKEN_REMEDY),
        'cluster',
      );
  if (revoked.some((each) => isMeant(each, admitted))) {
    throw unauthorized(`this token of ${admitted.user} was revoked: ${TOKEN_REMEDY}`);
  }
  return admitted;
}

/** Returns why an admitted token has become invalid, or null. */
export function endOf(
  admitted: Admitted,
  { keys, office = [], revoked, provider }: TokenKeys,
  nowMs: number,
): HearsayError | null {
  if (nowMs >= admitted.untilMs) return expired();
  const { issuer, keyId } = admitted;
  const isSigner = ({ id }: { readonly id: string }): boolean => id === keyId;
  if (
    !(issuer === 'provider'
      ? provider?.hasKey(keyId)
      : keys.some(isSigner) || office.some(isSigner))
  ) {
    return unauthorized(`the key that signed this token was removed: ${TOKEN_REMEDY}`);
  }
  if (!revoked.some((each) => isMeant(each, admitted))) return null;
  return unauthorized(`this token of ${admitted.user} was revoked: ${TOKEN_REMEDY}`);
}

async function verified(
  { keys, office = [] }: TokenKeys,
  token: string,
  remedy: string,
): Promise<JWTVerifyResult> {
  const keyOf = ({ kid }: { readonly kid?: string | undefined }): Uint8Array => {
    const key = keys.find(({ id }) => id === kid);
    if (key !== undefined) return bytesOf(key.secret);
    throw unauthorized(
      `this token was signed with a key that this cluster does not accept: ${remedy}`,
    );
  };
  try {
    const options = { audience: AUDIENCE, requiredClaims: ['sub', 'exp', 'jti'] };
    const ofOffice = withBranchSignature(
      token,
      office.filter(({ id }) => !keys.some((key) => key.id === id)),
    );
    return await (ofOffice === null
      ? jwtVerify(token, keyOf, { ...options, algorithms: [ALGORITHM] })
      : jwtVerify(ofOffice.token, ofOffice.key, { ...options, algorithms: ['EdDSA'] }));
  } catch (error) {
    if (error instanceof errors.JWTExpired) throw expired();
    if (!(error instanceof errors.JOSEError)) throw error;
    throw unauthorized(`this is not a token of this cluster (${error.message}): ${remedy}`);
  }
}

export function admittedBy(
  token: string,
  { payload, protectedHeader: { kid = '' } }: JWTVerifyResult,
  issuer: Admitted['issuer'],
): Admitted {
  const { sub = '', iat = 0, exp = 0, role, claims } = payload;
  if (issuer === 'provider' && !isUser(sub))
    throw unauthorized(`the claim "sub" of a token must be ${USER_FORM}`);
  return {
    user: sub,
    // A provider's roles concern other systems, and its users may be able to edit their claims.
    isAdministrator: issuer === 'cluster' && role === 'admin',
    isReader: issuer === 'cluster' && role === 'reader',
    claims: issuer === 'provider' ? payload : areClaims(claims) ? claims : NO_CLAIMS,
    issuer,
    id: idOf(token, payload),
    keyId: kid,
    bornS: iat,
    untilMs: exp * 1000,
  };
}

/** What a revocation line cannot hold in an id. Other characters stay, because stored revocations have them. */
const UNFIT_FOR_LINE = /[\s\p{Cc}]|^user=/gu;

/** Entra calls the id `uti`. A token without an id is known by the hash of its signed part. */
function idOf(token: string, { jti, uti }: JWTPayload): string {
  const id = jti ?? uti;
  if (typeof id === 'string' && id !== '')
    return id.toWellFormed().replace(UNFIT_FOR_LINE, encodeURIComponent);
  return createHash('sha256')
    .update(token.slice(0, token.lastIndexOf('.')))
    .digest('hex');
}

function isMeant(revoked: Revocation, { id, user, issuer, bornS }: Admitted): boolean {
  if ('id' in revoked) return revoked.id === id;
  const toleranceS = issuer === 'provider' ? PROVIDER_CLOCK_TOLERANCE_S : 0;
  return revoked.user === user && bornS <= revoked.atS + toleranceS;
}

/** Reads a token's claims without verifying them, for revocation. Returns null for a malformed token. */
export function unverifiedClaims(token: string): Pick<Admitted, 'id' | 'untilMs'> | null {
  try {
    const payload = decodeJwt(token);
    const { exp } = payload;
    return typeof exp === 'number' ? { id: idOf(token, payload), untilMs: exp * 1000 } : null;
  } catch {
    return null;
  }
}

/** jose wants the global Uint8Array. Under Vitest with jsdom, Node's encoder returns that of another realm. */
const bytesOf = (text: string): Uint8Array => new Uint8Array(new TextEncoder().encode(text));

export const expired = (): HearsayError => unauthorized(`${TOKEN_EXPIRED}: ${TOKEN_REMEDY}`);

export const unauthorized = (message: string): HearsayError =>
  new HearsayError('UNAUTHORIZED', message);
