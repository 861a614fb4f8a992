/**
 * Carries stored files between a cluster and a folder. Each file is named by its id, which includes its scope. So a row that
 * merely knows another tenant's hash brings no bytes along (rule P1).
 */

import { createHash } from 'node:crypto';
import { existsSync, openAsBlob, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { OnProgress } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { makeDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { hashIn, isFileId, sizeIn } from '../../server/files/file-ids.js';
import { type Ask, isErasedError, readPiece, requestOf } from '../../server/files/pieces.js';
import { writing } from '../cli/backups.js';

/** Files in transit at once, which hide each other's round trips and syncs. */
const LANES = 4;

/** Returns for how many ids `carry` has returned false, or met an erased file. */
async function countLacking(
  ids: readonly string[],
  onProgress: OnProgress,
  carry: (id: string) => Promise<boolean>,
): Promise<number> {
  const waiting = ids.toReversed();
  let [done, lacking] = [0, 0];
  const lane = async (): Promise<void> => {
    for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) {
      const isCarried = await carry(id).catch((error: unknown) => {
        if (isErasedError(error)) return false;
        waiting.length = 0;
        throw error;
      });
      if (!isCarried) lacking++;
      onProgress(`${++done} of ${ids.length}`);
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: LANES }, lane));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  return lacking;
}

/** Skips the files that the folder has. Returns the lines to print. */
export async function downloadFiles(
  ask: Ask,
  ids: readonly string[],
  folder: string,
  onProgress: OnProgress,
): Promise<string[]> {
  await writing(folder, () => makeDirectory(folder));
  const lacking = await countLacking(ids, onProgress, async (id) => {
    const path = join(folder, id);
    if (existsSync(path)) return true;
    const first = await readPiece(ask, id, 0);
    if (first !== null)
      await writing(path, () => writeFileAtomically(path, piecesOf(ask, id, first)));
    return first !== null;
  });
  return [
    `files ${ids.length - lacking} in ${folder}`,
    ...(lacking === 0
      ? []
      : [
          `lacks ${lacking} of the files that rows name: they are erased, still on devices, or at absent members`,
        ]),
  ];
}

async function* piecesOf(ask: Ask, id: string, first: Uint8Array): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let offset = 0;
  for (let piece: Uint8Array | null = first; piece !== null;) {
    yield piece;
    hash.update(piece);
    offset += piece.length;
    piece = offset < sizeIn(id) ? await readPiece(ask, id, offset) : null;
  }
  if (hash.digest('hex') !== hashIn(id))
    throw new HearsayError(
      'UNAVAILABLE',
      `the file ${id} arrived damaged or in part: see hearsay status, and export again`,
    );
}

/** Throws HearsayError INVALID if the folder cannot be read. */
export function fileIdsIn(folder: string): string[] {
  try {
    const names = readdirSync(folder);
    const ids = names.filter(isFileId);
    if (ids.length > 0 || names.length === 0) return ids;
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read ${folder}: ${reasonOf(cause)}`, { cause });
  }
  throw new HearsayError(
    'INVALID',
    `${folder} has no exported files: name the folder of "hearsay export --files"`,
  );
}

/** Resolves once each file is durable. A repeat continues where the cluster's copy ends. Returns the lines to print. */
export async function uploadFiles(
  ask: Ask,
  ids: readonly string[],
  folder: string,
  onProgress: OnProgress,
): Promise<string[]> {
  const erased = await countLacking(ids, onProgress, async (id) => {
    const blob = await openAsBlob(join(folder, id));
    if (blob.size !== sizeIn(id))
      throw new HearsayError(
        'INVALID',
        `${join(folder, id)} has ${blob.size} bytes instead of ${sizeIn(id)}: delete it, and export again`,
      );
    for (let offset = 0; ;) {
      const piece = blob.slice(offset, offset + LIMITS.filePieceBytes);
      const content = new Uint8Array(await piece.arrayBuffer());
      const reply = await ask(requestOf('write', id, { offset, content }));
      if (reply.outcome === 'done') return true;
      offset = reply.offset;
    }
  });
  return [
    `files ${ids.length - erased} stored`,
    ...(erased === 0 ? [] : [`left out ${erased} of the files, which this cluster has erased`]),
  ];
}
