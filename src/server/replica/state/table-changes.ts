/** Migrates the tables at a start, and reports the changes that stored rows or other builds may not satisfy (rule A35). */

import { digestOf } from '../../../base/digest.js';
import { FILE_MARK } from '../../../base/file-reference.js';
import { FatalError } from '../../../base/errors.js';
import type { ObjectColumn } from '../../../engine/merged/object-columns.js';
import { addedConstraints, constraintsIn } from '../../../engine/sql/migrations/constraints.js';
import { notedIn } from '../../../engine/sql/migrations/migrations.js';
import { floorIn } from '../../../engine/spare/releases.js';
import { spareReportOf } from '../../../engine/spare/summary.js';
import { quoted } from '../../../engine/sql/schema.js';
import { SCHEMA, type Schema } from '../../shared/signatures/schema.js';
import type { ReplicaComponents } from '../components.js';
import { readMetadata, writeMetadata } from '../metadata.js';
import { isRunElsewhere } from '../peer-versions.js';
import { narrowing, valueChecker } from './object-shapes.js';

type Init = Pick<ReplicaComponents, 'database' | 'journal' | 'service' | 'sink'>;

const OBJECT_REMEDY =
  'keep the earlier fields and values, and make each new field .optional(), or add a new column';

const LATE_REMEDY =
  'if other replicas run this version already, first let the earlier build connect to them';

/**
 * Rejects with FatalError if the start is refused. Resolves with a function that stores this build's columns and file scopes.
 * Call that function once nothing else can refuse the start, because the earlier build must be able to start again.
 */
export async function migrateTables(init: Init): Promise<() => Promise<void>> {
  const { database, service, sink } = init;
  const written = notedIn(database) || service.oldestVersion;
  const migrates = written < service.version;
  const before = migrates ? constraintsIn(database) : null;
  service.bringForward(database, true, true);
  if (service.recording?.spareMarksIn !== undefined && written !== service.version)
    sink.say('info', describeRelease(init, written), 'release');
  const noteScopes = await reviewFileScopes(init);
  const noteColumns = await reviewObjectColumns(init, migrates);
  for (const constraint of before === null
    ? []
    : addedConstraints(before, constraintsIn(database))) {
    sink.say(
      'warn',
      `NEW CONSTRAINT: version ${service.version} adds ${constraint}; an earlier version may accept an update that fails here, ` +
        'and then cannot migrate; send no update that violates the constraint until every replica is upgraded',
    );
  }
  return async () => {
    await noteScopes();
    await noteColumns();
  };
}

/** Says whether the release can be undone, or what a rollback has kept (rule N15). */
function describeRelease({ database, service: { version } }: Init, written: number): string {
  if (written > version) {
    const names = spareReportOf(database)?.names.join(', ');
    const kept = names ? `; the values of ${names} are kept until a build declares them again` : '';
    return `rolled back from version ${written} to version ${version} of the service${kept}`;
  }
  const floor = floorIn(database, version);
  return floor.version < version
    ? `version ${version} of the service can be undone: start version ${Math.max(written, floor.version)} again`
    : `version ${version} of the service cannot be undone, because ${floor.reason}`;
}

/** The state has these scopes too, but its latest snapshot may be older than a file column. */
async function reviewFileScopes({ journal, service }: Init): Promise<() => Promise<void>> {
  const scopes = service.recording?.fileScopes ?? null;
  if (scopes === null) return async () => {};
  const previous = await readMetadata(journal, 'file-scopes');
  scopes.expectSame(previous ?? []);
  return async () => {
    if (JSON.stringify(scopes.all) !== JSON.stringify(previous))
      await writeMetadata(journal, 'file-scopes', scopes.all);
  };
}

async function reviewObjectColumns(init: Init, migrates: boolean): Promise<() => Promise<void>> {
  const { journal, service } = init;
  const { version, edition, objectColumns = [] } = service;
  const previous = await readMetadata(journal, 'object-columns');
  // Besides the present shapes, the metadata list each shape that this replica has run.
  const shapes: Record<string, string> = {};
  for (const [name, text] of edition > 2 ? Object.entries(previous?.shapes ?? {}) : [])
    shapes[text === '' ? name : markOf(name, text)] = '';
  for (const column of objectColumns) {
    const title = `${column.table}.${column.column}`;
    const next = SCHEMA.parse(column.shape);
    const text = (shapes[title.toLowerCase()] = JSON.stringify(next));
    const stored = previous?.shapes[column.nameAt(previous.version) ?? ''];
    // A joiner, a restore and the data of earlier releases have no stored shape, so only their rows can show a change.
    if (stored === text || (stored === undefined && !migrates)) continue;
    const old = stored === undefined ? null : SCHEMA.parse(JSON.parse(stored));
    // The types and the size of a file column bind only new files.
    if (JSON.stringify(column.shape).includes(FILE_MARK) && stored?.includes('"hash":') !== false)
      continue;
    const narrowed = old && narrowing(next, old, title, edition <= 2);
    const misfit = narrowed && edition <= 2 ? null : misfitIn(init, column, next, old ?? {});
    const isReturn =
      markOf(title.toLowerCase(), text) in shapes || (previous?.version ?? 0) > version;
    const change = misfit ?? narrowed;
    // The upgraded replicas get the same rows, so a refusal would only strand this replica.
    const isLate = misfit !== null && migrates && (await isRunElsewhere(init));
    if (change !== null) reportChange(init, change, misfit !== null && !isReturn && !isLate);
  }
  const present = objectColumns.length === 0 ? null : { version, shapes };
  return async () => {
    if (JSON.stringify(present) !== JSON.stringify(previous))
      await writeMetadata(journal, 'object-columns', present);
  };
}

const markOf = (column: string, shape: string): string => `${column} ${digestOf(shape)}`;

function misfitIn(
  { database }: Init,
  objectColumn: ObjectColumn,
  next: Schema,
  old: Schema,
): string | null {
  const { table, column } = objectColumn;
  const check = valueChecker(next, old);
  let found: string | null = null;
  database.scan(
    `SELECT ${quoted(column)} FROM ${quoted(table)} WHERE json_valid(${quoted(column)})`,
    ([text]) => {
      const value: unknown = JSON.parse(String(text));
      const part = check(value);
      // A JSON Schema only approximates the column's schema, as with the length of an emoji.
      if (part === null || objectColumn.keeps(value)) return true;
      found = `${table}.${column} rejects a stored row with ${part}`;
      return false;
    },
  );
  return found;
}

function reportChange({ service, sink }: Init, change: string, mayRefuse: boolean): void {
  const cause = `CHANGED COLUMN: ${change}, but stored rows and the writes of earlier builds keep their form`;
  if (service.edition > 2 && mayRefuse)
    throw new FatalError(`${cause}; the data are unchanged: ${OBJECT_REMEDY}; ${LATE_REMEDY}`);
  const risk = service.edition > 2 ? 'queries may meet that form' : 'replicas may diverge';
  sink.say('warn', `${cause}, and ${risk}; ${OBJECT_REMEDY}`);
}
