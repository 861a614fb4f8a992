/** Server-sent events. A browser's EventSource reconnects after a stream ends, but never after a status other than 200. */

import { HearsayError } from '../../base/errors.js';
import type { HttpAnswer, HttpRequest } from '../../ports/transport.js';
import { errorAnswer } from './answers.js';

const RETRY = 'retry: 500\n';
const contentType = 'text/event-stream';

export const isEventSource = ({ path, headers }: HttpRequest): boolean =>
  path.startsWith('/v1/watch/') &&
  (String(headers['accept']).includes(contentType) || 'last-event-id' in headers);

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
    contentType,
    body: `${RETRY}\n${eventOf(first)}`,
    more: more(),
    lifeSign: ':\n\n',
  };
}

/** An empty stream, which makes an EventSource reconnect. It has no blank line: that could reset the last event id. */
export const reconnectAnswer = ({ code, message }: HearsayError): HttpAnswer => ({
  status: 200,
  contentType,
  body: `${RETRY}: ${code}: ${message.replace(/\s+/g, ' ')}\n`,
});
