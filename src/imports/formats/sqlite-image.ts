/** Presents any SQLite file as an image that the engine can read on demand. */

import { type ByteSource, concatenated, rangeOf } from '../../base/byte-source.js';
import { PAGE_BYTES } from '../../engine/sqlite/pages/page-file.js';

/** The header has 2 in these bytes in WAL mode, which a file without a journal does not need. */
const JOURNAL_MODE = [18, 20] as const;

/** The engine reads whole pages of its own size, and the file's pages may be smaller. */
export function readableImage(file: ByteSource): ByteSource {
  const [from, to] = JOURNAL_MODE;
  return concatenated([
    file.subarray(0, from),
    new Uint8Array(to - from).fill(1),
    rangeOf(file, to),
    new Uint8Array((PAGE_BYTES - (file.length % PAGE_BYTES)) % PAGE_BYTES),
  ]);
}
