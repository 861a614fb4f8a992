/** Notes which text of each migration the data have run, so that a start can refuse a later edit (rule N7). */

import { digestOf } from '../../base/digest.js';
import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { readNote, writeNote } from '../sql/schema-notes.js';
import { meaningOf } from '../sql/schema.js';

const NOTE = 'hearsay_migrations';

/** By version: a digest that ignores layout and comments. It is empty for a migration without SQL. */
export type MigrationTexts = Readonly<Record<string, string>>;

export const textsOf = (steps: ReadonlyMap<number, readonly string[]>): MigrationTexts =>
  Object.fromEntries(
    [...steps].map(([version, all]) => [
      version,
      all.length === 0 ? '' : digestOf(all.map(meaningOf).join(';')).slice(0, 12),
    ]),
  );

const storedIn = (db: Database): MigrationTexts => (readNote(db, NOTE) ?? {}) as MigrationTexts;

/** Notes the versions that a start has reached for the first time, and forgets those that it has undone. */
export function noteOwnTexts(db: StateDatabase, own: MigrationTexts): void {
  const kept = Object.entries(storedIn(db)).filter(
    ([version, text]) => text !== '' || version in own,
  );
  writeNote(db, NOTE, { ...own, ...Object.fromEntries(kept) });
}

export const noteLoggedTexts = (db: StateDatabase, logged: MigrationTexts): void =>
  writeNote(db, NOTE, { ...storedIn(db), ...logged });

/**
 * Describes each migration that had another text when the data ran it. A replica that migrates later would get other rows,
 * so an edit counts only if its comment names the earlier text.
 */
export const editsIn = (
  db: Database,
  own: MigrationTexts,
  written: Readonly<Record<string, string>> = {},
): string[] =>
  Object.entries(storedIn(db)).flatMap(([version, text]) => {
    const comment = `-- replaces ${text || 'nothing'}`;
    if ((own[version] ?? text) === text || written[version]?.includes(comment)) return [];
    return (
      `EDITED MIGRATION: these data have run another text of migration ${version}, and no migration runs twice; ` +
      'put the earlier text back, and make the correction in a new version. ' +
      `If both texts give the same rows, add the line "${comment}" to that migration`
    );
  });
