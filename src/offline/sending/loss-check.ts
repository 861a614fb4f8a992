/** Asks the cluster which of the store's done updates it has, after a restore or the loss of a branch's disk (rules A29, K13). */

import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { errorOf } from '../../client/link.js';
import type { TimerHandle } from '../../platform/ports/scheduler.js';
import type { Past } from '../../timestamp/past.js';
import type { StoreReceipt } from '../../wire/receipts.js';
import { isConnected, type TabContext } from '../context.js';
import { fateIn } from './fates.js';
import { seek } from './receipts.js';
import { type Done, type DoneRun, MEMORY_MS, noPast, sessionIn } from '../log/state.js';

const RETRY_MS = 1000;

interface Sought {
  readonly session: SessionId;
  readonly n: number;
  readonly stampMs: number;
}

const soughtOf = ({ update, n, stampMs = 0 }: Done): Sought => ({
  session: sessionIn(update.id),
  n,
  stampMs,
});

export class LossCheck {
  readonly #context: TabContext;
  #running: Promise<void> | null = null;
  #timer: TimerHandle | null = null;
  #error: HearsayError | null = null;
  /** The latest connection on which the updates of branches were sought. */
  #checked = 0;

  constructor(context: TabContext) {
    this.#context = context;
  }

  /** Why the check fails. The outbox pauses until the check has ended. */
  get error(): HearsayError | null {
    return this.isDue ? this.#error : null;
  }

  advance(): void {
    if (this.isDue && this.#timer === null) this.#running ??= this.#run();
  }

  /** Call it after the link has closed. */
  async close(): Promise<void> {
    await this.#running;
    this.#timer?.cancel();
  }

  /** A branch's front end ends with its disk, so each such loss is followed by a new connection. */
  get isDue(): boolean {
    const { journal, link } = this.#context;
    const { isRestored, hasUsedBranch } = journal.state;
    const isUnchecked = hasUsedBranch && this.#checked !== link.connections;
    return (isRestored || isUnchecked) && isConnected(this.#context);
  }

  async #run(): Promise<void> {
    const { scheduler, journal, onChange } = this.#context;
    try {
      await (journal.state.isRestored ? this.#checkRestore() : this.#checkBranches());
      this.#error = null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#error = error;
      this.#timer = scheduler.after(RETRY_MS, () => {
        this.#timer = null;
        onChange();
      });
    }
    this.#running = null;
    onChange();
  }

  /** The answer covers the store's dependencies, so it waits for an update that a branch may still send. */
  async #checkBranches(): Promise<void> {
    const { journal, link } = this.#context;
    const { era, doneRuns } = journal.state;
    const past = { ...journal.state.past };
    const { connections } = link;
    const unshared = journal.state.done.filter(
      (each) => each.copies < 2 && each.logical !== undefined,
    );
    const runs = await this.#lostEndsOf(doneRuns, past);
    const lost: number[] = [];
    // Each update has followed the earlier ones, so the search ends at a part that is whole.
    for (let isWhole = false; !isWhole && unshared.length > 0; ) {
      const part = unshared.splice(-LIMITS.soughtUpdates);
      const fates = await this.#seek(part.map(soughtOf), past);
      const absent = part.filter((_, at) => fates[at] === 'absent');
      lost.push(...absent.map(({ n }) => n));
      isWhole = absent.length === 0;
    }
    if (link.connections !== connections) return;
    if (lost.length + runs.length > 0) await journal.append({ kind: 'resend', era, lost, runs });
    this.#checked = connections;
  }

  /** Every replica began with the backup, so any replica can answer. */
  async #checkRestore(): Promise<void> {
    const { journal, link } = this.#context;
    const { era } = journal.state;
    const { connections } = link;
    const done = journal.state.done.map(soughtOf);
    const runs = await this.#lostEndsOf(journal.state.doneRuns, noPast());
    const fates = await this.#seek(done, noPast());
    // The link may have moved to yet another cluster.
    if (link.connections !== connections) return;
    const lastFoundMs = Math.max(
      0,
      ...done.map(({ stampMs }, at) => (fates[at] === 'executed' ? stampMs : 0)),
    );
    const [lost, doubtful]: [number[], number[]] = [[], []];
    for (const [at, { n, stampMs }] of done.entries()) {
      if (fates[at] === 'absent') lost.push(n);
      // Replicas forget old ids. A backup that has a later update of the store also has the earlier updates.
      else if (fates[at] === 'unknown' && stampMs >= lastFoundMs) doubtful.push(n);
    }
    await journal.append({ kind: 'lost', era, lost, doubtful, runs });
  }

  /** Bisects all runs together. Each update of a run has followed its predecessor, so a backup has the run's start. */
  async #lostEndsOf(runs: readonly DoneRun[], past: Past): Promise<DoneRun[]> {
    const searches = runs.map((run) => ({ ...run, lostFrom: run.last + 1, n: run.last }));
    for (
      let open = searches;
      open.length > 0;
      open = open.filter(({ first, lostFrom }) => first < lostFrom)
    ) {
      const fates = await this.#seek(open, past);
      for (const [at, search] of open.entries()) {
        if (fates[at] === 'absent') search.lostFrom = search.n;
        else search.first = search.n + 1;
        search.n = Math.floor((search.first + search.lostFrom) / 2);
      }
    }
    return searches.flatMap(({ session, first, last, stampMs }) =>
      first <= last ? [{ session, first, last, stampMs }] : [],
    );
  }

  async #seek(updates: readonly Sought[], past: Past): Promise<StoreReceipt['kind'][]> {
    const { link, scheduler } = this.#context;
    const fates: StoreReceipt['kind'][] = [];
    while (fates.length < updates.length) {
      const part = updates.slice(fates.length, fates.length + LIMITS.soughtUpdates);
      const reply = await seek(this.#context, part, past);
      if (reply.kind === 'failed') throw errorOf(reply);
      const forgottenMs = (link.clockMs ?? scheduler.wallMs()) - MEMORY_MS;
      for (const [at, { stampMs }] of part.entries()) {
        const isFound = reply.found?.[at];
        const fate = isFound === true ? 'executed' : fateIn(reply, at, stampMs);
        fates.push(
          fate === 'unknown' && isFound === false && stampMs > forgottenMs ? 'absent' : fate,
        );
      }
    }
    return fates;
  }
}
