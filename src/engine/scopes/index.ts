/** The door to the rows that a replica sends to devices. */

export { RowReader } from './row-reader.js';
export type { ScopeHost } from './scope-server.js';
