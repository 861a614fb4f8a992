/** Streams the change feed as JSON lines. */

import { HearsayError } from '../../base/errors.js';
import { type ChangeBatch, changesIn } from '../../wire/history/batch.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';
import { type BatchSource, pullBatches } from '../../platform/runtime/change-batches.js';
import { errorAnswer } from './answers.js';
import { expectAuthorized, type HttpOptions } from './request.js';

const linesOf = (batch: ChangeBatch): string =>
  changesIn(batch)
    .map((change) => `${JSON.stringify(change)}\n`)
    .join('');

/** An error before the first batch sets the status. A later error is the last line, which has no `id`. */
export async function changeStream(
  request: HttpRequest,
  { after, follow }: HttpOptions,
  source: BatchSource,
): Promise<HttpAnswer> {
  let hasBegun = false;
  // Before the status is sent, an error must reach the client instead of being retried.
  const failingAtOnce = <Result>(asked: Promise<Result>): Promise<Result> =>
    asked.catch((error: unknown) => {
      if (hasBegun || !(error instanceof HearsayError)) throw error;
      throw new HearsayError(error.code, error.message, { retriable: false });
    });
  const batches = pullBatches(
    {
      scheduler: source.scheduler,
      now: () => failingAtOnce(source.now()),
      batch: (wanted) => failingAtOnce(source.batch(wanted)),
      isOpen: () => source.isOpen() && !request.signal.aborted,
    },
    after,
    follow,
  );
  const next = async (): Promise<ChangeBatch> => {
    const { done, value } = await batches.next();
    expectAuthorized(request);
    if (done === true) throw new HearsayError('UNAVAILABLE', 'this front end is stopping');
    return value;
  };
  const first = await next();
  hasBegun = true;
  async function* more(): AsyncGenerator<string> {
    try {
      for (let batch = first; !batch.isEnd;) {
        batch = await next();
        const lines = linesOf(batch);
        if (lines !== '') yield lines;
      }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      yield errorAnswer(error).body;
    }
  }
  const answer = { status: 200, contentType: 'application/x-ndjson', body: linesOf(first) };
  // JSON allows spaces before a value, so a sign of life adds no line.
  return first.isEnd ? answer : { ...answer, more: more(), lifeSign: ' ' };
}
