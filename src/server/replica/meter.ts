/** Counts a replica's gossip, fetches and disk writes. The counters continue across the identities of a process. */

import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../replica/interface/events.js';
import type { ReplicaState } from '../../replica/state.js';
import type { Message } from '../../wire/messages.js';
import { DISK_SECONDS, Distribution, REQUEST_SECONDS } from '../metrics/metric.js';

const BATCHES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096];

type SeenState = Pick<ReplicaState, 'received' | 'early' | 'peerByLink' | 'fetches'>;

export class ReplicaMeter {
  readonly syncSeconds = new Distribution(DISK_SECONDS);
  readonly batchRecords = new Distribution(BATCHES);
  readonly fetchSeconds = new Distribution(REQUEST_SECONDS);
  /** Records that peers sent without being asked. */
  readonly gossip = { new: 0, duplicate: 0 };
  readonly #scheduler: Pick<Scheduler, 'monotonicMs'>;

  constructor(scheduler: Pick<Scheduler, 'monotonicMs'>) {
    this.#scheduler = scheduler;
  }

  /** Starts timing a journal write. Call the result when the write is durable. */
  startWrite(records: number): () => void {
    this.batchRecords.observe(records);
    const beganMs = this.#scheduler.monotonicMs();
    return () => this.syncSeconds.observe((this.#scheduler.monotonicMs() - beganMs) / 1000);
  }

  /** Must be called before the core handles the message. Afterwards every record would look like a duplicate. */
  countMessage(link: LinkId, message: Message, state: SeenState, nowMs: number): void {
    if (message.kind === 'gossip') {
      const { received, early } = state;
      for (const { origin, seq } of message.records) {
        const isKnown = seq <= received.get(origin) || early.has(origin, seq);
        this.gossip[isKnown ? 'duplicate' : 'new']++;
      }
    } else if (message.kind === 'fetched') {
      const peer = state.peerByLink.get(link)?.name;
      // One fetch names several origins, and all have the same start time.
      const asked = [...state.fetches.values()].find((fetch) => fetch.peer === peer);
      if (asked !== undefined) this.fetchSeconds.observe((nowMs - asked.askedAtMs) / 1000);
    }
  }
}
