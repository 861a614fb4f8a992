/**
 * Updates that an identity takes over from the one before it: kept with the new identity from its first
 * moment, until they are in its own log. What is given to the core twice is executed once (rule D7).
 */

import { type LogRecord, updatesIn } from '../../../log/record.js';
import { pause } from '../../../platform/runtime/retry.js';
import { awaitsRoom } from '../../../replica/gossip/compaction.js';
import { isListed } from '../../../replica/gossip/label.js';
import { resubmissionWaitsFor } from '../../../replica/gossip/resubmit.js';
import type { JournalWriter } from '../disk/journal-writer.js';
import type { ReplicaContext } from '../components.js';
import { deleteUpdates, partsOf, RESUBMIT, SALVAGED } from './stored-updates.js';
import type { UnsettledUpdates } from './unsettled.js';

const ROOM_POLL_MS = 50;

/** Resubmits the updates of the previous identity as soon as this identity may create records. */
export class Resubmission {
  readonly #context: ReplicaContext;
  readonly #writer: JournalWriter;
  readonly #unsettled: UnsettledUpdates;
  #stage: 'waiting' | 'running' | 'done';

  constructor(context: ReplicaContext, writer: JournalWriter, unsettled: UnsettledUpdates) {
    this.#context = context;
    this.#writer = writer;
    this.#unsettled = unsettled;
    this.#stage = context.init.resubmits === true ? 'waiting' : 'done';
  }

  submitIfDue(): void {
    const { state, loop, onWriteFailure } = this.#context;
    if (this.#stage !== 'waiting' || !isListed(state) || !state.membership.isActivated) return;
    this.#stage = 'running';
    this.#submit().catch((error: unknown) => {
      // A stopped driver has already logged the cause. The next start resubmits the updates.
      if (!loop.isStopped) onWriteFailure(error);
    });
  }

  /** Yields the inherited updates in parts, unless all are in this identity's log. */
  async *pending(): AsyncGenerator<readonly LogRecord[]> {
    if (this.#stage !== 'done') yield* partsOf(this.#context.journal, RESUBMIT);
  }

  /** Shows a damaged branch's salvaged updates to its clients. No peer gets these records, so their age is harmless. */
  async showSalvaged(): Promise<void> {
    const { state, loop, scheduler, journal } = this.#context;
    for await (const records of partsOf(journal, SALVAGED)) {
      if (loop.isStopped || !isListed(state)) return;
      const event = { kind: 'resubmit', records, hasMore: true, isRemembered: true } as const;
      loop.handle({ ...event, wallMs: scheduler.wallMs(), nowMs: loop.nowMs() });
      await this.#writer.drained();
    }
  }

  async #submit(): Promise<void> {
    const { state, loop, scheduler, journal, sink } = this.#context;
    const submit = async (records: readonly LogRecord[], hasMore: boolean): Promise<void> => {
      const wallMs = scheduler.wallMs();
      loop.handle({ kind: 'resubmit', records, hasMore, wallMs, nowMs: loop.nowMs() });
      await this.#writer.drained();
    };
    const mustWait = (records: readonly LogRecord[]): boolean =>
      !isListed(state) ||
      state.forced.log.halted !== '' ||
      awaitsRoom(state) ||
      resubmissionWaitsFor(state, records) !== null;
    let [count, repeated] = [0, 0];
    for await (const records of this.pending()) {
      const obstacle = resubmissionWaitsFor(state, records);
      if (obstacle !== null)
        sink.say('info', `the updates of the previous identity wait for ${obstacle}`);
      while (!loop.isStopped && mustWait(records)) await pause(scheduler, ROOM_POLL_MS);
      if (loop.isStopped) return;
      const updates = records.flatMap(({ body }) => updatesIn(body));
      count += updates.length;
      repeated += updates.filter((update) => state.executed.hasOtherBody(update)).length;
      await submit(records, true);
    }
    if (repeated > 0)
      sink.say(
        'error',
        `an estimated ${repeated} updates are lost, because a copy of their client has used their ids; the archived directory has the files`,
      );
    await this.#unsettled.saved;
    if (loop.isStopped) return;
    // The floor follows the deletion. Otherwise a crash could repeat updates that the cluster has since forgotten.
    this.#stage = 'done';
    await deleteUpdates(journal, RESUBMIT);
    await submit([], false);
    sink.say('info', `${count} updates of the previous identity have been taken over`);
  }
}
