/** Finds the files of a store's updates. A match only postpones an upload or keeps a file, because the cluster decides what a row names. */

import type { QueuedUpdate } from '../offline/api.js';
import type { FileWrite } from '../offline/stored-rows.js';
import type { ScopedFile } from './api.js';
import { type HeldFiles, scopeOf } from './held-files.js';
import { scopedFile } from './pieces.js';

export type Queues = () => {
  readonly pending: readonly QueuedUpdate[];
  readonly failed: readonly (QueuedUpdate & { readonly isLost?: true; readonly outcome: string })[];
};

export class QueuedFiles {
  readonly lists: Queues;
  readonly #writesOf: (update: QueuedUpdate) => readonly FileWrite[];
  readonly #hashes = new WeakMap<object, readonly string[]>();
  readonly #writes = new WeakMap<object, readonly FileWrite[]>();

  constructor(lists: Queues, writesOf: (update: QueuedUpdate) => readonly FileWrite[]) {
    this.lists = lists;
    this.#writesOf = writesOf;
  }

  /** The hashes in pending and failed updates. */
  get hashes(): Set<string> {
    const { pending, failed } = this.lists();
    return this.hashesIn([...pending, ...failed]);
  }

  hashesIn(updates: readonly { readonly args: object }[]): Set<string> {
    return new Set(updates.flatMap(({ args }) => this.#hashesOf(args)));
  }

  /** Returns the files that pending updates bring from another scope. Their bytes follow with the update (rule P3). */
  moving(held: HeldFiles): ScopedFile[] {
    return this.lists().pending.flatMap((update) => {
      if (this.#hashesOf(update.args).length === 0) return [];
      const writes = this.#writes.get(update.args) ?? this.#writesOf(update);
      this.#writes.set(update.args, writes);
      return writes.flatMap(({ file, scope, key, column, acceptsCopies }) => {
        if (file === null) return [];
        const own = scopeOf(scopedFile({ file, scope, key }));
        const copies = held.copiesOf(file.hash);
        if (copies.some((each) => !each.isSent || scopeOf(each) === own)) return [];
        const isVacated = (other: FileWrite): boolean =>
          (other.file === null || (copies.length > 0 && other.file.hash !== file.hash)) &&
          scopeOf(other) !== scopeOf({ scope, key }) &&
          (acceptsCopies || other.column === column);
        const follows = (acceptsCopies && copies.length > 0) || writes.some(isVacated);
        return follows ? { file, scope, key } : [];
      });
    });
  }

  #hashesOf(args: object): readonly string[] {
    const hashes = this.#hashes.get(args) ?? JSON.stringify(args).match(/\b[\da-f]{64}\b/g) ?? [];
    this.#hashes.set(args, hashes);
    return hashes;
  }
}
