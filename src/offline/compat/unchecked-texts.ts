/** Reads the entries of a text store that releases 0.3.0 and 0.4.0 wrote without checksums. */

import { LOG_ENTRIES } from '../../platform/ports/text-store.js';
import { keyAt } from '../storage/folder-keys.js';

/** Returns the key, a line break and the text. Release 0.4.0 wrote `#` before those, and release 0.3.0 only the text. */
export const bodyOfUnchecked = (entry: string, position: number): string =>
  entry.startsWith('#')
    ? entry.slice(1)
    : `${LOG_ENTRIES}${keyAt(position).toString('hex')}\n${entry}`;
