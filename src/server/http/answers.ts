/** Answers over HTTP: JSON, and for each error code a status. */

import { ERROR_CODES, type ErrorCode, type HearsayError } from '../../base/errors.js';
import type { HttpAnswer } from '../../ports/transport.js';

export const STATUS_OF: Readonly<Record<ErrorCode, number>> = {
  INVALID: 400,
  REFUSED: 409,
  UNAVAILABLE: 503,
  TIMEOUT: 504,
  UNAUTHORIZED: 403,
  TOO_LARGE: 413,
  OVERLOADED: 503,
  EXPIRED: 410,
  VERSION: 501,
};

export const jsonAnswer = (
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
  status = 200,
): HttpAnswer => ({
  status,
  contentType: 'application/json',
  body: `${JSON.stringify(value)}\n`,
  headers,
});

/** An error in words and by its code; `definite`: this request has had no effect, and will have none. */
export function errorAnswer(
  { code, message, definite }: Pick<HearsayError, 'code' | 'message' | 'definite'>,
  headers: Readonly<Record<string, string>> = {},
  status = STATUS_OF[code],
): HttpAnswer {
  const later = ERROR_CODES[code].retriable ? { 'Retry-After': '1' } : {};
  return jsonAnswer({ error: { code, message, definite } }, { ...later, ...headers }, status);
}
