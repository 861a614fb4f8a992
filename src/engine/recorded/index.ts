/** The door to recorded writes and decisions. */

export { AS_PARSED, defaultsIn } from './applied-arguments.js';
export { decodeDecision, encodeRefusal, mergedWritesOf, withSharedTexts } from './decision.js';
export { decodeWrites, recordingVersionIn } from './format.js';
export { importedColumnsOf } from './import-update.js';
export { unstorableIn, WRITE_LAYOUT, type WriteLayout } from './layout.js';
export { plainTablesIn } from './plain-tables.js';
export type { Recorded } from './recording.js';
export { isPredicted } from './row-marks.js';
export { TrialState, TriedUpdate } from './trial-state.js';
