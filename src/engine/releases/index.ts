/** The door to migrations, and to the review of whether data fit a build. */

export { addedConstraints, constraintsIn } from './constraints.js';
export { harmsOfConversions } from './fit/converted-rows.js';
export {
  DECLARATIONS,
  type Declarations,
  formsBeyond,
  formsIn,
  hiddenFormsIn,
  noteHiddenForms,
  TABLE_FORMS,
  type TableForms,
  withForms,
} from './fit/declarations.js';
export { DeclaredTables, keyText, type Misfit, rowsNamed } from './fit/declared-tables.js';
export { type PendingDrop, unwitnessedText } from './fit/dropped-values.js';
export { sharedDefaultIn } from './fit/shared-defaults.js';
export { noteProgress, progressIn } from './forced/progress.js';
export { mistakeInMigration } from './forced/run.js';
export { isMerged } from './merged-migration.js';
export { failedMigration, notedIn } from './migrations.js';
export type { ObjectColumn } from './object-columns.js';
export { floorIn } from './rollback/releases.js';
export { copyMoves, latestConversionIn, MOVES_SQL } from './stored-moves.js';
export { editionIn, markConverted, markCurrent } from './unconverted-data.js';
