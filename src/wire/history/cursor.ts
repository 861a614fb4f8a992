/**
 * Cursors of the change feed, and their text form `DONE.BASE64`. The lines of one record share the second part, so
 * a line's cursor costs almost nothing.
 */

import { HearsayError } from '../../base/errors.js';
import { isOrigin, type Origin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { jsonIn, orElse } from '../../base/or-else.js';
import type { KeptMembership } from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Position } from './position.js';

const FORMAT = 1;

/** A consumer has got every update that has a record in the position. */
export interface Cursor extends Position {
  readonly clusterId: string;
  /** The last of the dropped origins. After a recovery, their number alone could mean other origins. */
  readonly lastDropped: string;
  /** The record after the position, if the consumer has got only some of its updates. */
  readonly begun?: BegunRecord;
}

export interface BegunRecord {
  readonly origin: Origin;
  readonly seq: number;
  /** The consumer has got this many updates from the front of the group, and those at the indexes in `skipped`. */
  readonly done: number;
  readonly skipped: readonly number[];
}

/**
 * Returns the second part of the cursors within the last record of `origin` in `cursor`. The first part counts the
 * delivered updates of that record, and 0 means all.
 */
export function cursorEnding(cursor: Cursor, origin = '', skipped: readonly number[] = []): string {
  const { clusterId, dropped, lastDropped, counts } = cursor;
  const parts = [
    FORMAT,
    encodeURIComponent(clusterId),
    dropped,
    lastDropped,
    [...counts],
    origin,
    skipped,
  ];
  const base64 = btoa(JSON.stringify(parts));
  return `.${base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')}`;
}

export const cursorText = (cursor: Omit<Cursor, 'begun'>): string => `0${cursorEnding(cursor)}`;

/** The parts of a snapshot that say which records it reflects. */
export interface SnapshotTimestamps {
  readonly valueTimestamp: VectorTimestamp;
  readonly membership: KeptMembership | null;
}

export const positionOfSnapshot = (state: SnapshotTimestamps): Position => ({
  dropped: state.membership?.dropped.length ?? 0,
  counts: state.valueTimestamp,
});

/** Returns the cursor after which the feed has exactly the updates that a backup lacks. */
export function cursorOfSnapshot(clusterId: string, state: SnapshotTimestamps): string {
  const lastDropped = state.membership?.dropped.at(-1)?.origin ?? '';
  return cursorText({ clusterId, lastDropped, ...positionOfSnapshot(state) });
}

export const damagedCursor = (): HearsayError =>
  new HearsayError(
    'INVALID',
    'this is not a cursor; pass the whole cursor of a change or of a backup',
  );

const isCount = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0;

const isEntry = (value: unknown): value is [Origin, number] =>
  Array.isArray(value) && typeof value[0] === 'string' && isOrigin(value[0]) && isCount(value[1]);

/** Throws HearsayError: INVALID for other text, VERSION for the cursor of a newer release. */
export function readCursor(text: string): Cursor {
  const [, doneText, base64 = ''] = /^(\d{1,3})\.([\w-]+)$/.exec(text) ?? [];
  const [format, cluster, dropped, lastDropped, entries, origin, skipped] = listIn(base64);
  if (isCount(format) && format > FORMAT) {
    const message = `this cursor has format ${format}, and this release reads format ${FORMAT}; upgrade hearsay`;
    throw new HearsayError('VERSION', message);
  }
  if (format !== FORMAT || text.length > LIMITS.cursorLength) throw damagedCursor();
  if (typeof cluster !== 'string' || !isCount(dropped) || typeof lastDropped !== 'string')
    throw damagedCursor();
  if (!Array.isArray(entries) || !entries.every(isEntry)) throw damagedCursor();
  const counts = VectorTimestamp.of(entries);
  const cursor = { clusterId: decoded(cluster), dropped, lastDropped, counts };
  const done = Number(doneText);
  if (done === 0) return cursor;
  const last = entries.find(([each, count]) => each === origin && count > 0);
  if (last === undefined || !Array.isArray(skipped) || !skipped.every(isCount))
    throw damagedCursor();
  const earlier = entries.map((entry) =>
    entry === last ? ([last[0], last[1] - 1] as const) : entry,
  );
  const begun = { origin: last[0], seq: last[1], done, skipped };
  return { ...cursor, counts: VectorTimestamp.of(earlier), begun };
}

function listIn(base64: string): readonly unknown[] {
  const value = jsonIn(orElse(() => atob(base64.replaceAll('-', '+').replaceAll('_', '/')), ''));
  return Array.isArray(value) ? value : [];
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw damagedCursor();
  }
}
