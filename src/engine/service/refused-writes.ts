/**
 * Decides whether a causal call that refuses keeps its earlier writes (rule A19). New data never keep them. In older data, that
 * depended on the host: `startCluster` kept those writes, and the command undid them. Their logs must replay alike.
 */

import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

const NOTE = 'hearsay_undoes_refusals';

export const noteUndoneRefusals = (db: StateDatabase): void => writeNote(db, NOTE, true);

export const keepsRefusedWrites = (
  service: { readonly keepsRefusedWrites: boolean },
  db: Database,
): boolean => service.keepsRefusedWrites && readNote(db, NOTE) === null;
