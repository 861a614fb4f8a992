/** Words for the built-in operations that can take long. No index of the service changes them, and users know no name such as `!rows`. */

import { FILE } from '../file-reference.js';
import { IMPORT } from '../import-update.js';
import { ROWS } from '../rows/rows-query.js';

export const BUILT_IN_WORK: ReadonlyMap<
  string,
  { readonly what: string; readonly remedy: string }
> = new Map([
  [ROWS.name, { what: "reading a device's scope", remedy: 'divide the scope into smaller ones' }],
  [
    FILE.name,
    { what: "finding a file's row", remedy: "divide the file's scope into smaller ones" },
  ],
  [IMPORT.name, { what: 'a batch of an import', remedy: 'import at a quiet time' }],
]);
