/** All logs of one simulated device: the store's own log, and the logs of its rows. */

import type { HasLog } from '../../src/offline/stored-rows.js';
import { MemoryDevice } from './memory-log.js';

export class MemoryLogs {
  readonly #logs = new Map<string, MemoryDevice>();

  readonly has: HasLog = async (storage) => this.#logs.has(storage);

  named(storage: string): MemoryDevice {
    const log = this.#logs.get(storage) ?? new MemoryDevice();
    this.#logs.set(storage, log);
    return log;
  }

  /** The texts of the logs of rows, with each image also decoded. */
  get rowTexts(): string[] {
    return [...this.#logs]
      .filter(([storage]) => isRowStorage(storage))
      .flatMap(([, { entries }]) => entries.map(({ text }) => text + decodedImageIn(text)));
  }
}

export const isRowStorage = (storage: string): boolean => storage.includes('/rows/');

function decodedImageIn(text: string): string {
  const end = text.indexOf('\n');
  const { idsLength } = JSON.parse(end < 0 ? '{}' : text.slice(0, end)) as { idsLength?: number };
  return idsLength === undefined ? '' : atob(text.slice(end + 1 + idsLength));
}
