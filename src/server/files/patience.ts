/** Lets a command's requests for files outlast a failover. */

import { HearsayError } from '../../base/errors.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import type { Ask } from './pieces.js';

/** How long one request is retried. */
const PATIENCE_MS = 20_000;
const AGAIN_MS = 250;

export function asValue(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}

export const patiently =
  (ask: Ask, scheduler: Scheduler): Ask =>
  async (request) => {
    for (
      const untilMs = scheduler.monotonicMs() + PATIENCE_MS;
      ;
      await pause(scheduler, AGAIN_MS)
    ) {
      const reply = await ask(request).catch(asValue);
      if (!(reply instanceof HearsayError)) return reply;
      if (!reply.retriable || reply.code === 'VERSION' || scheduler.monotonicMs() >= untilMs)
        throw reply;
    }
  };
