/**
 * The form in which a folder stores a text of a store's log. A record has its own position and checksum, so a scan finds
 * it in damaged files. Its outline shows what the lost records before it were.
 */

import { crc32 } from 'node:zlib';
import type { SessionId } from '../../base/ids.js';
import { orElse } from '../../base/or-else.js';
import { readEntry } from '../log/format.js';
import type { Entry } from '../log/state.js';

/** Describes the log up to and including one position. */
export interface Outline {
  readonly position: number;
  readonly session: SessionId | null;
  /** Counts the updates in the last summary, and those that were queued since. */
  readonly updates: number;
  /** Counts the entries that may send an update, or take it out of the queue. */
  readonly decisions: number;
  /** Counts the retries and summaries. Without such an entry, the numbers of later updates are unknown. */
  readonly renumberings: number;
}

export const EMPTY_OUTLINE: Outline = {
  position: 0,
  session: null,
  updates: 0,
  decisions: 0,
  renumberings: 0,
};

export interface FolderRecord {
  /** A `spare` is a summary without its cached answers. An `end` has no text, and marks the last position. */
  readonly role: 'entry' | 'summary' | 'spare' | 'end';
  readonly outline: Outline;
  /** The first position of the write that has stored the record. */
  readonly writtenFrom: number;
  readonly text: string;
}

/** Without these entries, the queue would send the same updates under the same ids. */
const HARMLESS: readonly Entry['kind'][] = ['answer', 'query-refused', 'wait', 'dismiss'];

export function outlineAfter(before: Outline, position: number, text: string): Outline {
  const entry = orElse(() => readEntry(text), null);
  const next = { ...before, position };
  if (entry === null) return next;
  if (entry.kind === 'open') return { ...next, session: entry.session };
  if (entry.kind === 'queue') {
    const decisions = next.decisions + (entry.replaces === undefined ? 0 : 1);
    return { ...next, updates: next.updates + 1, decisions };
  }
  if (entry.kind === 'summary') {
    const updates = entry.pending.length + entry.failed.length;
    return { ...next, session: entry.session, updates, renumberings: next.renumberings + 1 };
  }
  if (HARMLESS.includes(entry.kind) || (entry.kind === 'report' && entry.sharedUpTo !== undefined))
    return next;
  const renumberings = next.renumberings + (entry.kind === 'retry' ? 1 : 0);
  return { ...next, decisions: next.decisions + 1, renumberings };
}

// A record is `["checked",⇥"CHECKSUM",LENGTH,HEADER,⇥TEXT]`. As JSON, it makes an earlier release ask for an upgrade.
// No text contains a tab, so no user's data can pass for a record.

const MARK = '["checked",\t"';
const FRAME = /^([\da-f]{8})",(\d{1,10}),/;
const FRAME_BYTES_MAX = 21;

type Header = [role: FolderRecord['role'], writtenFrom: number, ...outline: OutlineFields];
type OutlineFields = [number, SessionId | null, number, number, number];

export function encodeRecord({ role, outline, writtenFrom, text }: FolderRecord): Buffer {
  const { position, session, updates, decisions, renumberings } = outline;
  const header: Header = [role, writtenFrom, position, session, updates, decisions, renumberings];
  const body = Buffer.from(`${JSON.stringify(header)},\t${text}]`);
  const checksum = crc32(body).toString(16).padStart(8, '0');
  return Buffer.concat([Buffer.from(`${MARK}${checksum}",${body.length},`), body]);
}

/** Yields the intact records anywhere in these bytes. */
export function* recordsIn(bytes: Buffer): Generator<FolderRecord> {
  for (let at = bytes.indexOf(MARK); at >= 0; at = bytes.indexOf(MARK, at + 1)) {
    const frameAt = at + MARK.length;
    const found = FRAME.exec(bytes.toString('latin1', frameAt, frameAt + FRAME_BYTES_MAX));
    if (found === null) continue;
    const [frame, checksum = '', length] = found;
    const body = bytes.subarray(frameAt + frame.length).subarray(0, Number(length));
    if (body.length === 0 || crc32(body) !== Number.parseInt(checksum, 16)) continue;
    const tabAt = body.indexOf('\t');
    const [role, writtenFrom, position, session, updates, decisions, renumberings] = JSON.parse(
      body.toString('utf8', 0, tabAt - 1),
    ) as Header;
    const text = body.toString('utf8', tabAt + 1, body.length - 1);
    yield {
      role,
      writtenFrom,
      outline: { position, session, updates, decisions, renumberings },
      text,
    };
  }
}
