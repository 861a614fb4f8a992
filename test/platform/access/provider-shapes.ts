/** Tokens in the shapes that the providers document, with the values for the placeholders of docs/reference/providers.md. */

import type { JWTPayload } from 'jose';

export interface Shape {
  readonly placeholders: Readonly<Record<string, string>>;
  /** Where the provider publishes its keys. */
  readonly jwks: string;
  readonly alg?: 'ES256';
  /** Further members of the published key. */
  readonly key?: object;
  /** A user's token. Each entry of `accepted` and `rejected` changes some of its claims. */
  readonly claims: JWTPayload;
  readonly accepted: readonly object[];
  readonly rejected: readonly object[];
}

export const TENANT = 'aaaabbbb-0000-cccc-1111-dddd2222eeee';
export const OTHER_TENANT = 'bbbbcccc-1111-dddd-2222-eeee3333ffff';
const CLIENT = '00001111-aaaa-2222-bbbb-3333cccc4444';
const UUID = '0b1e5c1a-7d52-4c0e-9a55-3f6f1d2c8e47';
const ENTRA = 'https://login.microsoftonline.com';
const POOL = 'https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_Ab12';

export const entraIssuer = (tenant: string): string => `${ENTRA}/${tenant}/v2.0`;

const entraV2 = {
  ...{ iss: entraIssuer(TENANT), aud: CLIENT, azp: UUID, sub: 'Xq3_pairwise', tid: TENANT },
  ...{ oid: UUID, uti: 'k9-Tz_QAA', ver: '2.0', scp: 'use', roles: ['Manager'] },
};

export const SHAPES: Readonly<Record<string, Shape>> = {
  Keycloak: {
    placeholders: { HOST: 'sso.example', REALM: 'shop', API: 'till' },
    jwks: 'https://sso.example/realms/shop/protocol/openid-connect/certs',
    claims: {
      ...{ iss: 'https://sso.example/realms/shop', aud: ['till', 'account'], azp: 'web' },
      ...{ sub: UUID, jti: `onrtac:${UUID}`, typ: 'Bearer', realm_access: { roles: ['manager'] } },
    },
    accepted: [{ aud: 'till' }],
    rejected: [
      { aud: 'account' },
      { aud: undefined },
      { iss: 'https://sso.example/realms/master' },
    ],
  },
  Auth0: {
    placeholders: { HOST: 'shop.eu.auth0.com', API: 'https://till.example' },
    jwks: 'https://shop.eu.auth0.com/.well-known/jwks.json',
    claims: {
      ...{ iss: 'https://shop.eu.auth0.com/', sub: 'auth0|5f7c', azp: 'web', org_id: 'org_1' },
      aud: ['https://till.example', 'https://shop.eu.auth0.com/userinfo'],
      permissions: ['void:sale'],
    },
    accepted: [{ azp: undefined, client_id: 'web', jti: 'b7Qm2' }],
    rejected: [{ aud: 'web' }, { aud: ['https://shop.eu.auth0.com/userinfo'] }],
  },
  'Entra, v1.0 tokens': {
    placeholders: { TENANT, CLIENT },
    jwks: `${ENTRA}/${TENANT}/discovery/keys`,
    claims: {
      ...{ iss: `https://sts.windows.net/${TENANT}/`, aud: `api://${CLIENT}`, appid: UUID },
      ...{ sub: 'Xq3_pairwise', tid: TENANT, uti: 'k9-Tz_QAA', ver: '1.0', roles: ['Manager'] },
    },
    accepted: [{ aud: CLIENT }],
    rejected: [
      { aud: 'https://graph.microsoft.com', appid: CLIENT },
      { iss: `https://sts.windows.net/${OTHER_TENANT}/`, tid: OTHER_TENANT },
    ],
  },
  'Entra, v2.0 tokens': {
    placeholders: { TENANT, CLIENT },
    jwks: `${ENTRA}/${TENANT}/discovery/v2.0/keys`,
    key: { issuer: entraIssuer(TENANT) },
    claims: entraV2,
    accepted: [],
    rejected: [
      { aud: UUID, azp: CLIENT },
      { iss: entraIssuer(OTHER_TENANT), tid: OTHER_TENANT },
    ],
  },
  'Entra, many tenants': {
    placeholders: { CLIENT },
    jwks: `${ENTRA}/common/discovery/v2.0/keys`,
    key: { issuer: entraIssuer('{tenantid}') },
    claims: entraV2,
    accepted: [{ iss: entraIssuer(OTHER_TENANT), tid: OTHER_TENANT }],
    rejected: [
      { aud: UUID },
      { tid: OTHER_TENANT },
      { tid: undefined },
      { iss: entraIssuer('common'), tid: 'common' },
      { iss: entraIssuer('{tenantid}') },
    ],
  },
  Google: {
    placeholders: { CLIENT: '1234-web.apps.googleusercontent.com' },
    jwks: 'https://www.googleapis.com/oauth2/v3/certs',
    claims: {
      ...{ iss: 'https://accounts.google.com', aud: '1234-web.apps.googleusercontent.com' },
      ...{ azp: '1234-android.apps.googleusercontent.com', sub: '108234567890123456789' },
      ...{ hd: 'shop.example', email: 'ann@shop.example', email_verified: true },
    },
    accepted: [{ iss: 'accounts.google.com' }],
    rejected: [{ aud: '9876-web.apps.googleusercontent.com' }],
  },
  Cognito: {
    placeholders: { REGION: 'eu-west-1', POOL: 'eu-west-1_Ab12', CLIENT: '5k2p9q' },
    jwks: `${POOL}/.well-known/jwks.json`,
    claims: {
      ...{ iss: POOL, sub: UUID, client_id: '5k2p9q', token_use: 'access', jti: UUID },
      'cognito:groups': ['managers'],
    },
    accepted: [{ client_id: undefined, aud: '5k2p9q', token_use: 'id' }],
    rejected: [{ client_id: 'other' }, { iss: `${POOL}3` }],
  },
  Clerk: {
    placeholders: { HOST: 'clerk.shop.example', ORIGIN: 'https://shop.example' },
    jwks: 'https://clerk.shop.example/.well-known/jwks.json',
    claims: {
      ...{ iss: 'https://clerk.shop.example', azp: 'https://shop.example', sub: 'user_2a' },
      ...{ sid: 'sess_3b', jti: '4c5d', v: 2, o: { id: 'org_1', rol: 'admin' } },
    },
    accepted: [{ azp: undefined, aud: 'https://shop.example' }],
    rejected: [{ azp: 'https://blog.shop.example' }, { azp: undefined }],
  },
  Supabase: {
    placeholders: { HOST: 'abcd.supabase.co' },
    jwks: 'https://abcd.supabase.co/auth/v1/.well-known/jwks.json',
    alg: 'ES256',
    key: { key_ops: ['verify'], ext: true },
    claims: {
      ...{ iss: 'https://abcd.supabase.co/auth/v1', aud: 'authenticated', sub: UUID },
      ...{ role: 'authenticated', is_anonymous: false, app_metadata: { provider: 'email' } },
    },
    accepted: [{ aud: ['authenticated'] }],
    rejected: [{ aud: 'anon' }, { iss: 'https://efgh.supabase.co/auth/v1' }],
  },
};
