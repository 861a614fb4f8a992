/**
 * Updates that an identity takes over from the one before it: kept with the new identity from its first
 * moment, until they are in its own log. What is given to the core twice is executed once (rule D7).
 */

import { isAlias, type LogRecord, updatesIn } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import { pause } from '../../../platform/runtime/retry.js';
import { awaitsRoom } from '../../../replica/gossip/compaction.js';
import { isListed } from '../../../replica/gossip/label.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeGroup, encodeGroup } from '../../../wire/journal-group.js';
import type { JournalWriter } from '../disk/journal-writer.js';
import type { ReplicaContext } from '../components.js';
import type { UnsettledUpdates } from './unsettled.js';

/** The journal's metadata that hold them. */
export const RESUBMIT = 'resubmit';

/** Uses the journal's form, which every later version reads. A resubmitted update gets new dependencies. */
export function encodeUpdates(inherited: readonly LogRecord[]): Uint8Array {
  const records = inherited.map((record) => ({ ...record, prev: VectorTimestamp.zero }));
  return encodeGroup({ records, transitions: [] });
}

/** A large inheritance has further parts, so that it need not fit into memory. */
const keyOfPart = (index: number): string => (index === 0 ? RESUBMIT : `${RESUBMIT}-${index}`);

const ROOM_POLL_MS = 50;

/** Reads one part of the updates to resubmit. An empty part is the end. */
export async function readUpdates(journal: Journal, part = 0): Promise<LogRecord[]> {
  const bytes = await journal.readMeta(keyOfPart(part));
  if (bytes === null) return [];
  return decodeGroup(bytes).records.flatMap((record) => (isAlias(record) ? [] : [record]));
}

/** Replaces the updates to resubmit. */
export async function writeUpdates(
  journal: Journal,
  parts: AsyncIterable<readonly LogRecord[]> | readonly [],
): Promise<void> {
  let index = 0;
  for await (const part of parts) {
    if (part.length > 0) await journal.writeMeta(keyOfPart(index++), encodeUpdates(part));
  }
  while ((await journal.readMeta(keyOfPart(index))) !== null)
    await journal.writeMeta(keyOfPart(index++), null);
}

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
    for (let index = 0; this.#stage !== 'done'; index++) {
      const records = await readUpdates(this.#context.journal, index);
      if (records.length === 0) return;
      yield records;
    }
  }

  async #submit(): Promise<void> {
    const { state, loop, scheduler, journal, sink } = this.#context;
    const submit = async (records: readonly LogRecord[], hasMore: boolean): Promise<void> => {
      const wallMs = scheduler.wallMs();
      loop.handle({ kind: 'resubmit', records, hasMore, wallMs, nowMs: loop.nowMs() });
      await this.#writer.drained();
    };
    const mustWait = (): boolean =>
      !isListed(state) || state.forced.log.halted !== '' || awaitsRoom(state);
    let count = 0;
    for await (const records of this.pending()) {
      while (!loop.isStopped && mustWait()) await pause(scheduler, ROOM_POLL_MS);
      if (loop.isStopped) return;
      await submit(records, true);
      for (const { body } of records) count += updatesIn(body).length;
    }
    await this.#unsettled.saved;
    if (loop.isStopped) return;
    // The floor follows the deletion. Otherwise a crash could repeat updates that the cluster has since forgotten.
    this.#stage = 'done';
    await writeUpdates(journal, []);
    await submit([], false);
    sink.say('info', `${count} updates of the previous identity have been taken over`);
  }
}
