/** Downloads an identity provider's key set (JWKS), and explains each failure with its remedy. */

import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { getCACertificates, type SecureContextOptions } from 'node:tls';
import type { JWK } from 'jose';
import { z } from 'zod';
import { thrownText } from '../../../base/errors.js';
import { jsonIn } from '../../../base/or-else.js';
import { errorCodeOf } from '../../runtime/network-errors.js';

/** The certificates of `--tls-ca`. */
export type Authorities = SecureContextOptions['ca'];

interface Reply {
  readonly status: number;
  readonly location: string | undefined;
  readonly body: string;
}

/** A distant or sleeping provider needs several seconds. */
const TIMEOUT_MS = 20_000;
const HEADERS = { accept: 'application/json, application/jwk-set+json', 'user-agent': 'hearsay' };

/** OpenSSL's codes for a certificate that leads to no trusted authority. */
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)/;

const keySet = z.object({ keys: z.array(z.looseObject({})) });
const discoveryDocument = z.object({ jwks_uri: z.string() });
const USE_JWKS_URI = 'use the "jwks_uri" of the provider\'s /.well-known/openid-configuration';

/** Rejects with an Error whose message is for the operator. */
export async function downloadKeySet(url: string, ca: Authorities): Promise<readonly JWK[]> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const { status, location, body } = await request(url, ca, signal).catch((cause: unknown) => {
    throw new Error(describeFailure(cause, signal), { cause });
  });
  // A redirect could lead to plain HTTP.
  if (location && status >= 300 && status < 400)
    throw new Error(`status ${status} redirects to ${location}: use the final URL`);
  if (status !== 200)
    throw new Error(`status ${status}${status < 500 ? `: ${USE_JWKS_URI}` : ' from the provider'}`);
  const json = jsonIn(body);
  const keys = keySet.safeParse(json).data?.keys;
  if (keys !== undefined) return keys;
  const named = discoveryDocument.safeParse(json).data?.jwks_uri;
  throw new Error(`the answer is not a key set: ${named ? `use ${named}` : USE_JWKS_URI}`);
}

async function request(url: string, ca: Authorities, signal: AbortSignal): Promise<Reply> {
  const options = {
    headers: HEADERS,
    signal,
    // The option replaces the default authorities, but `--tls-ca` often holds only the cluster's own.
    ca: ca && [...getCACertificates('default'), ca].flat(),
  };
  const { get } = new URL(url).protocol === 'https:' ? https : http;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on('error', reject);
  });
  const { statusCode: status = 0, headers } = response;
  return { status, location: headers.location, body: await text(response) };
}

function describeFailure(cause: unknown, signal: AbortSignal): string {
  const why = signal.aborted
    ? `no answer within ${TIMEOUT_MS / 1000} s`
    : thrownText(cause).trim() || errorCodeOf(cause);
  return UNTRUSTED.test(errorCodeOf(cause))
    ? `${why}: add the provider's CA certificate to --tls-ca, or name its file in NODE_EXTRA_CA_CERTS`
    : `${why}: check the URL; behind a proxy, set HTTPS_PROXY and NODE_USE_ENV_PROXY=1`;
}
