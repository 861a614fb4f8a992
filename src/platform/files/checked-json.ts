/** Gives a JSON object a field `checksum`, which covers its other fields whatever their layout in the file. */

import { crc32 } from 'node:zlib';

const checksumOf = (fields: object): string =>
  crc32(JSON.stringify(fields)).toString(16).padStart(8, '0');

export const withChecksum = (fields: object): object => ({
  ...fields,
  checksum: checksumOf(fields),
});

export function hasRightChecksum(json: unknown): boolean {
  const { checksum, ...fields } = Object(json) as { checksum?: unknown };
  return checksum === checksumOf(fields);
}

/**
 * Also accepts an object that an earlier release wrote without a checksum. `known` is the object as its schema has parsed
 * it. Any further field may be a checksum with a damaged name.
 */
export const isIntactOrUnchecked = (json: unknown, known: unknown): boolean =>
  hasRightChecksum(json) ||
  Object.keys(Object(json) as object).every((key) => key in Object(known));
