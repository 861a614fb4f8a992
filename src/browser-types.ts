/**
 * What TypeScript sees of 'hearsay' under the condition `browser`. A page imports the type of its service, so the
 * service's file must compile too. No bundler loads this file.
 *
 * @module
 */

export type * from './index.js';
export {
  defineQuery,
  defineService,
  defineTable,
  defineUpdate,
  describeFile,
  downloadFile,
  file,
  fileUrl,
  refuse,
  rowsAsArrays,
  uploadFile,
} from './index.js';
export type * from './browser.js';
export { connect, HearsayError } from './browser.js';
