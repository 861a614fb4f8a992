/** Compresses the rows of an answer, for a device that asks for it (rule A41). */

import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate';
import type { RowChanges } from '../base/rows/rows-query.js';

/** A shorter text fits into one packet. */
const SHORT_LENGTH = 1024;

/** Swaps the rows and columns below each heading of a `RowList`. The values of one column resemble each other, and so compress better. */
const transposed = (json: string): string =>
  JSON.stringify(
    (JSON.parse(json) as unknown[][][]).map(([heading, ...lines]) => [
      heading,
      ...(lines[0] ?? []).map((_, at) => lines.map((line) => line[at])),
    ]),
  );

export const deflated = (put: RowChanges['put']): RowChanges['put'] =>
  typeof put === 'string' && put.length > SHORT_LENGTH
    ? deflateSync(strToU8(transposed(put)))
    : put;

/** Returns the `RowList` as JSON. */
export const putTextOf = (changes: RowChanges | undefined): string => {
  const put = changes?.put ?? '[]';
  return typeof put === 'string' ? put : transposed(strFromU8(inflateSync(put)));
};
