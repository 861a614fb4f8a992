/** The door to reading SQL. */

export { INSTANT } from './instants/names.js';
export { DATE_FUNCTIONS, UNPORTABLE_FUNCTIONS } from './functions.js';
export {
  misnumberedParameterIn,
  quotedTextIn,
  quotedTextInSchema,
  repeatedColumnsIn,
} from './mistakes.js';
export { explain, functionOf } from './program.js';
export { RowOrder } from './row-order.js';
export { runAsWriter } from './running-calls.js';
export { quoted, RESERVED_PREFIX } from './schema.js';
export { schemaFaultsOf } from './schema-faults.js';
export { noteIn, readNote, writeNote } from './schema-notes.js';
export { catalogOf } from './statement-effects.js';
export { callsIn, hasWord, nameOf, type Piece, piecesOf, withoutEnding } from './syntax.js';
