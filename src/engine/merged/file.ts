/** The schema of a file column, and of the argument that fills it. */

import * as z from 'zod';
import { assert } from '../../base/assert.js';
import {
  COPIES_MARK,
  FILE_HASH,
  FILE_MARK,
  type FileReference,
} from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';

export interface FileOptions {
  readonly maxBytes: number;
  /** The allowed media types, such as `image/jpeg` or `image/*`. @default all */
  readonly types?: readonly string[];
  /**
   * If an update copies a reference from another scope into this column, the bytes follow, and this scope's users can
   * read them. The caller must be allowed to read the original. A row that moves takes its bytes along in any case.
   * @default false
   */
  readonly acceptsCopies?: boolean;
}

const WORD = '[a-z0-9][a-z0-9.+_-]{0,126}';

/** Returns the schema of a reference to a file. Throws InvariantError for wrong options. */
export function file(options: FileOptions): z.ZodType<FileReference, FileReference> {
  const { maxBytes, types, acceptsCopies = false } = Object(options) as FileOptions;
  assert(
    Number.isInteger(maxBytes) && maxBytes >= 1 && maxBytes <= LIMITS.fileBytes,
    `file() needs maxBytes, a whole number from 1 to ${LIMITS.fileBytes}`,
  );
  const isType = (type: string): boolean => new RegExp(`^${WORD}/(?:${WORD}|\\*)$`).test(type);
  assert(
    types === undefined || (Array.isArray(types) && types.length > 0 && types.every(isType)),
    "the types of file() must be media types in lower case, as in ['application/pdf', 'image/*']",
  );
  assert(typeof acceptsCopies === 'boolean', 'acceptsCopies of file() must be true or false');
  const patterns = (types ?? ['*/*']).map((type: string) =>
    type.replace(/[.+]/g, '\\$&').replaceAll('*', WORD),
  );
  const allowed = `must be ${types?.join(' or ') ?? 'a media type'}`;
  // The hash comes first, so that the column's index finds it.
  return z.object({
    hash: z
      .string()
      .regex(FILE_HASH)
      .meta({ [FILE_MARK]: true, ...(acceptsCopies && { [COPIES_MARK]: true }) }),
    bytes: z.int().min(0).max(maxBytes),
    type: z.string().regex(new RegExp(`^(?:${patterns.join('|')})$`), allowed),
    name: z.string().max(255).optional(),
  });
}
