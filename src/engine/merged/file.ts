/** The schema of a file column, and of the argument that fills it. */

import * as z from 'zod';
import { assert } from '../../base/assert.js';
import { FILE_HASH, FILE_MARK, type FileReference } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';

export interface FileOptions {
  readonly maxBytes: number;
  /** The allowed media types, such as `image/jpeg` or `image/*`. @default all */
  readonly types?: readonly string[];
}

const WORD = '[a-z0-9][a-z0-9.+_-]{0,126}';

/** Returns the schema of a reference to a file. Throws InvariantError for wrong options. */
export function file(options: FileOptions): z.ZodType<FileReference, FileReference> {
  const { maxBytes, types } = Object(options) as FileOptions;
  assert(
    Number.isInteger(maxBytes) && maxBytes >= 1 && maxBytes <= LIMITS.fileBytes,
    `file() needs maxBytes, a whole number from 1 to ${LIMITS.fileBytes}`,
  );
  const isType = (type: string): boolean => new RegExp(`^${WORD}/(?:${WORD}|\\*)$`).test(type);
  assert(
    types === undefined || (Array.isArray(types) && types.length > 0 && types.every(isType)),
    "the types of file() must be media types in lower case, as in ['application/pdf', 'image/*']",
  );
  const patterns = (types ?? ['*/*']).map((type: string) =>
    type.replace(/[.+]/g, '\\$&').replaceAll('*', WORD),
  );
  const allowed = `must be ${types?.join(' or ') ?? 'a media type'}`;
  // The hash comes first, so that the column's index finds it.
  return z.object({
    hash: z
      .string()
      .regex(FILE_HASH)
      .meta({ [FILE_MARK]: true }),
    bytes: z.int().min(0).max(maxBytes),
    type: z.string().regex(new RegExp(`^(?:${patterns.join('|')})$`), allowed),
    name: z.string().max(255).optional(),
  });
}
