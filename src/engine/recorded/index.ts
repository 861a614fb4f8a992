/** The door to recorded writes and decisions. */

export { AS_PARSED, defaultsIn } from './applied-arguments.js';
export { decodeDecision, encodeRefusal, mergedWritesOf, withSharedTexts } from './decision.js';
export type { DecisionTerms } from './recording.js';
export { decodeWrites, recordingVersionIn } from './format.js';
export { hasBranchDecided, type KeptDecision, keptDecisionOf } from './home-results.js';
export type { DeclaredHomes } from './homes.js';
export {
  creationOf,
  importedColumnsOf,
  IMPORTS_NOTE,
  isStorable,
  noteProgress,
  runImport,
} from './import-update.js';
export { unstorableIn, unstorableRowsOf, WRITE_LAYOUT, type WriteLayout } from './layout.js';
export { PLAIN_TABLES_NOTE, plainTablesIn } from './plain-tables.js';
export type { Recorded } from './recording.js';
export { isPredicted } from './row-marks.js';
export { TrialState, TriedUpdate } from './trial-state.js';
