/** Keeps a start's declarations in the state too, so that a joiner can compare its build with its donor's (rule N18). */

import { readNote, writeNote } from '../../../engine/sql/index.js';
import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import type { Metadata } from '../metadata.js';

const NOTE = 'hearsay_declared';

/** What a start has declared. */
export interface Declared {
  readonly tables: Metadata<'tables'> | null;
  readonly shapes: Metadata<'object-columns'> | null;
}

/** Returns null for the data of release 0.8.0 or earlier. */
export const declaredIn = (db: Database): Declared | null => readNote(db, NOTE) as Declared | null;

export const noteDeclared = (db: StateDatabase, declared: Declared): void =>
  writeNote(db, NOTE, declared);
