/**
 * hearsay in a browser: `connect`, as in a process, over the browser's own WebSocket. Bundlers take this
 * file where a page imports 'hearsay'.
 *
 * @module
 */

export * from './client/exports.js';
export type { Disturbed, PageClient } from './client/api.js';
export type { TraceEvent } from './wire/messages.js';
export { connect } from './client/browser-connect.js';
export { refuse } from './base/refusal.js';
export { defineQuery, defineUpdate } from './engine/contract/contract.js';
export { defineService } from './engine/service/define-in-page.js';
export type { FileReference, ScopeKey } from './base/file-reference.js';
export { file } from './engine/merged/file.js';
export type { FileOptions } from './engine/merged/file.js';
export type { FileUrlOptions, TransferOptions } from './files/api.js';
export { fileUrl } from './files/file-url.js';
export { describeFile, downloadFile, uploadFile } from './files/transfer.js';
export { defineTable } from './engine/contract/table-definition.js';
export { rowsAsArrays } from './engine/sql/rows-as-arrays.js';
