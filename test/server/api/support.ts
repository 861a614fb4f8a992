/** Requests to the HTTP service of a front end, without HTTP. */

import { LIMITS } from '../../../src/base/limits.js';
import type { Api } from '../../../src/server/http/api.js';
import type { HttpAnswer, HttpRequest } from '../../../src/platform/ports/transport.js';

export interface Asked extends Partial<Omit<HttpRequest, 'headers' | 'body'>> {
  readonly headers?: Readonly<Record<string, string>>;
  /** The body; what is no text and no bytes is sent as JSON. */
  readonly body?: unknown;
}

/** Sends a request to `/v1/…?…`: with a body by POST, without one by GET. */
export function ask(api: Api, address: string, asked: Asked = {}): Promise<HttpAnswer> {
  const { body, headers = {}, ...rest } = asked;
  const [path = '', query = ''] = address.split('?');
  const bytes = bytesOf(body);
  return api.answer({
    method: body === undefined ? 'GET' : 'POST',
    path,
    query,
    headers,
    objection: null,
    signal: new AbortController().signal,
    readBody: () => Promise.resolve(bytes.length > LIMITS.httpBodyBytes ? null : bytes),
    accepted: () => true,
    ...rest,
  });
}

function bytesOf(body: unknown): Uint8Array {
  if (body instanceof Uint8Array) return body;
  return new TextEncoder().encode(typeof body === 'string' ? body : (JSON.stringify(body) ?? ''));
}

/** The headers by which the next request is of the same session. */
export const after = ({ headers = {} }: HttpAnswer): Readonly<Record<string, string>> => ({
  'hearsay-timestamp': headers['Hearsay-Timestamp'] ?? '',
});
