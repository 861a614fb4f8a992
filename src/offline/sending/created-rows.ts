/** Keeps an edit behind the update that creates its row. The cluster would refuse it otherwise (rule N9). */

import type { StoredUpdate } from '../log/state.js';
import type { UpdateJudge } from './update-judge.js';

export class CreatedRows {
  readonly #judge: UpdateJudge;
  readonly #unread: StoredUpdate[] = [];
  readonly #created = new Set<unknown>();
  /** The values of the updates that the device cannot run. Each may be the key of a new row. */
  readonly #named = new Set<unknown>();

  constructor(judge: UpdateJudge) {
    this.#judge = judge;
  }

  add(update: StoredUpdate): void {
    this.#unread.push(update);
  }

  areNeededBy(edit: StoredUpdate): boolean {
    for (const update of this.#unread.splice(0)) {
      const { created, named } = this.#judge.rowUseOf(update);
      for (const row of created) this.#created.add(row);
      for (const row of named) this.#named.add(row);
    }
    const { edited, named } = this.#judge.rowUseOf(edit);
    return (
      edited.some((row) => this.#created.has(row) || this.#named.has(row)) ||
      named.some((row) => this.#created.has(row))
    );
  }
}
