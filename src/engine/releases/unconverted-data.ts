/** Refuses the data and the services of editions 1 and 2, which only `hearsay upgrade` may run (rule N5). */

import { assert } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import { show } from '../../base/text/phrases.js';
import type { Database, StateDatabase } from '../../platform/ports/database.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

const MARKS = [2, 3] as const;
const CONVERTED_NOTE = 'hearsay_converted_version';
const STEPS = 'docs/reference/upgrades.md has the steps';

/** Unlike a table, such a view shows in no list of tables. */
const markOf = (edition: number): string => `hearsay_edition_${edition}`;

export const editionIn = (db: Database): 1 | 2 | 3 =>
  MARKS.findLast((edition) =>
    db.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [markOf(edition)]),
  ) ?? 1;

/** Marks data whose logs replay under today's rules. */
export function markCurrent(db: StateDatabase): void {
  for (const mark of MARKS) db.exec(`CREATE VIEW IF NOT EXISTS ${markOf(mark)} AS SELECT ${mark}`);
}

/** Like `markCurrent`, for data that this version of their service has written under other rules. */
export function markConverted(db: StateDatabase, version: number): void {
  writeNote(db, CONVERTED_NOTE, version);
  markCurrent(db);
}

/** Returns the last version that has run under other rules, or 0. */
export const convertedVersionIn = (db: Database): number =>
  (readNote(db, CONVERTED_NOTE) ?? 0) as number;

/** Throws FatalError if the data, or this version of their service, rely on other rules. */
export function expectConverted(db: Database, service: string, version: number): void {
  const edition = editionIn(db);
  if (edition !== 3)
    throw new FatalError(
      `these data of ${service} are of edition ${edition}, and are unchanged: convert them with "hearsay upgrade" ` +
        `and the service that has written them; ${STEPS}`,
    );
  const converted = convertedVersionIn(db);
  if (version <= converted)
    throw new FatalError(
      `version ${converted} of ${service} was written for other rules, and its data are converted: adapt the service, ` +
        `and give it \`version: ${converted + 1}\` and \`migrations: { ${converted + 1}: '' }\`; ${STEPS}`,
    );
}

/** Throws InvariantError for a service that still chooses its rules. */
export function expectNoEdition({ name, edition }: { name: string; edition?: unknown }): void {
  const first =
    edition === 3 ? '' : 'if it has data, first run "hearsay upgrade" with this file; then ';
  assert(
    edition === undefined,
    `${name} declares \`edition: ${show(edition)}\`: ${first}remove that line; ${STEPS}`,
  );
}
