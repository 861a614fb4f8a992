/** The ids of stored files, and the requests and replies that carry their pieces. */

import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { FileReply, StoredFile } from '../../wire/messages/files.js';

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** An id has the content's hash, a digest of the scope, and the size. It is safe as a file name. */
export const isFileId = (text: string): boolean => /^[\da-f]{64}-[\da-f]{32}-\d{1,10}$/.test(text);
export const hashIn = (id: string): string => id.slice(0, 64);
export const sizeIn = (id: string): number => Number(id.slice(98));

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

const PAGE_IDS = 4000;

/** Returns the first page of sorted ids. An empty page ends a listing. */
export const pageOf = (ids: readonly string[]): FileReply =>
  replyOf('done', { content: Buffer.from(ids.slice(0, PAGE_IDS).join('\n')) });

export const idsIn = ({ content }: FileReply): string[] =>
  Buffer.from(content).toString().split('\n').filter(isFileId);

/** Repeats a request while the replica is busy. Each such reply has already waited. */
async function settled(ask: Ask, request: StoredFile): Promise<FileReply> {
  for (;;) {
    const reply = await ask(request);
    if (reply.outcome !== 'busy') return reply;
  }
}

export async function listFiles(ask: Ask, action: 'list' | 'missing' = 'list'): Promise<string[]> {
  const ids: string[] = [];
  for (;;) {
    const page = idsIn(await settled(ask, requestOf(action, ids.at(-1) ?? '')));
    if (page.length === 0) return ids;
    ids.push(...page);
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
