/** The mark by which an export declares that its values are stored values, so that no import converts them again. */

import { createHash } from 'node:crypto';
import { z } from 'zod';

/** The view in an SQLite file, and the file beside CSV files. */
export const MARK_NOTE = 'hearsay_export';
export const MARK_FILE = 'hearsay-export.json';

export const EXPORT_MARK = z.object({
  /** Covers the service's name, version and tables. */
  schemaHash: z.string(),
  takenAt: z.string(),
  /** The service's version, and that of its latest conversion or 0. An SQLite file has both in its own notes. */
  version: z.int().optional(),
  latestConversion: z.int().optional(),
  /** The tables that `--where` has left empty. */
  leftEmpty: z.array(z.string()),
  /** The SHA-256 of each CSV file, which shows whether a program has saved the file since. */
  digests: z.record(z.string(), z.string()).optional(),
  /** The digests in an export of 0.9.0. That release would store a code's formula as text, so it must not trust later exports. */
  files: z.record(z.string(), z.string()).optional(),
});

export type ExportMark = z.output<typeof EXPORT_MARK>;

/** Says what the values of an export mean. */
export type ExportSource = Partial<Pick<ExportMark, 'schemaHash' | 'version' | 'latestConversion'>>;

export function sha256Of(pieces: Iterable<Uint8Array>): string {
  const hash = createHash('sha256');
  for (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}
