/** The messages of the change feed, and those by which a replica copies older history from a peer (rule A30). */

import { joined } from '../../base/byte-source.js';
import { LIMITS } from '../../base/limits.js';
import { message, type MessagesOf, RELAYED_REPLY, RELAYED_REQUEST } from '../declaration.js';
import { bytes, flag, nullable, oneOf, requestId, text, timestamp } from '../fields.js';

export const cursor = text(LIMITS.cursorLength);

/** One record with its result and keys can exceed a message, so a reply may take several. */
const piece = { requestId, bytes: bytes(LIMITS.snapshotPartBytes), isLast: flag };

export const HISTORY_MESSAGES = {
  /** Asks for the batch after a cursor, or for the oldest batch. The batch says whether it has passed `until`. */
  'get-changes': message(88, RELAYED_REQUEST, {
    requestId,
    after: nullable(cursor),
    until: nullable(timestamp),
  }),
  /** `isIdle` means that the batch has no records and is not the end, so another replica may have more. */
  changes: message(89, RELAYED_REPLY, { ...piece, isIdle: flag }),

  /** Asks for the segment that precedes the sender's history, which begins at `before`. */
  'get-segment': message(90, 'replica > replica', { requestId, before: cursor }),
  segment: message(91, 'replica > replica', {
    ...piece,
    outcome: oneOf(['found', 'none', 'later']),
  }),
};

type Messages = MessagesOf<typeof HISTORY_MESSAGES>;

export type GetChanges = Messages['get-changes'];
export type ChangesPiece = Messages['changes'];
export type GetSegment = Messages['get-segment'];
export type SegmentPiece = Messages['segment'];

export interface Piece {
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

/** Splits a reply into at least one piece. */
export function splitReply(whole: Uint8Array): Piece[] {
  const size = LIMITS.snapshotPartBytes;
  const count = Math.max(1, Math.ceil(whole.length / size));
  return Array.from({ length: count }, (_, index) => ({
    bytes: whole.subarray(index * size, (index + 1) * size),
    isLast: index === count - 1,
  }));
}

export const joinReply = (pieces: readonly Piece[]): Uint8Array =>
  joined(pieces.map((piece) => piece.bytes));
