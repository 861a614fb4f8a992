/** Receives a process's output: events for the gossip log, and messages for the operator. */

import type { Trace } from '../../wire/messages.js';

export interface EventSink {
  /** Keeps what a core noted, at `atMs` of the wall clock. Must be cheap: it is called for every request. */
  trace(trace: Trace, atMs: number): void;
  /**
   * Logs a message for the operator. Level `detail` goes only to the log file. The topic `service` marks a service's fault.
   * A `silent-mistake` fails no request, so the process always prints it too. So it does with a note on a `release`.
   */
  say(
    level: 'detail' | 'info' | 'warn' | 'error',
    message: string,
    topic?: 'service' | 'silent-mistake' | 'release',
  ): void;
}
