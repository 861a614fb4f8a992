/** Keeps the note of what a replica's rejoins have lost, so that the office can show it. Each identity inherits the note (rule L3). */

import { isEmpty } from '../../../wire/homes.js';
import { isHomeOfBranch, isListed } from '../../../replica/questions.js';
import type { ReplicaContext } from '../components.js';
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
  if (latest.lost === 0 && latest.historyFromMs === null && latest.mayRepeat !== true) return known;
  const historyFromMs = latest.historyFromMs ?? known.historyFromMs;
  const mayRepeat = (known.mayRepeat ?? latest.mayRepeat) && { mayRepeat: true };
  return { atMs: latest.atMs, lost: known.lost + latest.lost, historyFromMs, ...mayRepeat };
}

/** Logs that the results of this branch's home may repeat, and returns that part of a note. Returns null without homes (rule Q9). */
export function warnOfRepeats(
  { state, service, sink }: ReplicaContext,
  cause: string,
): Pick<LossNote, 'mayRepeat'> | null {
  if (state.self.branch === undefined || isEmpty(service.homesInForce)) return null;
  sink.say('warn', `the numbers of the home ${state.self.name} may repeat, because ${cause}`);
  return { mayRepeat: true };
}

/** Notes that this branch begins on an empty disk, in place of an identity whose last records may be unsent. */
export function noteReplacedDisk(context: ReplicaContext, losses: Losses): void {
  const { state, init, scheduler, onWriteFailure } = context;
  const isNew = state.self.branch === 'plain' && !isListed(state) && init.resubmits !== true;
  if (!isNew || !isHomeOfBranch(state.membership, state.self.name)) return;
  const repeats = warnOfRepeats(context, 'this disk replaces another one');
  const note = { atMs: Math.floor(scheduler.wallMs()), lost: 0, historyFromMs: null, ...repeats };
  if (repeats !== null) losses.store(withLosses(losses.recent, note)).catch(onWriteFailure);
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
