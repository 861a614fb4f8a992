/**
 * Stores each segment as one file. A file begins with the length of the head and the checksums of head
 * and content, so a start reads only the heads.
 */

import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { SegmentStore, StoredSegment } from '../../platform/ports/segment-store.js';
import {
  ifMissing,
  makeDirectory,
  settleAfterCrash,
  writeFileAtomically,
} from '../../platform/files/atomic-file.js';
import { readAroundBadSectors } from '../../platform/files/readable-bytes.js';

const PREFIX_BYTES = 12;
const SUFFIX = '.segment';
const NAME = /^\d{1,15}\.segment$/;

export class SegmentFolder implements SegmentStore {
  readonly #path: string;
  #exists = false;
  #isClosed = false;
  #changing: Promise<void> = Promise.resolve();

  /** The first write creates the folder. */
  constructor(path: string) {
    this.#path = path;
  }

  async list(): Promise<readonly StoredSegment[]> {
    const segments: StoredSegment[] = [];
    await settleAfterCrash(this.#path).catch(ifMissing(null));
    for (const name of await readdir(this.#path).catch(ifMissing([]))) {
      if (NAME.test(name)) segments.push(await this.#readHead(Number.parseInt(name, 10)));
    }
    return segments.sort((one, other) => one.number - other.number);
  }

  async #readHead(number: number): Promise<StoredSegment> {
    const path = this.#fileOf(number);
    const { size } = await stat(path);
    const { bytes: prefix } = await readAroundBadSectors(path, PREFIX_BYTES);
    const headBytes = prefix.length < PREFIX_BYTES ? 0 : prefix.readUInt32BE(0);
    const bytes = size - PREFIX_BYTES - headBytes;
    // A prefix of zeros would pass as an empty head with its checksum.
    if (bytes <= 0 || headBytes === 0) return { number, head: null, bytes: size };
    const start = await readAroundBadSectors(path, PREFIX_BYTES + headBytes);
    const head = start.bytes.subarray(PREFIX_BYTES);
    return { number, head: crc32(head) === prefix.readUInt32BE(4) ? head : null, bytes };
  }

  async read(number: number): Promise<Uint8Array | null> {
    const found = await readAroundBadSectors(this.#fileOf(number)).catch(ifMissing(null));
    const file = found?.bytes ?? null;
    if (file === null || file.length < PREFIX_BYTES) return null;
    const content = file.subarray(PREFIX_BYTES + file.readUInt32BE(0));
    return content.length > 0 && crc32(content) === file.readUInt32BE(8) ? content : null;
  }

  write(number: number, head: Uint8Array, content: Uint8Array): Promise<void> {
    return this.#change(() => this.#write(number, head, content));
  }

  async #write(number: number, head: Uint8Array, content: Uint8Array): Promise<void> {
    if (!this.#exists) await makeDirectory(this.#path);
    this.#exists = true;
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(head.length, 0);
    prefix.writeUInt32BE(crc32(head), 4);
    prefix.writeUInt32BE(crc32(content), 8);
    await writeFileAtomically(this.#fileOf(number), [Buffer.concat([prefix, head, content])]);
  }

  remove(number: number): Promise<void> {
    return this.#change(() => rm(this.#fileOf(number), { force: true }));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // The caller of a failed change has got its error.
    await this.#changing.catch(() => {});
  }

  #change(run: () => Promise<void>): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the segments are closed'));
    this.#changing = run();
    return this.#changing;
  }

  #fileOf(number: number): string {
    return join(this.#path, `${number}${SUFFIX}`);
  }
}
