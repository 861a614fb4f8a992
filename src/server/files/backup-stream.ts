/** Streams a cluster's files into a backup. No file stops a backup: the summary names each file that it lacks (rule P5). */

import { createHash } from 'node:crypto';
import type { OnProgress } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { FileList, LackingFile } from '../storage/backup-file.js';
import { listNotes } from './backup.js';
import { hashIn, sizeIn } from './file-ids.js';
import { asValue, patiently } from './patience.js';
import { type Ask, isErasedError, listFiles, readPiece } from './pieces.js';

/** After so many files in a row have outlasted the patience, the other files are not tried. */
const OUTAGE_FILES = 3;
/** Pieces that are requested before their turn, also of later files. */
const READ_AHEAD = 4;

const ZEROS = new Uint8Array(LIMITS.filePieceBytes);

type Piece = Uint8Array | null | HearsayError;

export class FileStream {
  readonly #ask: Ask;
  readonly #onProgress: OnProgress;
  readonly #stored = { count: 0, bytes: 0 };
  readonly #lacking: LackingFile[] = [];
  /** The files whose further pieces are not needed. */
  readonly #abandoned = new Set<string>();
  #notes: Pick<FileList, 'erased' | 'moves'> = { erased: [], moves: [] };
  #ids: Promise<string[]> | undefined;
  #listError: string | undefined;
  #failedInRow = 0;

  constructor(ask: Ask, scheduler: Scheduler, onProgress: OnProgress) {
    this.#ask = patiently(ask, scheduler);
    this.#onProgress = onProgress;
  }

  /** Complete once `pieces` has ended. */
  get list(): FileList {
    const lacking = this.#lacking;
    return { ...this.#stored, lacking, ...this.#notes, listError: this.#listError };
  }

  async expectedBytes(): Promise<number> {
    return (await this.#listed).reduce((sum, id) => sum + sizeIn(id), 0);
  }

  /** Yields each file as a line with its id, and then its bytes. Zeros complete a file that fails halfway. */
  async *pieces(): AsyncGenerator<Uint8Array> {
    const ids = await this.#listed;
    const reads = this.#reads(ids);
    const ahead: { readonly id: string; readonly piece: Promise<Piece> }[] = [];
    const next = async (id: string): Promise<Piece> => {
      for (;;) {
        for (let read; ahead.length < READ_AHEAD && (read = reads.next().value);) ahead.push(read);
        const first = ahead.shift();
        if (first === undefined || first.id === id) return first?.piece ?? null;
      }
    };
    for (const [index, id] of ids.entries()) {
      if (this.#failedInRow < OUTAGE_FILES) yield* this.#file(id, next);
      else this.#lack(id, 'unreadable', 'not tried, because the files before it have failed');
      this.#onProgress(`${index + 1} of ${ids.length}`);
    }
  }

  get #listed(): Promise<string[]> {
    return (this.#ids ??= this.#listAll());
  }

  async #listAll(): Promise<string[]> {
    try {
      this.#notes = await listNotes(this.#ask);
      // A member that was absent may still have an erased file.
      const erased = new Set(this.#notes.erased);
      return (await listFiles(this.#ask)).filter((id) => !erased.has(hashIn(id)));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#listError = error.message;
      return [];
    }
  }

  *#reads(ids: readonly string[]): Generator<{ id: string; piece: Promise<Piece> }, undefined> {
    for (const id of ids)
      for (let offset = 0; !this.#abandoned.has(id);) {
        yield { id, piece: readPiece(this.#ask, id, offset).catch(asValue) };
        offset += LIMITS.filePieceBytes;
        if (offset >= sizeIn(id)) break;
      }
  }

  async *#file(id: string, next: (id: string) => Promise<Piece>): AsyncGenerator<Uint8Array> {
    const hash = createHash('sha256');
    let left = sizeIn(id);
    let piece = await next(id);
    const isBegun = piece instanceof Uint8Array;
    if (isBegun) yield Buffer.from(`${id}\n`);
    for (; piece instanceof Uint8Array; piece = await next(id)) {
      yield piece;
      hash.update(piece);
      left -= piece.length;
      if (left === 0) break;
    }
    this.#failedInRow =
      piece instanceof HearsayError && piece.retriable ? this.#failedInRow + 1 : 0;
    if (piece === null) this.#lack(id, 'missing', 'no reachable member has it');
    else if (isErasedError(piece)) this.#lack(id, 'missing', 'it was erased during the backup');
    else if (piece instanceof HearsayError) this.#lack(id, 'unreadable', piece.message);
    else if (hash.digest('hex') !== hashIn(id))
      this.#lack(id, 'unreadable', 'it arrived damaged: replace or delete it in the object store');
    else {
      this.#stored.count++;
      this.#stored.bytes += sizeIn(id);
    }
    if (!isBegun) return;
    for (; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left);
  }

  #lack(id: string, state: LackingFile['state'], reason: string): void {
    this.#abandoned.add(id);
    this.#lacking.push({ id, hash: hashIn(id), state, reason });
  }
}
