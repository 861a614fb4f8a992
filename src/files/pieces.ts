/** Moves one file between a client and the cluster, in pieces. */

import { RunningHash } from '../base/digest.js';
import { HearsayError } from '../base/errors.js';
import { FILE_HASH, inertType } from '../base/file-reference.js';
import { LIMITS } from '../base/limits.js';
import { show } from '../base/text/phrases.js';
import type { ClientFile, FileReply } from '../wire/messages/files.js';
import type { ScopedFile } from './api.js';
import { FIRST_PIECE_BYTES, Pace, PIECE_MS } from './pace.js';

const HASHED_BYTES = 16 * 1024 * 1024;

export interface Channel {
  readonly user: string;
  /** Rejects with HearsayError. */
  readonly ask: (request: ClientFile) => Promise<FileReply>;
  readonly onProgress: (share: number) => void;
}

/** No other failure of a transfer has this code (rule P4). */
export const isErased = (error: HearsayError): boolean => error.code === 'EXPIRED';

/** Returns a checked copy. Throws HearsayError INVALID. */
export function scopedFile({ file, scope, key }: ScopedFile): ScopedFile {
  if (!FILE_HASH.test(file?.hash) || !Number.isSafeInteger(file.bytes))
    throw new HearsayError(
      'INVALID',
      `a file's reference is { hash, bytes, type }, not ${show(file)}; raw SQL returns it as JSON text`,
    );
  const fields = Object.entries(key ?? {}).sort(([one], [other]) => (one < other ? -1 : 1));
  const isKey =
    typeof key === 'object' &&
    fields.every(([, value]) => typeof value === 'string' || Number.isFinite(value));
  if (typeof scope === 'string' && isKey)
    return { file: { ...file }, scope, key: Object.fromEntries(fields) };
  throw new HearsayError(
    'INVALID',
    "a file needs the name and the key of its row's scope, as in 'team', { team: 'north' }",
  );
}

export async function hashOf(blob: Blob): Promise<string> {
  // The platform's hash leaves a page's thread free. It cannot stream, and needs a secure context.
  if (blob.size <= HASHED_BYTES && 'subtle' in crypto) {
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await blob.arrayBuffer()));
    return Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('');
  }
  const hash = new RunningHash();
  for (let at = 0; at < blob.size; at += LIMITS.filePieceBytes)
    hash.update(await bytesAt(blob, at, LIMITS.filePieceBytes));
  return hash.finish();
}

const bytesAt = async (blob: Blob, at: number, length: number): Promise<Uint8Array> =>
  new Uint8Array(await blob.slice(at, at + length).arrayBuffer());

export const requestFor = (
  user: string,
  { file: { hash, bytes }, scope, key }: ScopedFile,
  piece: Partial<ClientFile> = {},
): ClientFile => ({
  kind: 'client-file',
  action: 'read',
  user,
  file: { scope, key, hash, bytes },
  offset: 0,
  length: 0,
  content: new Uint8Array(0),
  ...piece,
});

/** Sizes pieces by the time that they take beyond the fastest round trip. */
class PieceSize {
  bytes = 0;
  #fastestMs = Infinity;

  async timed(reply: Promise<FileReply>): Promise<FileReply> {
    const beganMs = performance.now();
    await reply;
    const tookMs = performance.now() - beganMs;
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    const bytes = this.bytes * Math.min(4, PIECE_MS / (tookMs - this.#fastestMs));
    this.bytes = Math.floor(Math.min(LIMITS.filePieceBytes, Math.max(FIRST_PIECE_BYTES, bytes)));
    return reply;
  }
}

/** Resolves with `done` once the file is durable. The first piece is empty, and asks where to continue. */
export async function sendFile(
  { user, ask, onProgress }: Channel,
  target: ScopedFile,
  blob: Blob,
): Promise<'done' | 'unnamed'> {
  const size = new PieceSize();
  if (blob.size !== target.file.bytes)
    throw new HearsayError(
      'INVALID',
      `the file has ${blob.size} bytes instead of ${target.file.bytes}: add it again`,
    );
  let mayHaveForeignStart: boolean | undefined;
  for (let offset = 0; ;) {
    const content = await bytesAt(blob, offset, size.bytes);
    const request = requestFor(user, target, { action: 'write', offset, content });
    const reply = await size.timed(ask(request)).catch((error: HearsayError) => {
      if (error.code !== 'INVALID' || mayHaveForeignStart !== true) throw error;
      // The cluster has discarded another sender's wrong beginning.
      mayHaveForeignStart = false;
      return { outcome: 'partial', offset: 0 } as const;
    });
    mayHaveForeignStart ??= reply.offset > 0;
    if (reply.outcome === 'unnamed') return reply.outcome;
    onProgress(blob.size === 0 ? 1 : reply.offset / blob.size);
    if (reply.outcome === 'done') return reply.outcome;
    offset = reply.offset;
  }
}

/** Continues after the `pieces` of an earlier attempt, and verifies the result. */
export async function receiveFile(
  { user, ask, onProgress }: Channel,
  source: ScopedFile,
  pieces: Blob[],
  pace = new Pace(),
): Promise<Blob | 'missing' | 'unnamed'> {
  const { hash, bytes, type } = source.file;
  for (let offset = new Blob(pieces).size; ;) {
    const { outcome, content, length } = await pace.run(bytes - offset, async (wanted) => ({
      ...(await ask(requestFor(user, source, { offset, length: wanted }))),
      length: wanted,
    }));
    if (outcome === 'missing' || outcome === 'unnamed') return outcome;
    if (outcome === 'busy') continue;
    pieces.push(new Blob([new Uint8Array(content)]));
    offset += content.length;
    onProgress(bytes === 0 ? 1 : offset / bytes);
    if (offset >= bytes || content.length < length) break;
  }
  const blob = new Blob(pieces.splice(0), { type: inertType(type) });
  if ((await hashOf(blob)) === hash) return blob;
  throw new HearsayError(
    'UNAVAILABLE',
    `the file ${hash} arrived damaged: try again, and else restore it from a backup`,
  );
}
