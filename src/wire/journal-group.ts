/**
 * Encodes a journal group, the unit of one atomic write: `[origins, timestamps, records, transitions, position]`.
 * Records stored outside the journal have only the first three parts.
 */

import { assert } from '../base/assert.js';
import type { ForcedTransition } from '../log/forced-log.js';
import type { TravellingRecord } from '../log/record.js';
import { fields, list, whole } from './fields.js';
import { FrameReader, FrameWriter } from './frame.js';
import { record, transition } from './log-fields.js';
import { malformed } from './unpack.js';

/** A position in the journal: the number of records and transitions before it. */
export interface JournalPlace {
  readonly records: number;
  readonly transitions: number;
}

export interface JournalContent {
  /** Records of the update log, in its order. */
  readonly records: readonly TravellingRecord[];
  /** Changes to the forced log, in order. Their dependencies are in this group or an earlier group. */
  readonly transitions: readonly ForcedTransition[];
  /** Where the group begins. Always set in a journal. */
  readonly place?: JournalPlace;
}

const position = fields<JournalPlace>({ records: whole(), transitions: whole() });
const allRecords = list(record);
const allTransitions = list(transition);

/** The lengths of the two forms, tables included. */
const RECORDS_ALONE = 3;
const WHOLE = 5;

export function encodeGroup({ records, transitions, place }: JournalContent): Uint8Array {
  const to = new FrameWriter();
  const encoded = allRecords.encode(records, to);
  if (place === undefined) {
    assert(transitions.length === 0, 'transitions are kept in journals only');
    return to.pack(encoded);
  }
  return to.pack(encoded, allTransitions.encode(transitions, to), position.encode(place, to));
}

/** Reads what {@link encodeGroup} wrote; throws HearsayError INVALID on anything else. */
export function decodeGroup(bytes: Uint8Array): JournalContent {
  const from = new FrameReader(bytes, bytes.length);
  const parts = from.list('expected a group');
  if (parts !== RECORDS_ALONE && parts !== WHOLE) {
    throw malformed(`a group is a list of ${RECORDS_ALONE} or ${WHOLE}`);
  }
  from.tables();
  const records = allRecords.read(from);
  if (parts === RECORDS_ALONE) {
    from.end();
    return { records, transitions: [] };
  }
  const transitions = allTransitions.read(from);
  const place = position.read(from);
  from.end();
  return { records, transitions, place };
}
