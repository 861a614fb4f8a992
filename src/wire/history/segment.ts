/**
 * A history is a list of segments. Each segment lists records in an order in which they can execute. The previous
 * segment's `after` covers its `before`, and is greater only if one of the two was copied from a peer.
 */

import { fields, timestamp, whole } from '../fields.js';
import {
  decodeAs,
  encodeAs,
  entries,
  type HistoryEntry,
  STAMP_RANGE,
  type StampRange,
} from './entry.js';
import type { Position } from './position.js';

export interface SegmentHead extends StampRange {
  readonly before: Position;
  /** Has a record of every update in `before`. So the cursor of the last update stays valid while no update follows. */
  readonly needed: Position;
  readonly after: Position;
  /** Wall times at the replica that wrote the segment. */
  readonly openedMs: number;
  readonly closedMs: number;
}

export interface Segment {
  readonly head: SegmentHead;
  readonly entries: readonly HistoryEntry[];
}

const position = fields<Position>({ dropped: whole(), counts: timestamp });

const head = fields<SegmentHead>({
  before: position,
  needed: position,
  after: position,
  openedMs: whole(),
  closedMs: whole(),
  ...STAMP_RANGE,
});

const segment = fields<Segment>({ head, entries });

export const encodeHead = (value: SegmentHead): Uint8Array => encodeAs(head, value);
export const decodeHead = (bytes: Uint8Array): SegmentHead => decodeAs(head, bytes);
export const encodeSegment = (value: Segment): Uint8Array => encodeAs(segment, value);
export const decodeSegment = (bytes: Uint8Array): Segment => decodeAs(segment, bytes);
