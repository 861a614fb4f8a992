/** Refuses the codes that a spreadsheet seems to have changed, such as `17` in place of the cluster's `0017`. */

import { show } from '../../base/text/phrases.js';
import type { SqlValue } from '../../platform/ports/database.js';
import { mayBeSavedCode, SAVINGS } from '../cells/spreadsheet-codes.js';
import type { ClusterRows } from './cluster-rows.js';
import type { Findings } from './findings.js';
import type { Input } from './input.js';
import { describeValues } from './read-inputs.js';
import type { Origin, StagedTable } from './stage.js';

const REMEDY =
  'a spreadsheet may have changed that text, so restore it; if the file is right, pass --new-codes';

export class CodeCheck {
  readonly #cluster: ClusterRows;
  readonly #findings: Findings;
  /** By the inputs' indexes. */
  readonly #isSuspect: readonly boolean[];

  /** Checks the CSV files that may have come from the cluster's rows: a correction, or an export that a program has saved. */
  constructor(
    cluster: ClusterRows,
    findings: Findings,
    inputs: readonly Input[],
    { replaces, hasNewCodes }: Record<'replaces' | 'hasNewCodes', boolean>,
  ) {
    this.#cluster = cluster;
    this.#findings = findings;
    this.#isSuspect = inputs.map(
      ({ isCsv, exported }) =>
        isCsv &&
        !hasNewCodes &&
        exported?.mark === undefined &&
        (replaces || exported !== undefined),
    );
  }

  checkChange(origin: Origin, column: string, before: SqlValue | undefined, after: SqlValue): void {
    if (!this.#isSuspect[origin[0]] || typeof before !== 'string') return;
    if (SAVINGS.some((saved) => saved(before) === after))
      this.#findings.faultAt(
        origin,
        `${column} is ${show(after)}, and the cluster has ${show(before)}: ${REMEDY}`,
      );
  }

  /** Finds each new row that stands for a row of the cluster, which the import lacks. Call this once the existing rows are marked. */
  async checkKeys(staged: StagedTable): Promise<void> {
    const { table, key: names } = staged;
    const isDoubtful = staged
      .newKeys()
      .flatMap(({ rows }) => rows)
      .some(({ origin, values }) => this.#isSuspect[origin[0]] && values.some(mayBeSavedCode));
    if (!isDoubtful) return;
    for await (const keys of this.#cluster.keysOf(table))
      for (const key of keys) {
        const origin = this.#originOfSaved(staged, key);
        if (origin === null || staged.rowWith(key) !== null) continue;
        this.#findings.faultAt(
          origin,
          `no row has this key, but the cluster has ${describeValues(names, key)}: ${REMEDY}`,
        );
      }
  }

  #originOfSaved(staged: StagedTable, key: readonly SqlValue[]): Origin | null {
    for (const saved of SAVINGS) {
      const savedKey = key.map((value) => (typeof value === 'string' ? saved(value) : value));
      if (savedKey.every((value, at) => value === key[at])) return null;
      const row = staged.rowWith(savedKey);
      if (row?.fate === 'new' && this.#isSuspect[row.origin[0]]) return row.origin;
    }
    return null;
  }
}
