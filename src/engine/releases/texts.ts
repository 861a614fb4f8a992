/** Notes which text of each migration the data have run, so that a start can refuse a later edit (rule N7). */

import { digestOf } from '../../base/digest.js';
import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { readNote, writeNote } from '../sql/schema-notes.js';
import { meaningOf } from '../sql/schema.js';

const NOTE = 'hearsay_migrations';

/** By version: a digest that ignores layout and comments. It is empty for a migration without SQL. */
export type MigrationTexts = Readonly<Record<string, string>>;

/** A version may be a date, so only this many of the latest versions get a text without having an entry. */
const UNLISTED_VERSIONS = 100;

export function textsOf(
  steps: ReadonlyMap<number, readonly string[]>,
  oldest: number,
  latest: number,
): MigrationTexts {
  const texts: Record<string, string> = {};
  for (let version = latest; version > Math.max(oldest, latest - UNLISTED_VERSIONS); version--)
    texts[version] = '';
  for (const [version, all] of steps)
    texts[version] = all.length === 0 ? '' : digestOf(all.map(meaningOf).join(';')).slice(0, 12);
  return texts;
}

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
 * so an edit counts only if its comment names the earlier text. Only the oldest migrations may be deleted.
 */
export const editsIn = (
  db: Database,
  own: MigrationTexts,
  latest: number,
  written: Readonly<Record<string, string>> = {},
): string[] =>
  Object.entries(storedIn(db)).flatMap(([version, text]) => {
    const isBeforeFirst = Object.keys(written).every((listed) => Number(listed) > Number(version));
    if (isBeforeFirst || Number(version) > latest) return [];
    const comment = `-- replaces ${text || 'nothing'}`;
    if ((own[version] ?? '') === text || written[version]?.includes(comment)) return [];
    return (
      `EDITED MIGRATION: these data have run another text of migration ${version}, and no migration runs twice; ` +
      'put the earlier text back, and make the correction in a new version. ' +
      `If both texts give the same rows, add the line "${comment}" to that migration`
    );
  });
