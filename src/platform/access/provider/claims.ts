/** Checks that a provider's signed token is a login, from the expected issuer, for this application. */

import type { JWTPayload, JWTVerifyResult } from 'jose';
import { printableJson } from '../../../base/text/printable.js';

/** Each value may be a list, separated by commas. */
export interface ExpectedClaims {
  readonly issuer: string;
  readonly audience: string;
}

/** Microsoft Entra's placeholder in the issuer of an application for many tenants. */
const ANY_TENANT = /\{tenantid\}/i;
const TENANT_ID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/** A `typ` such as `logout+jwt` names a purpose (RFC 8725). Only access tokens and ID tokens are logins. */
const OTHER_PURPOSE = /(?<!(?:^|\/)(?:at|id_token))\+jwt$/i;
/** Marks a logout token, whose `typ` may be plain `JWT`. */
const LOGOUT_EVENT = 'http://schemas.openid.net/event/backchannel-logout';

const SHOWN_LENGTH = 200;

/** Returns why the token does not log its user in, or null. `keyIssuer` is the `issuer` of the signing key. */
export function objectionTo(
  { payload, protectedHeader: { typ } }: JWTVerifyResult,
  keyIssuer: string,
  expected: ExpectedClaims,
): string | null {
  const remedy = 'send an access token or an ID token';
  if (OTHER_PURPOSE.test(String(typ))) return `its "typ" is ${shown(typ)}: ${remedy}`;
  if (LOGOUT_EVENT in Object(payload['events'])) return `it is a logout token: ${remedy}`;
  return issuerObjection(payload, keyIssuer, expected) ?? audienceObjection(payload, expected);
}

function issuerObjection(
  { iss, tid }: JWTPayload,
  keyIssuer: string,
  { issuer }: ExpectedClaims,
): string | null {
  const tenant = typeof tid === 'string' && TENANT_ID.exec(tid)?.[0] === tid ? tid : null;
  const accepted = listed(issuer).flatMap((each) => {
    if (!ANY_TENANT.test(each)) return [each];
    return tenant === null ? [] : [each.replace(ANY_TENANT, tenant)];
  });
  if (iss === undefined || !accepted.includes(iss)) {
    const ofTenant = ANY_TENANT.test(issuer) ? ` and its "tid" is ${shown(tid)}` : '';
    return `its "iss" is ${shown(iss)}${ofTenant}, but --token-issuer is ${shown(issuer)}`;
  }
  // Only the tenant is compared: Entra spells the issuer differently in its two versions of tokens.
  const [keyTenant = ''] = TENANT_ID.exec(keyIssuer) ?? [];
  if (iss.includes(keyTenant)) return null;
  return `its "iss" is ${shown(iss)}, but its key belongs to ${shown(keyIssuer)}`;
}

/** Without `aud`, Cognito names the application in `client_id`, and Clerk in `azp`. */
function audienceObjection(payload: JWTPayload, { audience }: ExpectedClaims): string | null {
  const claim = ['aud', 'client_id', 'azp'].find((name) => payload[name] !== undefined) ?? 'aud';
  const named: readonly unknown[] = [payload[claim]].flat();
  if (listed(audience).some((each) => named.includes(each))) return null;
  return `its "${claim}" is ${shown(payload[claim])}, but --token-audience is ${shown(audience)}`;
}

/** The whole text counts too, since a single value may contain a comma. */
const listed = (text: string): readonly string[] =>
  [text, ...text.split(',').map((each) => each.trim())].filter((each) => each !== '');

const shown = (value: unknown): string =>
  value === undefined ? 'missing' : printableJson(value).slice(0, SHOWN_LENGTH).toWellFormed();
