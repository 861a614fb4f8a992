/**
 * Notes from which write time on a logged call fails if its `apply` makes a refusal and drops it (rule A19). Earlier calls have
 * kept their writes, and must replay alike.
 */

import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { stampTextFrom } from '../../timestamp/stamp.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

const NOTE = 'hearsay_heeds_refusals';

/** Returns null if the data have no such time yet. */
export const heedsRefusalsFromMs = (db: Database): number | null =>
  readNote(db, NOTE) as number | null;

/** The first time is final. */
export function heedRefusalsFrom(db: StateDatabase, fromMs: number): void {
  if (heedsRefusalsFromMs(db) === null) writeNote(db, NOTE, fromMs);
}

export function heedsRefusalAt(db: Database, stamp: string): boolean {
  const fromMs = heedsRefusalsFromMs(db);
  return fromMs !== null && stamp >= stampTextFrom(fromMs);
}
