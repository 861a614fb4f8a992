/** Runs the service's `forget`. Without an index that reads the whole state, so a slow sweep runs less often. */

import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { ServiceState } from './service-state.js';

/** Each millisecond of sweeping is followed by this much rest. */
const REST_FACTOR = 1000;
const SLOW_MS = 1000;

interface TombstoneSweeperInit {
  readonly service: Pick<ServiceState, 'forget'>;
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly sink: Pick<EventSink, 'say'>;
}

export class TombstoneSweeper {
  readonly #init: TombstoneSweeperInit;
  #restedAtMs = Number.NEGATIVE_INFINITY;

  constructor(init: TombstoneSweeperInit) {
    this.#init = init;
  }

  sweep(beforeMs: number): void {
    const { service, scheduler, sink } = this.#init;
    const beganMs = scheduler.monotonicMs();
    if (beganMs < this.#restedAtMs) return;
    service.forget(beforeMs);
    const tookMs = Math.round(scheduler.monotonicMs() - beganMs);
    this.#restedAtMs = beganMs + tookMs * REST_FACTOR;
    if (tookMs < SLOW_MS) return;
    sink.say(
      'warn',
      `the service's forget paused this replica for ${tookMs} ms; give its tombstones an index`,
    );
  }
}
