/** Writes HTTP responses: JSON, errors and event streams. */

import { type ErrorCode, HearsayError, mayRetryRequest, type Reason } from '../../base/errors.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';

export const STATUS_OF: Readonly<Record<ErrorCode, number>> = {
  INVALID: 400,
  REFUSED: 409,
  UNAVAILABLE: 503,
  TIMEOUT: 504,
  UNAUTHORIZED: 403,
  TOO_LARGE: 413,
  OVERLOADED: 503,
  EXPIRED: 410,
  VERSION: 503,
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

/** `definite` means that the request has had no effect, and will have none. */
export function errorAnswer(
  { code, message, definite, issues }: Reason & Pick<HearsayError, 'definite'>,
  headers: Readonly<Record<string, string>> = {},
  status = STATUS_OF[code],
): HttpAnswer {
  const later = mayRetryRequest(code) ? { 'Retry-After': '1' } : {};
  return jsonAnswer(
    // Copies of the Python client accept no further field in `error`.
    { error: { code, message, definite }, issues },
    { ...later, ...headers },
    status,
  );
}

/** Server-sent events. A browser's EventSource reconnects after a stream ends, but never after a status other than 200. */
const RETRY = 'retry: 500\n';
const EVENT_STREAM = 'text/event-stream';

export const isEventSource = ({ path, headers }: HttpRequest): boolean =>
  path.startsWith('/v1/watch/') &&
  (String(headers['accept']).includes(EVENT_STREAM) || 'last-event-id' in headers);

export const dataEvent = (id: string, data: unknown): string =>
  `id: ${id}\ndata: ${JSON.stringify(data)}\n\n`;

/** Streams answers. The last event is `failed` after a final error, or when the request's token has ended. */
export function eventStream<Answer>(
  { signal }: HttpRequest,
  first: Answer,
  rest: AsyncIterable<Answer>,
  eventOf: (answer: Answer) => string,
): HttpAnswer {
  async function* more(): AsyncGenerator<string> {
    try {
      for await (const answer of rest) yield eventOf(answer);
      if (signal.reason instanceof HearsayError) throw signal.reason;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      yield `event: failed\ndata: ${errorAnswer(error).body}\n`;
    }
  }
  return {
    status: 200,
    contentType: EVENT_STREAM,
    body: `${RETRY}\n${eventOf(first)}`,
    more: more(),
    lifeSign: ':\n\n',
  };
}

/** An empty stream, which makes an EventSource reconnect. It has no blank line: that could reset the last event id. */
export const reconnectAnswer = ({ code, message }: HearsayError): HttpAnswer => ({
  status: 200,
  contentType: EVENT_STREAM,
  body: `${RETRY}: ${code}: ${message.replace(/\s+/g, ' ')}\n`,
});
