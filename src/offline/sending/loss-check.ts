/** Asks the cluster which of the store's done updates it has, after a restore, and while they have one copy (rules A29, K13). */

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
import { type Done, type DoneRun, MEMORY_MS, noPast, serialOf, sessionIn } from '../log/state.js';
import { hasLoneCopies, loneCopiesOf } from '../log/lone-copies.js';

const RETRY_MS = 1000;
/** The pause between two questions about updates with one copy. */
const COPIES_MS = 5000;

interface Finding {
  readonly fate: StoreReceipt['kind'];
  /** The cluster has the update, but the loss of one disk could still take it away. */
  readonly isLone: boolean;
}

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
  /** The latest connection on which the store has looked for updates with one copy. */
  #watched = 0;
  #asking: Promise<void> | null = null;
  #copiesTimer: TimerHandle | null = null;

  constructor(context: TabContext) {
    this.#context = context;
  }

  /** Why the check fails. The outbox pauses until the check has ended. */
  get error(): HearsayError | null {
    return this.isDue ? this.#error : null;
  }

  advance(): void {
    if (!this.isDue) this.#watchCopies();
    else if (this.#timer === null) this.#running ??= this.#run();
  }

  /** A member can lose its disk while the connection lasts. The outbox goes on meanwhile, because other members serve. */
  #watchCopies(): void {
    const { journal, link, scheduler } = this.#context;
    if (this.#asking !== null || !isConnected(this.#context)) return;
    const isNewConnection = this.#watched !== link.connections;
    this.#watched = link.connections;
    if (!hasLoneCopies(journal.state)) return;
    if (isNewConnection) return this.#askForCopies();
    this.#copiesTimer ??= scheduler.after(COPIES_MS, () => {
      this.#copiesTimer = null;
      if (isConnected(this.#context) && !this.isDue) this.#askForCopies();
    });
  }

  #askForCopies(): void {
    this.#asking ??= this.#checkCopies(false)
      .catch((error: unknown) => {
        if (!(error instanceof HearsayError)) throw error;
      })
      .finally(() => {
        this.#asking = null;
        this.#context.onChange();
      });
  }

  /** Call it after the link has closed. */
  async close(): Promise<void> {
    await Promise.all([this.#running, this.#asking]);
    this.#timer?.cancel();
    this.#copiesTimer?.cancel();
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
      await (journal.state.isRestored ? this.#checkRestore() : this.#checkCopies(true));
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

  /**
   * Sends lost updates again, and notes which updates have a second copy. The answer covers the store's dependencies, so it
   * waits for an update that an absent replica may still send. Unless `isWhole`, the search ends at an update that is still alone.
   */
  async #checkCopies(isWhole: boolean): Promise<void> {
    const { journal, link } = this.#context;
    const { era, doneRuns, olderLone, lastLone, sharedUpTo: sharedBefore } = journal.state;
    const [past, unsought] = [{ ...journal.state.past }, loneCopiesOf(journal.state)];
    const [ownRuns, older] = [doneRuns.map((run) => ({ ...run })), new Set(olderLone)];
    const { connections } = link;
    const lost: Done[] = [];
    let firstLone: Done | undefined;
    while (unsought.length > 0) {
      const part = unsought.splice(0, LIMITS.soughtUpdates);
      const findings = await this.#seek(part.map(soughtOf), past);
      lost.push(...part.filter((_, at) => findings[at]?.fate === 'absent'));
      firstLone ??= part.find((_, at) => findings[at]?.isLone);
      if (!isWhole && firstLone !== undefined && lost.length === 0) break;
    }
    const runs = isWhole || lost.length > 0 ? await this.#lostEndsOf(ownRuns, past) : [];
    if (link.connections !== connections) return;
    const sharedUpTo = firstLone === undefined ? lastLone : serialOf(firstLone) - 1;
    if (lost.length + runs.length > 0) {
      const age = lost.some((done) => older.has(done)) && ({ hasOlder: true } as const);
      await journal.append({ kind: 'resend', era, lost: lost.map(({ n }) => n), runs, ...age });
    } else if (sharedUpTo > sharedBefore)
      await journal.append({ kind: 'report', era, claim: -1, attempts: [], sharedUpTo });
    if (isWhole) this.#checked = this.#watched = connections;
  }

  /** Every replica began with the backup, so any replica can answer. */
  async #checkRestore(): Promise<void> {
    const { journal, link } = this.#context;
    const { era } = journal.state;
    const { connections } = link;
    const done = journal.state.done.map(soughtOf);
    const runs = await this.#lostEndsOf(journal.state.doneRuns, noPast());
    const fates = (await this.#seek(done, noPast())).map(({ fate }) => fate);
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
      const findings = await this.#seek(open, past);
      for (const [at, search] of open.entries()) {
        if (findings[at]?.fate === 'absent') search.lostFrom = search.n;
        else search.first = search.n + 1;
        search.n = Math.floor((search.first + search.lostFrom) / 2);
      }
    }
    return searches.flatMap(({ session, first, last, stampMs }) =>
      first <= last ? [{ session, first, last, stampMs }] : [],
    );
  }

  async #seek(updates: readonly Sought[], past: Past): Promise<Finding[]> {
    const { link } = this.#context;
    const findings: Finding[] = [];
    while (findings.length < updates.length) {
      const part = updates.slice(findings.length, findings.length + LIMITS.soughtUpdates);
      const reply = await seek(this.#context, part, past);
      if (reply.kind === 'failed') throw errorOf(reply);
      // The only member of a cluster will get no second copy.
      const needed = link.frontend?.isAtBranch !== true && reply.receipts?.members === 1 ? 1 : 2;
      for (const [at, { stampMs }] of part.entries()) {
        const isFound = reply.found?.[at];
        const known = isFound === true ? 'executed' : fateIn(reply, at, stampMs);
        // Without a receipt, a replica knows only the updates of the cluster's last day.
        const isMissed = known === 'unknown' && isFound === false;
        const isAbsent = isMissed && stampMs > (await link.learnClockMs()) - MEMORY_MS;
        const fate = isAbsent ? 'absent' : known;
        const copies = Math.max(1, reply.receipts?.updates[at]?.copies ?? 1);
        findings.push({ fate, isLone: fate === 'executed' && copies < needed });
      }
    }
    return findings;
  }
}
