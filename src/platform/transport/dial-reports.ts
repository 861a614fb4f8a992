/** Logs why a process cannot connect. Redialling is otherwise silent. */

import type { EventSink } from '../ports/event-sink.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { Transport } from '../ports/transport.js';
import { errorCodeOf, isTlsProblem } from '../runtime/network-errors.js';

/** A peer that starts or restarts is reachable within this time. */
const GRACE_MS = 5000;
/** A lasting failure is logged again after this long. */
const REPEAT_MS = 60_000;
/** Containers change their addresses, so the oldest outages are forgotten. */
const OUTAGES_MAX = 256;

interface Outage {
  readonly sinceMs: number;
  /** When a line of each level was last logged. */
  readonly loggedMs: { warn?: number; info?: number };
}

/**
 * Logs a TLS failure at once, any other failure once it has lasted, and the end of a logged failure.
 * At an address that `mayBeInternal`, only a wrong certificate is worth a line.
 */
export function reportingDials(
  inner: Transport,
  scheduler: Pick<Scheduler, 'monotonicMs'>,
  sink: Pick<EventSink, 'say'>,
  mayBeInternal: (address: string) => boolean = () => false,
): Transport {
  const outages = new Map<string, Outage>();
  const onFailure = (address: string, error: Error): void => {
    const code = errorCodeOf(error.cause);
    if (mayBeInternal(address) && (code === 'EPROTO' || !isTlsProblem(code))) return;
    const nowMs = scheduler.monotonicMs();
    const outage = outages.get(address) ?? { sinceMs: nowMs, loggedMs: {} };
    outages.set(address, outage);
    const [oldest = ''] = outages.keys();
    if (outages.size > OUTAGES_MAX) outages.delete(oldest);
    const level = isTlsProblem(code) ? 'warn' : 'info';
    if (level === 'info' && nowMs - outage.sinceMs < GRACE_MS) return;
    if (nowMs - (outage.loggedMs[level] ?? -Infinity) < REPEAT_MS) return;
    outage.loggedMs[level] = nowMs;
    sink.say(level, level === 'warn' ? error.message : `cannot connect: ${error.message}`);
  };
  return {
    listen: (init) => inner.listen(init),
    async dial(address) {
      const connection = await inner.dial(address).catch((error: Error) => {
        onFailure(address, error);
        throw error;
      });
      const { warn, info } = outages.get(address)?.loggedMs ?? {};
      if ((warn ?? info) !== undefined) sink.say('info', `has connected to ${address}`);
      outages.delete(address);
      return connection;
    },
  };
}
