/** Stores segments on a MemoryDisk, whose delays, failures and crashes it shares with the journal. */

import type { SegmentStore, StoredSegment } from '../../platform/ports/segment-store.js';
import type { MemoryDisk } from '../../platform/journal/memory-journal.js';

export class MemorySegments implements SegmentStore {
  readonly #disk: MemoryDisk;
  readonly #segments: MemoryDisk['segments'];
  readonly #life: number;
  #isClosed = false;

  constructor(disk: MemoryDisk, segments: MemoryDisk['segments']) {
    this.#segments = segments;
    this.#disk = disk;
    this.#life = disk.life;
  }

  async list(): Promise<readonly StoredSegment[]> {
    return [...this.#segments]
      .map(([number, { head, content }]) => ({ number, head, bytes: content.length }))
      .sort((one, other) => one.number - other.number);
  }

  async read(number: number): Promise<Uint8Array | null> {
    return this.#segments.get(number)?.content ?? null;
  }

  write(number: number, head: Uint8Array, content: Uint8Array): Promise<void> {
    return this.#change(() => this.#segments.set(number, { head, content }));
  }

  remove(number: number): Promise<void> {
    return this.#change(() => this.#segments.delete(number));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
  }

  #change(take: () => void): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the segments are closed'));
    return this.#disk.write(this.#life, { kind: 'segment', take, tear: () => {} });
  }
}
