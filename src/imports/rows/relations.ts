/** Compares the staged rows with each other and with the cluster's rows: existing keys, duplicates and missing parents. */

import { counted } from '../../base/text/phrases.js';
import type { MergedTable, Reference } from '../../engine/merged/index.js';
import type { ClusterRows } from './cluster-rows.js';
import type { Corrections } from './corrections.js';
import type { Findings } from './findings.js';
import { describeValues } from './read-inputs.js';
import type { Origin, StagedTable } from './stage.js';

export class RelationCheck {
  readonly #staged: ReadonlyMap<MergedTable, StagedTable>;
  readonly #cluster: ClusterRows;
  readonly #findings: Findings;

  constructor(
    staged: ReadonlyMap<MergedTable, StagedTable>,
    cluster: ClusterRows,
    findings: Findings,
  ) {
    this.#staged = staged;
    this.#cluster = cluster;
    this.#findings = findings;
  }

  /** Marks the rows whose keys exist. With `corrections`, it also finds their changes. Yields the part that is done, from 0 to 1. */
  markExisting(corrections: Corrections | null): AsyncGenerator<number> {
    return inTurn(
      [...this.#staged.values()].map(
        (staged) => corrections?.mark(staged) ?? this.#markExisting(staged),
      ),
    );
  }

  /** Yields the part that is done, from 0 to 1. A row that is not written causes no fault. */
  findFaults(): AsyncGenerator<number> {
    return inTurn(
      [...this.#staged.values()].flatMap((staged) => [
        this.#findIncomplete(staged),
        ...staged.table.unique.map((columns) => this.#findDuplicates(staged, columns)),
        ...staged.table.references.map((reference) => this.#findOrphans(staged, reference)),
      ]),
    );
  }

  async *#markExisting(staged: StagedTable): AsyncGenerator<number> {
    const { table, key } = staged;
    if (await this.#cluster.isEmpty(table)) return;
    for (const { rows, share } of staged.valuesOf(key)) {
      for (const [{ position }] of await this.#cluster.find(table, key, rows))
        staged.markExisting(position);
      yield share;
    }
  }

  *#findIncomplete(staged: StagedTable): Generator<number> {
    for (const { rows, share } of staged.incompleteRows()) {
      for (const { origin, values } of rows)
        this.#findings.faultAt(
          origin,
          `no row has this key, and a new row needs ${values[0] as string}: correct the key, or add those columns`,
        );
      yield share;
    }
  }

  async *#findDuplicates(staged: StagedTable, columns: readonly string[]): AsyncGenerator<number> {
    const findings = this.#findings;
    const rule = `${columns.join(' and ')} must be unique, but`;
    for (const { rows, share } of staged.duplicatesIn(columns)) {
      for (const { origin, values } of rows) {
        const first = findings.placeOf(values.slice(0, 2) as unknown as Origin, origin);
        const repeated = describeValues(columns, values.slice(2));
        findings.faultAt(origin, `${rule} ${first} also has ${repeated}`);
      }
      yield share / 2;
    }
    if (await this.#cluster.isEmpty(staged.table)) return;
    for (const { rows, share } of staged.valuesOf(columns, staged.key)) {
      for (const [{ origin, values }, key] of await this.#cluster.find(
        staged.table,
        columns,
        rows,
        staged.key,
      ))
        if (key.some((cell, at) => cell !== values[columns.length + at]))
          findings.faultAt(
            origin,
            `${rule} another row in the cluster has ${describeValues(columns, values)}`,
          );
      yield (1 + share) / 2;
    }
  }

  async *#findOrphans(staged: StagedTable, reference: Reference): AsyncGenerator<number> {
    const { parent, columns } = reference;
    const stagedParent = this.#staged.get(parent);
    if (stagedParent?.isIncomplete === true) return;
    const key = parent.key.map(({ name }) => name);
    let kept = 0;
    for (const { rows, share } of staged.withoutParentIn(reference, stagedParent)) {
      const found = await this.#cluster.find(parent, key, rows, key);
      // SQL finds a datetime in any spelling, but the primary finds a parent by the text of its key.
      const orphans = rows.filter(
        (row) => !found.get(row)?.every((cell, at) => cell === row.values[at]),
      );
      if (staged.optionalParents.has(parent)) kept += orphans.length;
      else
        for (const { origin, values } of orphans)
          this.#findings.faultAt(
            origin,
            `${describeValues(columns, values)} refers to no row of ${parent.name}, in the import or in the cluster`,
          );
      yield share;
    }
    if (kept > 0)
      this.#findings.notice(
        `${staged.table.name} keeps ${counted(kept, 'row')} without a parent in ${parent.name}, as the export has`,
      );
  }
}

async function* inTurn(
  steps: readonly (AsyncIterable<number> | Iterable<number>)[],
): AsyncGenerator<number> {
  for (const [at, step] of steps.entries())
    for await (const share of step) yield (at + share) / steps.length;
}
