/** The readers of a simulated replica (rule A49). A job runs on its real view, after updates have had time to change the state. */

import { thrownText } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { Service } from '../../../src/engine/service/define.js';
import { openView } from '../../../src/engine/sqlite/pages/paged-database.js';
import type { ReaderEvent, ReaderJob, Readers } from '../../../src/platform/ports/readers.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import { readView } from '../../../src/server/replica/work/view-reader.js';
import { SimulatedWatchdog } from './simulated-watchdog.js';

/** `declared`: queries move as in production. `random`: any query may move, and readers are late. `dying`: readers also die. */
export type ReadersMode = 'declared' | 'random' | 'dying';

export interface SimulatedReadersInit {
  readonly machine: Name;
  readonly service: Service;
  readonly scheduler: Scheduler;
  /** Null for readers without faults. */
  readonly random: Random | null;
  readonly mayDie: boolean;
  readonly features: Set<string>;
}

const DELAYS_MS = [0, 5, 20, 50, 150, 700];
const LOST_ONE_IN = 2;

export class SimulatedReaders implements Readers {
  readonly isUsable = true;
  readonly #init: SimulatedReadersInit;
  /** The callers without a result since their last loss. A second loss would rightly fail their query. */
  readonly #lost = new Set<string>();

  constructor(init: SimulatedReadersInit) {
    this.#init = init;
  }

  keepWarm(): void {}

  run(job: ReaderJob, onEvent: (event: ReaderEvent) => void): () => void {
    const { scheduler, random, mayDie, features } = this.#init;
    const caller = `${job.calls[0]?.call.operation} ${job.calls[0]?.call.user}`;
    const dies =
      mayDie &&
      job.calls.length === 1 &&
      !this.#lost.has(caller) &&
      random?.chance(1, LOST_ONE_IN) === true;
    if (dies) this.#lost.add(caller);
    let isEnded = false;
    const deliver = (events: readonly ReaderEvent[]): void => {
      for (const event of events) {
        if (isEnded) return;
        if (event.kind === 'result') this.#lost.delete(caller);
        features.add(event.kind === 'lost' ? 'lost readers' : 'long queries');
        onEvent(event);
      }
    };
    const begin = async (): Promise<void> => {
      if (isEnded) return;
      if (dies) return deliver([{ kind: 'lost', why: 'SIGKILL' }]);
      const { events, spentMs } = await this.#read(job);
      scheduler.after(spentMs, () => deliver(events));
    };
    // An early death lets the query reach a replica that still lacks recent updates.
    scheduler.after(dies || random === null ? 1 : random.pick(DELAYS_MS), () => void begin());
    return () => void (isEnded = true);
  }

  /** The time of service code passes for the reader alone. */
  async #read({ calls, view, isInMemory }: ReaderJob) {
    const { machine: name, service, scheduler: real } = this.#init;
    const events: ReaderEvent[] = [];
    let spentMs = 0;
    const watchdog = new SimulatedWatchdog({ name, block: (ms) => void (spentMs += ms) });
    const scheduler = { after: real.after.bind(real), monotonicMs: () => spentMs };
    const report = (event: ReaderEvent): void => void events.push(event);
    try {
      const database = await openView(view, isInMemory);
      const isClosed = readView({ service, database, scheduler, watchdog, report }, calls);
      if (!isClosed) database.close();
    } catch (error) {
      report({ kind: 'lost', why: thrownText(error) });
    }
    return { events, spentMs };
  }
}
