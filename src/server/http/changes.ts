/** Streams the change feed as JSON lines. */

import { HearsayError } from '../../base/errors.js';
import { type ChangePage, changesIn } from '../../wire/history/page.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';
import { type PageSource, pullPages } from '../../platform/runtime/change-pages.js';
import { errorAnswer } from './answers.js';
import { expectAuthorized, type HttpOptions } from './request.js';

const linesOf = (page: ChangePage): string =>
  changesIn(page)
    .map((change) => `${JSON.stringify(change)}\n`)
    .join('');

/** An error before the first page sets the status. A later error is the last line, which has no `id`. */
export async function changeStream(
  request: HttpRequest,
  { after, follow }: HttpOptions,
  source: PageSource,
): Promise<HttpAnswer> {
  let hasBegun = false;
  // Before the status is sent, an error must reach the client instead of being retried.
  const failingAtOnce = <Result>(asked: Promise<Result>): Promise<Result> =>
    asked.catch((error: unknown) => {
      if (hasBegun || !(error instanceof HearsayError)) throw error;
      throw new HearsayError(error.code, error.message, { retriable: false });
    });
  const pages = pullPages(
    {
      scheduler: source.scheduler,
      now: () => failingAtOnce(source.now()),
      page: (wanted) => failingAtOnce(source.page(wanted)),
      isOpen: () => source.isOpen() && !request.signal.aborted,
    },
    after,
    follow,
  );
  const next = async (): Promise<ChangePage> => {
    const { done, value } = await pages.next();
    expectAuthorized(request);
    if (done === true) throw new HearsayError('UNAVAILABLE', 'this front end is stopping');
    return value;
  };
  const first = await next();
  hasBegun = true;
  async function* more(): AsyncGenerator<string> {
    try {
      for (let page = first; !page.isEnd; ) {
        page = await next();
        const lines = linesOf(page);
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
