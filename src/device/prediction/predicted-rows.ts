/** The rows that a copy shows only because an update has created them, which the cluster may refuse or run differently (rule N12). */

import { valuesIn } from '../../base/json/same-values.js';
import { type Prediction, type Rerun, rowOf, type Write } from './prediction.js';

/** What other rows at the cluster may do to a predicted row: leave its key, refuse it as a duplicate, or give it another key. */
export type KeyRisk = 'none' | 'refusal' | 'other-key';

export interface PredictedRow {
  readonly write: Write;
  /** The id of the creating update. */
  readonly creator: string;
  /** Absent if that update is causal. */
  readonly rerun?: Rerun;
  /** All new rows of that update in this copy. */
  readonly siblings: Prediction;
  /** What that update has returned on this device. */
  readonly result?: unknown;
  /** Set by the first call that may rest on the row. */
  risk?: KeyRisk;
}

/** Returns the columns whose values the arguments do not supply, so that the cluster may compute others. */
export function computedIn({ write, rerun }: PredictedRow): [column: string, value: unknown][] {
  if (rerun === undefined) return [];
  const { args } = rerun.update;
  const texts = new Set(valuesIn(args).filter((value) => typeof value === 'string'));
  return Object.entries(write.values).filter(
    ([column, value]) =>
      value !== null && !Object.hasOwn(args, column) && !texts.has(value as string),
  );
}

type Index = Map<unknown, Map<string, PredictedRow>>;

function enter(index: Index, value: unknown, name: string, row: PredictedRow): void {
  index.set(value, (index.get(value) ?? new Map<string, PredictedRow>()).set(name, row));
}

const rowsIn = (index: Index, values: Iterable<unknown>): PredictedRow[] =>
  [...values].flatMap((value) => [...(index.get(value)?.values() ?? [])]);

export class PredictedRows {
  /** By the last value of the key, and then by `rowOf`. Only a row's latest creator counts. */
  readonly #byKey: Index = new Map();
  /** By a computed value, and then by its table and column. Only the latest row counts, because many rows may share a value. */
  readonly #byValue: Index = new Map();

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  add(row: PredictedRow): void {
    const { write } = row;
    enter(this.#byKey, write.key.at(-1), rowOf(write), row);
    for (const [column, value] of computedIn(row))
      enter(this.#byValue, value, `${write.table}.${column}`, row);
  }

  /** Returns the rows whose keys end with one of these values. */
  endingWith(values: Iterable<unknown>): PredictedRow[] {
    return rowsIn(this.#byKey, values);
  }

  /** Returns rows that have one of these values among `computedIn`. */
  withComputed(values: Iterable<unknown>): PredictedRow[] {
    return rowsIn(this.#byValue, values);
  }

  clear(): void {
    this.#byKey.clear();
    this.#byValue.clear();
  }
}
