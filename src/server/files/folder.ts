/**
 * A folder of files, each named by its id. A file grows in `partial`, and moves to `whole` only after its hash is
 * verified and its bytes are synced. So no crash leaves a wrong file there.
 */

import { mkdir, open, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import {
  ifMissing,
  makeDirectory,
  renameWithRetries,
  statIfExists,
  syncDirectory,
} from '../../platform/files/atomic-file.js';
import { flush } from '../../platform/files/flush.js';
import { checkedPieces, sumsPathIn, verifiedSums, wholePathIn } from './checksums.js';
import { hashIn, isFileId, sizeIn } from './file-ids.js';
import { NO_BYTES } from './pieces.js';

/** One sync of a whole large file would stall the journal's syncs on the same disk. */
const SYNC_BYTES = 1024 * 1024;

/** A set of ids that knows the size of its files. */
export class FileSet extends Set<string> {
  bytes = 0;

  override add(id: string): this {
    if (!this.has(id)) this.bytes += sizeIn(id);
    return super.add(id);
  }

  override delete(id: string): boolean {
    if (this.has(id)) this.bytes -= sizeIn(id);
    return super.delete(id);
  }
}

export const idsInFolder = async (folder: string): Promise<string[]> =>
  (await readdir(wholePathIn(folder)).catch(ifMissing([]))).filter(isFileId);

export class FileFolder {
  readonly path: string;
  readonly ids = new FileSet();
  /** The sizes of the unfinished files. */
  readonly #partial = new Map<string, number>();
  /** The last change of each file that is being changed. */
  readonly #turns = new Map<string, Promise<unknown>>();

  static async open(path: string): Promise<FileFolder> {
    const folder = new FileFolder(path);
    for (const each of [wholePathIn(path), folder.#partialPath('')]) await makeDirectory(each);
    // A killed process may have renamed a file without the sync.
    await syncDirectory(wholePathIn(path));
    for (const id of await idsInFolder(path)) folder.ids.add(id);
    for (const id of (await readdir(folder.#partialPath(''))).filter(isFileId))
      folder.#partial.set(id, (await stat(folder.#partialPath(id))).size);
    return folder;
  }

  private constructor(path: string) {
    this.path = path;
  }

  get usedBytes(): number {
    return [...this.#partial.values()].reduce((sum, bytes) => sum + bytes, this.ids.bytes);
  }

  received(id: string): number {
    return this.ids.has(id) ? sizeIn(id) : (this.#partial.get(id) ?? 0);
  }

  /**
   * Stores the new part of a piece, unless that leaves a gap. A piece that contradicts the received bytes replaces them, and
   * all after them. Returns how many bytes the file has now.
   */
  append(id: string, offset: number, content: Uint8Array): Promise<number> {
    return this.#inTurn(id, async () => {
      let held = this.received(id);
      const end = offset + content.length;
      if (end > sizeIn(id))
        throw new HearsayError(
          'TOO_LARGE',
          `the file is longer than the ${sizeIn(id)} bytes that its row states`,
        );
      if (offset > held || this.ids.has(id)) return held;
      try {
        const overlap = content.subarray(0, held - offset);
        if (overlap.length > 0 && !(await hasBytes(this.#partialPath(id), offset, overlap))) {
          await truncate(this.#partialPath(id), offset);
          held = offset;
        }
        if (end <= held) return held;
        const syncs = Math.floor(end / SYNC_BYTES) > Math.floor(held / SYNC_BYTES);
        await appendTo(this.#partialPath(id), content.subarray(held - offset), syncs);
      } catch (error) {
        await this.#dropPartial(id);
        throw error;
      }
      this.#partial.set(id, end);
      return end;
    });
  }

  /** Makes a fully received file durable. Discards it, and throws HearsayError INVALID, if it has another hash. */
  finish(id: string): Promise<void> {
    return this.#inTurn(id, async () => {
      if (this.ids.has(id)) return;
      try {
        await appendTo(this.#partialPath(id), NO_BYTES, true);
        if (!(await this.#renewSums(id, this.#partialPath(id))))
          throw new HearsayError(
            'INVALID',
            `the bytes do not have the SHA-256 ${hashIn(id)}, and were discarded: send the right file from its start`,
          );
        await renameWithRetries(this.#partialPath(id), wholePathIn(this.path, id));
        await syncDirectory(wholePathIn(this.path));
        this.ids.add(id);
      } finally {
        await this.#dropPartial(id);
      }
    });
  }

  /** Continues a file with the pieces that `pieceAt` returns. Returns false if a piece is missing. */
  async fill(
    id: string,
    pieceAt: (offset: number) => Promise<Uint8Array | null>,
  ): Promise<boolean> {
    for (let offset = this.received(id); offset < sizeIn(id);) {
      const piece = await pieceAt(offset);
      if (piece === null || piece.length === 0) return false;
      offset = await this.append(id, offset, piece);
    }
    await this.finish(id);
    return true;
  }

  /** Returns one piece, or null if the file needs a verification. */
  async read(id: string, start: number, end: number): Promise<Uint8Array | null> {
    for await (const piece of checkedPieces(this.path, id, start, end)) return piece;
    return null;
  }

  /** Reads a whole file. A damaged file moves to `damaged`, because it may be the last copy. */
  verify(id: string): Promise<boolean> {
    return this.#inTurn(id, async () => {
      const path = wholePathIn(this.path, id);
      if (await this.#renewSums(id, path)) return true;
      this.ids.delete(id);
      await makeDirectory(join(this.path, 'damaged'));
      await renameWithRetries(path, join(this.path, 'damaged', id)).catch(ifMissing(null));
      return false;
    });
  }

  remove(id: string): Promise<void> {
    return this.#inTurn(id, async () => {
      this.ids.delete(id);
      for (const part of ['sums', 'whole', 'damaged'])
        await rm(join(this.path, part, id), { force: true });
      await this.#dropPartial(id);
    });
  }

  /** Returns the ids of the whole, unfinished and damaged files. */
  async allIds(): Promise<string[]> {
    const damaged = await readdir(join(this.path, 'damaged')).catch(ifMissing([]));
    return [...this.ids, ...this.#partial.keys(), ...damaged.filter(isFileId)];
  }

  /** Deletes the unfinished files that have not grown since this time. Their senders still have the bytes. */
  async dropAbandoned(beforeMs: number): Promise<void> {
    for (const id of this.#partial.keys()) {
      const changedMs = (await statIfExists(this.#partialPath(id)))?.mtimeMs ?? 0;
      if (changedMs < beforeMs) await this.#inTurn(id, () => this.#dropPartial(id));
    }
  }

  /** Returns false if the file has other bytes than its id states. */
  async #renewSums(id: string, path: string): Promise<boolean> {
    const sums = await verifiedSums(id, path);
    if (sums === null) return false;
    const stored = await readFile(sumsPathIn(this.path, id)).catch(() => null);
    if (stored?.equals(sums) === true) return true;
    await mkdir(sumsPathIn(this.path), { recursive: true, mode: 0o700 });
    await writeFile(sumsPathIn(this.path, id), sums);
    return true;
  }

  #partialPath(id: string): string {
    return join(this.path, 'partial', id);
  }

  #dropPartial(id: string): Promise<void> {
    this.#partial.delete(id);
    return rm(this.#partialPath(id), { force: true });
  }

  async #inTurn<Result>(id: string, change: () => Promise<Result>): Promise<Result> {
    const turn = (this.#turns.get(id) ?? Promise.resolve()).then(change, change);
    this.#turns.set(id, turn);
    try {
      return await turn;
    } finally {
      if (this.#turns.get(id) === turn) this.#turns.delete(id);
    }
  }
}

async function hasBytes(path: string, offset: number, bytes: Uint8Array): Promise<boolean> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(bytes.length), 0, bytes.length, offset);
    return buffer.equals(bytes);
  } finally {
    await file.close();
  }
}

async function appendTo(path: string, content: Uint8Array, syncs: boolean): Promise<void> {
  const file = await open(path, 'a+');
  try {
    await file.appendFile(content);
    if (syncs) await flush(file);
  } finally {
    await file.close();
  }
}
