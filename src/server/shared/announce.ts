/** Logs what a starting process waits for, and when it is ready. */

import type { EventSink } from '../../platform/ports/event-sink.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';

/** A process that is ready by the first look has waited for nothing worth a line. */
const LOOK_EVERY_MS = 1000;

/** The reason may change with every check, so only every fifth check may log. */
const LOOKS_A_LINE = 5;

export interface Announced {
  /** With its scheme. */
  readonly url: string;
  readonly isReady: () => boolean;
  readonly waitsFor: () => string | null;
}

/** Polls until the process is ready. Returns a function that stops polling. */
export function announceReadiness(
  { url, isReady, waitsFor }: Announced,
  { scheduler, sink }: { readonly scheduler: Scheduler; readonly sink: EventSink },
): () => void {
  let said: string | null = null;
  let looks = 0;
  const look = (): void => {
    if (isReady()) return sink.say('info', `is ready at ${url}`);
    const reason = waitsFor();
    if (reason !== null && reason !== said && looks % LOOKS_A_LINE === 0) {
      said = reason;
      sink.say('info', `waits for ${reason}`);
    }
    looks++;
    timer = scheduler.after(LOOK_EVERY_MS, look);
  };
  let timer = scheduler.after(LOOK_EVERY_MS, look);
  return () => timer.cancel();
}
