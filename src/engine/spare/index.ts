/** The door to the values of other builds. */

export { hasSpareNames, isHashSpare, spareFileHashes } from './file-hashes.js';
export { SPARE_NAMES, SPARE_ROWS } from './storage.js';
export { spareReportOf } from './summary.js';
