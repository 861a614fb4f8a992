/** Stores a history on a MemoryDisk, whose delays, failures and crashes it shares with the journal. */

import type { HistoryStore, StoredSegment } from '../../platform/ports/history-store.js';
import type { MemoryDisk } from '../../platform/journal/memory-journal.js';

export class MemoryHistory implements HistoryStore {
  readonly #disk: MemoryDisk;
  readonly #life: number;
  #isClosed = false;

  constructor(disk: MemoryDisk) {
    this.#disk = disk;
    this.#life = disk.life;
  }

  async list(): Promise<readonly StoredSegment[]> {
    return [...this.#disk.segments]
      .map(([number, { head, content }]) => ({ number, head, bytes: content.length }))
      .sort((one, other) => one.number - other.number);
  }

  async read(number: number): Promise<Uint8Array | null> {
    return this.#disk.segments.get(number)?.content ?? null;
  }

  write(number: number, head: Uint8Array, content: Uint8Array): Promise<void> {
    return this.#change(() => this.#disk.segments.set(number, { head, content }));
  }

  remove(number: number): Promise<void> {
    return this.#change(() => this.#disk.segments.delete(number));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
  }

  #change(take: () => void): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the history is closed'));
    return this.#disk.write(this.#life, { kind: 'segment', take, tear: () => {} });
  }
}
