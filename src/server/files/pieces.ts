/** The requests and replies that carry the pieces and the listings of stored files. */

import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { FILE_HASH } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import type { FileReply, StoredFile } from '../../wire/messages/files.js';
import { isFileId, sizeIn } from './file-ids.js';
import { isMove } from './move-notes.js';

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** No other failure of a request for a file has this code. */
export const erasedError = (): HearsayError =>
  new HearsayError(
    'EXPIRED',
    'an operator has erased this file, and the cluster stores it no more',
  );
export const isErasedError = (
  error: unknown,
): error is HearsayError & { readonly code: 'EXPIRED' } =>
  error instanceof HearsayError && error.code === 'EXPIRED';

export const folderOfReplica = (data: string, name: string): string => join(data, `${name}.files`);

export type Ask = (request: StoredFile) => Promise<FileReply>;

export const requestOf = (
  action: StoredFile['action'],
  id: string,
  {
    offset = 0,
    length = 0,
    content = NO_BYTES,
  }: Partial<Pick<StoredFile, 'offset' | 'length' | 'content'>> = {},
): StoredFile => ({ kind: 'stored-file', action, id, offset, length, content });

export const replyOf = (
  outcome: FileReply['outcome'],
  { offset = 0, suffices = false, content = NO_BYTES }: Partial<FileReply> = {},
): FileReply => ({ kind: 'file-reply', outcome, offset, suffices, content });

/** So many of the longest lines, which are moves, fit into one piece. */
const PAGE_LINES = 1400;

/** Returns the first page of the lines after `after`, sorted. An empty page ends a listing. */
export function pageOf(lines: Iterable<string>, after = ''): FileReply {
  const page = [...new Set(lines)].filter((line) => line > after).sort();
  return replyOf('done', { content: Buffer.from(page.slice(0, PAGE_LINES).join('\n')) });
}

export const linesIn = ({ content }: Pick<FileReply, 'content'>): string[] =>
  Buffer.from(content)
    .toString()
    .split('\n')
    .filter((line) => isFileId(line) || isMove(line) || FILE_HASH.test(line));

export async function sendMoves(ask: Ask, moves: readonly string[]): Promise<void> {
  for (let at = 0; at < moves.length; at += PAGE_LINES) {
    const content = Buffer.from(moves.slice(at, at + PAGE_LINES).join('\n'));
    await ask(requestOf('move', '', { content }));
  }
}

/** Repeats a request while the replica is busy. Each such reply has already waited. */
export async function settled(ask: Ask, request: StoredFile): Promise<FileReply> {
  for (;;) {
    const reply = await ask(request);
    if (reply.outcome !== 'busy') return reply;
  }
}

/**
 * `list` has the stored or named ids, `missing` the named ids that are not stored, and `unnamed` the reverse. `erased` has
 * hashes, and `moves` the open moves.
 */
export type Listing = 'list' | 'missing' | 'unnamed' | 'erased' | 'moves';

export async function listFiles(ask: Ask, listing: Listing = 'list'): Promise<string[]> {
  const lines: string[] = [];
  for (;;) {
    const page = linesIn(await settled(ask, requestOf(listing, lines.at(-1) ?? '')));
    if (page.length === 0) return lines;
    lines.push(...page);
  }
}

/** Returns null if no reachable member has the file. */
export async function readPiece(
  ask: Ask,
  id: string,
  offset: number,
  end = sizeIn(id),
): Promise<Uint8Array | null> {
  const length = Math.min(LIMITS.filePieceBytes, end - offset);
  const { outcome, content } = await settled(ask, requestOf('read', id, { offset, length }));
  if (outcome !== 'done') return null;
  if (content.length === length) return content;
  throw new HearsayError(
    'UNAVAILABLE',
    `the stored file ${id} is cut off: restore it from a backup`,
  );
}
