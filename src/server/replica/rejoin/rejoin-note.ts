/** Stores that an identity is over, so that no later start of that identity meets a peer (rule L1). */

import type { Origin } from '../../../base/ids.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { RejoinReason } from '../../../replica/interface/events.js';
import { substituteFor } from './stored-updates.js';
import { type Metadata, readMetadata, writeMetadata } from '../metadata.js';

const KEY = 'misfit';

export type RejoinNote = Metadata<typeof KEY>;

export const newNote = (
  reason: RejoinReason,
  message: string,
  confirmed?: RejoinNote['confirmed'],
): RejoinNote => ({
  ...{ reason, message, counts: [], unreadable: [] },
  doubted: reason === 'rolled-back' ? 'all' : [],
  ...(confirmed && { confirmed }),
});

export const readNote = (journal: Journal): Promise<RejoinNote | null> =>
  readMetadata(journal, KEY);

export const writeNote = (journal: Journal, note: RejoinNote): Promise<void> =>
  writeMetadata(journal, KEY, note);

/** Replaces a damaged value of the metadata, and notes the damage. A damaged note may have doubted any start. */
export async function noteDamagedValue(journal: Journal, key: string, what: string): Promise<void> {
  const known = key === KEY ? null : await readNote(journal);
  const note = known ?? newNote('damaged', what);
  await writeNote(journal, key === KEY ? { ...note, doubted: 'all' } : note);
  if (key !== KEY) await journal.writeMeta(key, substituteFor(key));
}

/** Adds a start, if the journal has lost records. With them, it may have lost a floor that it had reported. */
export function withStart(note: RejoinNote, origin: Origin): RejoinNote {
  const { doubted, unreadable } = note;
  return doubted === 'all' || unreadable.length === 0
    ? note
    : { ...note, doubted: [...doubted, origin] };
}

export const isDoubted = ({ doubted }: RejoinNote, origin: Origin): boolean =>
  doubted === 'all' || doubted.includes(origin);

/** Whether an original may have continued this origin from before this record. The cluster has `final` of its records. */
export const isContested = (
  { confirmed }: RejoinNote,
  origin: Origin,
  seq: number,
  final: number,
): boolean => confirmed?.[0] === origin && Math.min(seq, final) > confirmed[1];
