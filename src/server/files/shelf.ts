/** The files of one replica: its folder, and the bucket if there is one. With a bucket, files only pass through the folder. */

import { describeBytes } from '../../base/bytes.js';
import { HearsayError } from '../../base/errors.js';
import { statIfExists } from '../../platform/files/atomic-file.js';
import { wholePathIn } from './checksums.js';
import { type FileFolder, FileSet } from './folder.js';
import type { FileNotes } from './notes.js';
import { hashIn, sizeIn } from './file-ids.js';
import { erasedError } from './pieces.js';
import type { Bucket } from './s3/bucket.js';

/** So many verified files are remembered, because a sender repeats its last write until both members are done. */
const VERIFIED_FILES = 1000;

interface ShelfInit {
  readonly folder: FileFolder;
  readonly notes: FileNotes;
  readonly bucket: Bucket | null;
  readonly quotaBytes: number;
  /** The space on the disk that the rows can spare. */
  readonly spareBytes: () => number;
  readonly onDamage: (id: string) => void;
}

export class Shelf {
  readonly folder: FileFolder;
  readonly notes: FileNotes;
  readonly bucket: Bucket | null;
  readonly #init: ShelfInit;
  readonly #inBucket = new FileSet();
  /** The time of each file's last change before its verification. */
  readonly #verified = new Map<string, number>();

  constructor(init: ShelfInit) {
    this.#init = init;
    this.folder = init.folder;
    this.notes = init.notes;
    this.bucket = init.bucket;
  }

  /** The files that are in their final place. */
  get ids(): FileSet {
    return this.bucket ? this.#inBucket : this.folder.ids;
  }

  get usedBytes(): number {
    return this.folder.usedBytes + this.#inBucket.bytes;
  }

  /** Returns why the rest of a file does not fit, or null. */
  shortageFor(id: string, quotaBytes = this.#init.quotaBytes): HearsayError | null {
    const rest = sizeIn(id) - this.folder.received(id);
    if (rest === 0) return null;
    if (this.usedBytes + rest > quotaBytes)
      return new HearsayError(
        'REFUSED',
        `this file exceeds the cluster's quota of ${describeBytes(quotaBytes)} for files: raise --file-quota`,
      );
    if (rest <= this.#init.spareBytes()) return null;
    return new HearsayError(
      'REFUSED',
      "a replica's disk has no room for this file: free space, or enlarge the disk",
    );
  }

  async isInBucket(id: string): Promise<boolean> {
    const isThere = (await this.bucket?.has(id)) === true;
    this.#inBucket[isThere ? 'add' : 'delete'](id);
    return isThere;
  }

  /** Returns the stored file that stands in for a moved file until its copy exists. */
  async originOf(id: string): Promise<string | undefined> {
    if (this.ids.has(id)) return undefined;
    const find = (): string | undefined => this.notes.originsOf(hashIn(id), this.ids).get(id);
    const known = find();
    if (known !== undefined || this.bucket === null) return known;
    // Another member may have just put a source into the bucket.
    for (const source of this.notes.sourcesOf(hashIn(id)))
      if (!this.ids.has(source)) await this.isInBucket(source);
    return find();
  }

  /** Whether the folder has the file with the right content. */
  async isIntact(id: string): Promise<boolean> {
    if (!this.folder.ids.has(id)) return false;
    if (await this.folder.verify(id)) return true;
    this.#init.onDamage(id);
    return false;
  }

  /** Returns one piece, or null if the file is absent or needs a verification. */
  async read(id: string, start: number, end: number): Promise<Uint8Array | null> {
    if (this.folder.ids.has(id)) return this.folder.read(id, start, end);
    return (await this.bucket?.read(id, start, end - start)) ?? null;
  }

  /** Moves a fully received file to its final place. Returns false if the folder's copy was damaged. */
  async keep(id: string): Promise<boolean> {
    const isKept = !this.notes.isErased(id) && (await this.#keep(id));
    if (!this.notes.isErased(id)) return isKept;
    await this.remove(id);
    throw erasedError();
  }

  async #keep(id: string): Promise<boolean> {
    const { folder, bucket } = this;
    const path = wholePathIn(folder.path, id);
    const changedMs = async (): Promise<number> =>
      (await statIfExists(path))?.ctimeMs ?? Number.NaN;
    if (!folder.ids.has(id)) await folder.finish(id);
    else if (this.#verified.get(id) !== (await changedMs()) && !(await this.isIntact(id)))
      return false;
    if (this.#verified.size >= VERIFIED_FILES) this.forgetVerified();
    this.#verified.set(id, await changedMs());
    if (bucket === null) return true;
    await bucket.expectRightEndpoint(id);
    if (!(await bucket.has(id))) await bucket.put(id, path);
    this.#inBucket.add(id);
    await folder.remove(id);
    return true;
  }

  forgetVerified(): void {
    this.#verified.clear();
  }

  async remove(id: string): Promise<void> {
    await this.bucket?.remove(id);
    this.#inBucket.delete(id);
    await this.folder.remove(id);
  }

  /** Deletes the erased files that this replica knows of. For each of `hashes`, it also searches the bucket. */
  async removeErased(hashes: readonly string[] = []): Promise<void> {
    if (this.notes.erased.size === 0) return;
    // A failing bucket must not keep the copies on the disk.
    for (const id of await this.folder.allIds())
      if (this.notes.isErased(id)) await this.folder.remove(id);
    for (const hash of hashes)
      for (const id of (await this.bucket?.list(hash)) ?? []) this.#inBucket.add(id);
    for (const id of this.#inBucket) if (this.notes.isErased(id)) await this.remove(id);
  }

  async listBucket(): Promise<void> {
    const gone = new Set(this.#inBucket);
    for (const id of (await this.bucket?.list()) ?? [])
      if (!gone.delete(id)) this.#inBucket.add(id);
    for (const id of gone) this.#inBucket.delete(id);
  }
}
