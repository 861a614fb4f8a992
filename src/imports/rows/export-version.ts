/** Refuses an export whose values mean something else than the service's, because a conversion lies between their versions (rule N22). */

import { HearsayError } from '../../base/errors.js';
import type { Column, MergedTable } from '../../engine/merged/index.js';
import { latestConversionIn, MOVES_SQL, notedIn } from '../../engine/releases/index.js';
import type { Service } from '../../engine/service/define.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { ExportSource } from '../formats/export-mark.js';
import type { Input } from './input.js';

export type ImportingService = Pick<Service, 'version' | 'schemaHash'>;

export const versionsIn = (db: StateDatabase): ExportSource => ({
  version: notedIn(db) || undefined,
  latestConversion: latestConversionIn(db.get(MOVES_SQL)?.['sql']),
});

/** Returns 0 if no migration converts the column. */
export const conversionVersionOf = ({ conversions }: Column): number =>
  conversions.at(-1)?.version ?? 0;

/** Returns a check of a row's fields, which throws HearsayError INVALID. */
export function versionCheckOf(
  { label, exported }: Input,
  table: MergedTable,
  service: ImportingService,
): (fields: object) => void {
  if (exported === undefined || exported.source?.schemaHash === service.schemaHash) return () => {};
  const { version, latestConversion = 0 } = exported.source ?? {};
  const skipped = table.columns.filter((column) => conversionVersionOf(column) > (version ?? 0));
  return (fields) => {
    if (latestConversion > service.version)
      throw new HearsayError(
        'INVALID',
        `${label} was exported after the conversion of migration ${latestConversion}, and the service has version ${service.version}: ` +
          'release that migration first, or pass --converted if the values fit this version',
      );
    const column = skipped.find(({ name }) => name in fields);
    if (column === undefined) return;
    throw new HearsayError(
      'INVALID',
      `${label} was exported from ${version === undefined ? 'an unknown version' : `version ${version}`}, and migration ${conversionVersionOf(column)} converts ${table.name}.${column.name}: ` +
        "import it into a trial cluster of the export's version, release the migration there, and export again; or pass --converted if the values are converted already",
    );
  };
}
