/** Keeps a state's pages on the replica's own disk. This thread reads them, and a worker thread saves them. */

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { FatalError } from '../../../base/errors.js';
import { openDirectoryOfFiles } from '../../../platform/files/atomic-file.js';
import { reasonOf } from '../../../platform/files/remedies.js';
import { blockWhile } from './block-while.js';
import { type Checkpoint, DiskFiles, type DiskPlace } from './disk-files.js';
import { PAGE_BYTES, type PageChanges, type PageStore, pagesIn } from './page-file.js';

export interface WriterData {
  readonly place: DiskPlace;
  /** Holds 1 during a save. */
  readonly isSaving: Int32Array;
}

/** The writer answers with the reason of a failure, or null. */
export interface WriterRequest {
  readonly changes: Checkpoint;
  readonly savedCount: number;
}

/** Opens or creates the store. The caller must hold the lock of the data directory. Rejects with FatalError. */
export async function openDiskStore(place: DiskPlace): Promise<PageStore> {
  let files: DiskFiles | null = null;
  try {
    await openDirectoryOfFiles(place.folder);
    files = new DiskFiles(place);
    const checkpoint = await files.recover();
    const workerData: WriterData = { place, isSaving: new Int32Array(new SharedArrayBuffer(4)) };
    const writer = new Worker(new URL('./disk-main.js', import.meta.url), {
      workerData,
      // Options of the embedding program, such as --input-type, may be invalid for a thread.
      execArgv: [],
    });
    await once(writer, 'message');
    return new DiskStore(files, checkpoint, writer, workerData);
  } catch (cause) {
    files?.close();
    throw new FatalError(`cannot open the state in ${place.folder}: ${reasonOf(cause)}`, { cause });
  }
}

class DiskStore implements PageStore {
  readonly #files: DiskFiles;
  readonly #writer: Worker;
  readonly #isSaving: Int32Array;
  /** Carries the pages of each save. The idle writer would rarely collect a buffer of its own. */
  #shared = new SharedArrayBuffer(0);
  /** After a failed save only `DiskFiles.recover` may write. */
  #failure: string | null = null;
  #isClosed = false;
  readonly where: string;
  readonly head: Uint8Array | null;
  pageCount: number;

  constructor(files: DiskFiles, saved: Checkpoint | null, writer: Worker, data: WriterData) {
    this.#files = files;
    this.#writer = writer;
    this.#isSaving = data.isSaving;
    this.where = data.place.folder;
    this.head = saved?.head ?? null;
    this.pageCount = saved?.pageCount ?? 0;
  }

  read(first: number, count: number): readonly Uint8Array[] {
    try {
      if (this.#isClosed) throw new Error('it is closed');
      return pagesIn(this.#files.read(first, count));
    } catch (cause) {
      throw new FatalError(`cannot read the state in ${this.where}: ${reasonOf(cause)}`, { cause });
    }
  }

  async save(changes: PageChanges): Promise<void> {
    if (this.#isClosed) throw new FatalError(`the state in ${this.where} is closed`);
    if (this.#failure === null) {
      const request: WriterRequest = { changes: this.#pack(changes), savedCount: this.pageCount };
      Atomics.store(this.#isSaving, 0, 1);
      this.#writer.postMessage(request);
      [this.#failure] = (await once(this.#writer, 'message')) as [string | null];
    }
    if (this.#failure !== null) {
      throw new FatalError(
        `cannot write a checkpoint to ${this.where}: ${this.#failure}; ` +
          'nothing acknowledged is lost: repair the disk or free space, then restart',
      );
    }
    this.pageCount = changes.pageCount;
  }

  wait(): void {
    blockWhile(this.#isSaving, 0, 1);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.wait();
    this.#files.close();
    void this.#writer.terminate();
  }

  #pack({ head, pages, pageCount }: PageChanges): Checkpoint {
    const sorted = [...pages].sort(([one], [other]) => one - other);
    const length = sorted.length * PAGE_BYTES;
    // The spare room costs no memory until it is used.
    if (this.#shared.byteLength < length) this.#shared = new SharedArrayBuffer(4 * length);
    const bytes = new Uint8Array(this.#shared, 0, length);
    for (const [index, [, page]] of sorted.entries()) bytes.set(page, index * PAGE_BYTES);
    return { head, pageCount, numbers: sorted.map(([number]) => number), bytes };
  }
}
