/** The rows that a copy shows only because a predicted update has created them (rule N12). */

import { type Rerun, rowOf, type Write } from './prediction.js';

export interface PredictedRow {
  readonly write: Write;
  readonly creator: Rerun;
  /** Whether the cluster's rows may lead to another key. Set by the first call that rests on the row. */
  isProvisional?: boolean;
}

export class PredictedRows {
  /** By the last value of the key, and then by `rowOf`. Only a row's latest creator counts. */
  readonly #all = new Map<unknown, Map<string, PredictedRow>>();

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  add(write: Write, creator: Rerun): void {
    const last = write.key.at(-1);
    const rows = this.#all.get(last) ?? new Map<string, PredictedRow>();
    this.#all.set(last, rows.set(rowOf(write), { write, creator }));
  }

  /** Returns the rows whose keys end with one of these values. */
  endingWith(values: Iterable<unknown>): PredictedRow[] {
    return [...values].flatMap((value) => [...(this.#all.get(value)?.values() ?? [])]);
  }

  clear(): void {
    this.#all.clear();
  }
}
