/**
 * Counts what comes to a replica's core and goes to its disk. One for the life of a process: its counters go on
 * where one identity follows another.
 */

import type { Scheduler } from '../../ports/scheduler.js';
import type { LinkId } from '../../replica/events.js';
import type { ReplicaState } from '../../replica/state.js';
import type { Message } from '../../wire/messages.js';
import { DISK_SECONDS, Distribution, REQUEST_SECONDS } from './distribution.js';

const BATCHES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096];

/** What of a replica's state says whether a message brings anything new. */
type SeenState = Pick<ReplicaState, 'received' | 'early' | 'peerByLink' | 'fetches'>;

export class ReplicaMeter {
  readonly syncSeconds = new Distribution(DISK_SECONDS);
  readonly batchRecords = new Distribution(BATCHES);
  readonly fetchSeconds = new Distribution(REQUEST_SECONDS);
  /** Records that other replicas sent by themselves. */
  readonly gossip = { new: 0, duplicate: 0 };
  readonly #scheduler: Pick<Scheduler, 'monotonicMs'>;

  constructor(scheduler: Pick<Scheduler, 'monotonicMs'>) {
    this.#scheduler = scheduler;
  }

  /** A group begins its way to the disk; answers what to call once it is there. */
  writes(records: number): () => void {
    this.batchRecords.observe(records);
    const beganMs = this.#scheduler.monotonicMs();
    return () => this.syncSeconds.observe((this.#scheduler.monotonicMs() - beganMs) / 1000);
  }

  /** Called before the core takes a message: only then can be told which records are new to it. */
  takes(link: LinkId, message: Message, state: SeenState, nowMs: number): void {
    if (message.kind === 'gossip') {
      const { received, early } = state;
      for (const { origin, seq } of message.records) {
        const isKnown = seq <= received.get(origin) || early.has(origin, seq);
        this.gossip[isKnown ? 'duplicate' : 'new']++;
      }
    } else if (message.kind === 'fetched') {
      const peer = state.peerByLink.get(link)?.name;
      // One question names several origins at once: all of them have waited since then.
      const asked = [...state.fetches.values()].find((fetch) => fetch.peer === peer);
      if (asked !== undefined) this.fetchSeconds.observe((nowMs - asked.askedAtMs) / 1000);
    }
  }
}
