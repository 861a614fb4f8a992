/** Compresses the rows of an answer, for a device that asks for it (rule A41). */

import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate';
import type { RowChanges } from './rows-query.js';

/** A shorter text fits into one packet. */
const SHORT_LENGTH = 1024;

export const deflated = (put: RowChanges['put']): RowChanges['put'] =>
  typeof put === 'string' && put.length > SHORT_LENGTH
    ? deflateSync(strToU8(put), { level: 4 })
    : put;

/** Returns the `RowList` as JSON. */
export const putTextOf = (changes: RowChanges | undefined): string => {
  const put = changes?.put ?? '[]';
  return typeof put === 'string' ? put : strFromU8(inflateSync(put));
};
