/**
 * A tab's last rows from before a replica had spare values in their group (rule N14). A query that reads such a value
 * runs on these rows, as if the device were offline, and so still shows the store's own updates.
 */

import type { StoreState } from '../offline/log/state.js';
import type { Basis } from './basis.js';
import type { Copy } from './copy.js';
import type { Reading } from './group.js';

export class EarlierRows {
  readonly basis: Basis;
  readonly reading: Reading;
  readonly #copy: Copy;

  constructor(shown: Copy, basis: Basis, reading: Reading) {
    this.basis = basis;
    this.reading = reading;
    this.#copy = shown.fork();
  }

  /** Returns false if the rows can no longer show all updates of the store. */
  follow(state: StoreState): boolean {
    return this.basis.era === state.era && this.basis.follow(state);
  }

  /** Call `follow` first. */
  predicted(): Copy {
    return this.basis.predictOn(this.#copy.under(this.reading.renames));
  }

  close(): void {
    this.#copy.close();
  }
}
