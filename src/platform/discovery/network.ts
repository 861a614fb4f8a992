/** The real resolver and HTTP, as src/platform/discovery's adapters take them. */

import { lookup } from 'node:dns/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import type { SecureContextOptions } from 'node:tls';
import { isError } from '../../base/any-realm.js';
import { describeDialError, describeLoss, errorCodeOf } from '../runtime/network-errors.js';
import type { Lookup } from './dns-name.js';
import type { PostJson } from './etcd/gateway.js';

/** Wraps a resolver so that an unknown name returns an empty list. */
export const lookupWith =
  (resolve: (host: string) => Promise<readonly { readonly address: string }[]>): Lookup =>
  async (host) => {
    try {
      return (await resolve(host)).map(({ address }) => address);
    } catch (cause) {
      if (errorCodeOf(cause) === 'ENOTFOUND') return [];
      throw new Error(describeDialError(host, errorCodeOf(cause)), { cause });
    }
  };

/** Uses the system resolver: hosts file, search domains, A and AAAA. */
export const lookupHost = lookupWith((host) => lookup(host, { all: true }));

export const postJson: PostJson = async (url, body, signal, more) => {
  const { host } = new URL(url);
  const headers = { 'content-type': 'application/json', ...more };
  try {
    const response = await fetch(url, { method: 'POST', body, headers, signal });
    return { status: response.status, body: piecesOf(response) };
  } catch (cause) {
    throw new Error(describeDialError(host, codeOf(cause)), { cause });
  }
};

/** Like `postJson`, but always over TLS. It cannot use `fetch`, which accepts no CA. */
export const postJsonWith =
  (identity: () => SecureContextOptions): PostJson =>
  async (url, body, signal, more) => {
    const { host, hostname, port, pathname } = new URL(url);
    const headers = { 'content-type': 'application/json', ...more };
    const where = { host: hostname.replace(/^\[|\]$/g, ''), port, path: pathname };
    const options = { ...identity(), ...where, method: 'POST', headers, signal, agent: false };
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        request(options, resolve).once('error', reject).end(body);
      });
      return { status: answer.statusCode ?? 0, body: answer };
    } catch (cause) {
      throw new Error(describeDialError(host, errorCodeOf(cause)), { cause });
    }
  };

async function* piecesOf(response: Response): AsyncIterable<Uint8Array> {
  const pieces: AsyncIterable<Uint8Array> | null = response.body;
  try {
    yield* pieces ?? [];
  } catch (cause) {
    throw new Error(describeLoss(codeOf(cause)), { cause });
  }
}

/** `fetch` puts the real error in `cause`. */
const codeOf = (error: unknown): string =>
  errorCodeOf(isError(error) ? (error.cause ?? error) : error);
