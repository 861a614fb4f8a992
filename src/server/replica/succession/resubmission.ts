/**
 * Updates that an identity takes over from the one before it: kept with the new identity from its first
 * moment, until they are in its own log. What is given to the core twice is executed once (rule D7).
 */

import { isAlias, type LogRecord } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import { isMember } from '../../../replica/gossip/label.js';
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

/** The updates that are still to be taken again. */
export async function readUpdates(journal: Journal): Promise<LogRecord[]> {
  const bytes = await journal.readMeta(RESUBMIT);
  if (bytes === null) return [];
  return decodeGroup(bytes).records.flatMap((record) => (isAlias(record) ? [] : [record]));
}

/** Resubmits the updates of the previous identity as soon as this identity may create records. */
export class Resubmission {
  readonly #context: ReplicaContext;
  readonly #writer: JournalWriter;
  #records: readonly LogRecord[];
  readonly #unsettled: UnsettledUpdates;

  constructor(context: ReplicaContext, writer: JournalWriter, unsettled: UnsettledUpdates) {
    this.#unsettled = unsettled;
    this.#context = context;
    this.#writer = writer;
    this.#records = context.init.resubmit ?? [];
  }

  submitIfDue(): void {
    const { state, loop, scheduler } = this.#context;
    const records = this.#records;
    if (records.length === 0 || !isMember(state) || !state.membership.isActivated) return;
    this.#records = [];
    loop.handle({ kind: 'resubmit', records, wallMs: scheduler.wallMs(), nowMs: loop.nowMs() });
    void this.#finish();
  }

  async #finish(): Promise<void> {
    await this.#writer.drained();
    const isKept = await this.#unsettled.saved.then(
      () => true,
      () => false,
    );
    if (isKept) this.#context.init.onResubmitted?.();
  }
}
