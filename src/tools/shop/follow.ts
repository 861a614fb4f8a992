/** Watches the queries whose answers another client can change, so that no view shows outdated data. */

import { HearsayError, mayRetryRequest } from '../../base/errors.js';
import type { Client } from '../../client/api.js';
import type { Question } from './answers.js';
import { argumentsOf } from './model.js';

const WATCHED = ['motd', 'menu', 'orders', 'details'] as const;
const RETRY_MS = 1000;

/**
 * Calls `onChange` for each new answer, and every second for each query that `failed` returns. The view then repeats
 * that query. Returns a function that stops watching.
 */
export function followShop(
  client: Pick<Client, 'watchQuery'>,
  onChange: (question: Question) => void,
  failed: () => readonly Question[],
): () => void {
  const stopper = new AbortController();
  const { signal } = stopper;
  async function follow(question: Question): Promise<void> {
    if (signal.aborted) return;
    try {
      const args = argumentsOf(question);
      const answers = client.watchQuery(question, args, { signal });
      while ((await answers.next()).done !== true) onChange(question);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof HearsayError)) throw error;
      // A watch ends if its first answer fails. The view's own query reports that failure.
      if (mayRetryRequest(error.code)) setTimeout(() => void follow(question), RETRY_MS);
    }
  }
  for (const question of WATCHED) void follow(question);
  const timer = setInterval(() => failed().forEach((question) => onChange(question)), RETRY_MS);
  return () => {
    stopper.abort();
    clearInterval(timer);
  };
}
