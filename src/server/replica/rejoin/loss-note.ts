/** Keeps the note of what a replica's rejoins have lost, so that the office can show it. Each identity inherits the note (rule L3). */

import type { Journal } from '../../../platform/ports/journal.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import { type Metadata, writeMetadata } from '../metadata.js';

/** An alert needs no longer, and a branch should not need attention for ever. */
export const LOSS_NOTE_MS = 30 * 24 * 3_600_000;

export type LossNote = Metadata<'last-return'>;

const ifRecent = (note: LossNote | null, wallMs: number): LossNote | null =>
  note !== null && wallMs - note.atMs < LOSS_NOTE_MS ? note : null;

/** Adds the losses of a rejoin to an earlier note. A rejoin without losses leaves that note as it is. */
export function withLosses(earlier: LossNote | null, latest: LossNote): LossNote {
  const known = ifRecent(earlier, latest.atMs);
  if (known === null) return latest;
  if (latest.lost === 0 && latest.historyFromMs === null) return known;
  const historyFromMs = latest.historyFromMs ?? known.historyFromMs;
  return { atMs: latest.atMs, lost: known.lost + latest.lost, historyFromMs };
}

/** The note of a running identity. */
export class Losses {
  readonly #journal: Journal;
  readonly #scheduler: Scheduler;
  #note: LossNote | null;

  constructor(journal: Journal, scheduler: Scheduler, stored: LossNote | null) {
    this.#journal = journal;
    this.#scheduler = scheduler;
    this.#note = stored;
  }

  get recent(): LossNote | null {
    return ifRecent(this.#note, this.#scheduler.wallMs());
  }

  store(note: LossNote): Promise<void> {
    this.#note = note;
    return writeMetadata(this.#journal, 'last-return', note);
  }
}
