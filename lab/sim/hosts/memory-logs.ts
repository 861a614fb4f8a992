/** All storage of one simulated device: the store's own log, its rows, and the logs of rows of release 0.3.0. */

import { TEXTS_SLOT } from '../../../src/offline/compat/row-files.js';
import type { RowPlatform } from '../../../src/offline/storage/row-platform.js';
import type { TextExchange } from '../../../src/platform/ports/text-store.js';
import { MemoryDevice, type StorageHooks } from './memory-log.js';

export class MemoryLogs {
  /** The text store of the rows. */
  readonly texts = new Map<string, string>();
  readonly #logs = new Map<string, MemoryDevice>();

  /** Returns one tab's access to the rows. */
  rows(hooksOf: (storage: string) => StorageHooks = () => ({})): RowPlatform {
    return {
      hasLog: async (storage) => storage.endsWith(`/${TEXTS_SLOT}`) || this.#logs.has(storage),
      openTexts: async (storage) => ({
        exchange: (request) => this.#exchange(request, hooksOf(storage)),
        close: async () => {},
      }),
    };
  }

  named(storage: string): MemoryDevice {
    const log = this.#logs.get(storage) ?? new MemoryDevice();
    this.#logs.set(storage, log);
    return log;
  }

  /** The texts of all rows, with each image also decoded. */
  get rowTexts(): string[] {
    const released = [...this.#logs]
      .filter(([storage]) => isRowStorage(storage))
      .flatMap(([, { entries }]) => entries.map(({ text }) => text));
    return [...this.texts.values(), ...released].map((text) => text + decodedImageIn(text));
  }

  async #exchange(
    { changes = [], reads = [] }: TextExchange,
    hooks: StorageHooks,
  ): Promise<Map<string, string>[]> {
    const { texts } = this;
    const keysUnder = (prefix: string): string[] =>
      [...texts.keys()].filter((key) => key.startsWith(prefix)).sort();
    const written = changes.flatMap((change) => ('text' in change ? [change.text] : []));
    const step = { kind: 'exchange', texts: written } as const;
    await hooks.before?.(step);
    for (const change of changes)
      if ('text' in change) texts.set(change.key, change.text);
      else if ('deleted' in change) for (const key of keysUnder(change.deleted)) texts.delete(key);
    const found = reads.map(
      ({ prefix, hasTexts }) =>
        new Map(keysUnder(prefix).map((key) => [key, (hasTexts && texts.get(key)) || ''])),
    );
    await hooks.after?.(step);
    return found;
  }
}

export const isRowStorage = (storage: string): boolean => storage.includes('/rows/');

function decodedImageIn(text: string): string {
  const end = text.indexOf('\n');
  const { idsLength } = JSON.parse(end < 0 ? '{}' : text.slice(0, end)) as { idsLength?: number };
  return idsLength === undefined ? '' : atob(text.slice(end + 1 + idsLength));
}
