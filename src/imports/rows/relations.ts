/** Compares the staged rows with each other and with the cluster's rows: existing keys, duplicates and missing parents. */

import type { MergedTable, Reference } from '../../engine/merged/index.js';
import type { ClusterRows } from './cluster-rows.js';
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

  /** Yields the part that is done, from 0 to 1. A row whose key exists is not written, so its other values cause no fault. */
  async *run(): AsyncGenerator<number> {
    const steps = [...this.#staged.values()].flatMap((staged) => [
      this.#markPresent(staged),
      ...staged.table.unique.map((columns) => this.#findDuplicates(staged, columns)),
      ...staged.table.references.map((reference) => this.#findOrphans(staged, reference)),
    ]);
    for (const [at, step] of steps.entries())
      for await (const share of step) yield (at + share) / steps.length;
  }

  async *#markPresent(staged: StagedTable): AsyncGenerator<number> {
    const { table, key } = staged;
    if (await this.#cluster.isEmpty(table)) return;
    for (const { rows, share } of staged.valuesOf(key)) {
      for (const row of await this.#cluster.find(table, key, rows)) staged.markPresent(row);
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
    for (const { rows, share } of staged.valuesOf(columns)) {
      for (const { origin, values } of await this.#cluster.find(staged.table, columns, rows))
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
    for (const { rows, share } of staged.withoutParentIn(reference, stagedParent)) {
      const found = await this.#cluster.find(parent, key, rows);
      for (const { origin, values } of rows.filter((row) => !found.has(row)))
        this.#findings.faultAt(
          origin,
          `${describeValues(columns, values)} refers to no row of ${parent.name}, in the import or in the cluster`,
        );
      yield share;
    }
  }
}
