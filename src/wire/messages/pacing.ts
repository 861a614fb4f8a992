/** The messages with which two servers pace a connection (rule A36). Each has a frame of its own. */

import { LIMITS } from '../../base/limits.js';
import { message } from '../declaration.js';
import { bytes, flag, whole } from '../fields.js';

export const PACING_MESSAGES = {
  /** A part of a frame. The receiver answers with `receipt`. */
  slice: message(140, [], {
    /** Counts the slices and marks of this connection. */
    serial: whole(),
    /** The position of the slice in its frame, from 0. */
    index: whole(),
    isLast: flag,
    /** The joined slices are a frame in raw DEFLATE. */
    isDeflated: flag,
    /** Further slices wait at the sender. */
    hasMore: flag,
    bytes: bytes(LIMITS.sliceBytes),
  }),
  /** Asks for a `receipt`. */
  mark: message(141, [], { serial: whole() }),
  /** Nothing up to this slice or mark is still in transit. */
  receipt: message(142, [], { serial: whole() }),
};
