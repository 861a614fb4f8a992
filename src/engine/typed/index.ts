/** The door to the values of typed statements. It does not load Kysely. */

export { parsed, type Row } from './decode.js';
export {
  ANY_JSON,
  type Columns,
  type Encoding,
  encodingOfPart,
  isEncoded,
  UNKNOWN,
} from './encodings.js';
export type { OtherDecoding } from './run.js';
