/**
 * Orders the staged rows with their parents first. Rows that refer to each other in a cycle form one group. The order does not
 * depend on the cluster's rows, so one number says how far an import has got.
 */

import { digestOf } from '../../base/digest.js';
import type { ImportProgress } from '../../base/import-update.js';
import { fitsOneUpdate, type Group, split, sumOf } from './batches.js';
import { componentsOf, type Graph, graphOf } from './components.js';
import type { Origin, StagedRow, StagedTable } from './stage.js';

/** The rows of a table that need no order among themselves, or of tables that refer to each other. */
interface RowList {
  readonly id: string;
  readonly count: number;
  /** Marks the rows that an earlier run has passed, and that are missing now, unless `isAgain`. Marks its unfinished rows too. */
  resumeAfter(done: number, isAgain: boolean): void;
  groups(): Iterable<Group>;
}

export class RowOrder {
  readonly #lists: readonly RowList[];

  /** No row may be marked yet. */
  constructor(tables: readonly StagedTable[]) {
    const graph = graphOf(tables.length, widthOf(tables));
    for (const [node, { table }] of tables.entries())
      for (const [at, { parent }] of table.references.entries())
        graph.edges[node * graph.width + at] = tables.findIndex((each) => each.table === parent);
    this.#lists = Array.from(componentsOf(graph), (nodes) => {
      const related = nodes.map((node) => tables[node] as StagedTable);
      const [first] = related as [StagedTable];
      const hasCycle = first.table.references.some(({ parent }) =>
        related.some(({ table }) => table === parent),
      );
      return hasCycle ? new RelatedRows(related) : plainListOf(first);
    });
  }

  /** Call this once the existing rows are marked. */
  resume(progress: ImportProgress, isAgain: boolean): void {
    for (const list of this.#lists) list.resumeAfter(progress[list.id] ?? 0, isAgain);
  }

  /** Yields a row and the length of each cycle that fits into no update. */
  *longCycles(): Generator<{ readonly origin: Origin; readonly rows: number }> {
    for (const list of this.#lists) if (list instanceof RelatedRows) yield* list.longCycles();
  }

  /** Each list that `progress` has not finished ends with an empty group, which covers its existing rows. */
  *groups(progress: ImportProgress): Generator<Group> {
    for (const list of this.#lists) {
      const { id, count } = list;
      yield* list.groups();
      if ((progress[id] ?? 0) < count)
        yield { rows: [], progress: { list: id, before: count, after: count } };
    }
  }
}

const widthOf = (tables: readonly StagedTable[]): number =>
  Math.max(0, ...tables.map(({ table }) => table.references.length));

const keysOf = ({ table, keyDigest }: StagedTable): string =>
  `${table.description.identity} ${keyDigest.digest('hex')}`;

function plainListOf(staged: StagedTable): RowList {
  const id = digestOf(keysOf(staged));
  return {
    id,
    count: staged.count,
    resumeAfter(done, isAgain) {
      if (!isAgain) staged.markRemoved(1, Math.ceil(done));
      if (!Number.isInteger(done)) staged.markUnfinished(Math.ceil(done));
    },
    *groups() {
      for (const row of staged.writtenRows())
        yield {
          rows: [row],
          progress: { list: id, before: row.position - 1, after: row.position },
        };
    },
  };
}

/** The rows of tables that refer to each other, or of a table that refers to itself. Each row is one node. */
class RelatedRows implements RowList {
  readonly id: string;
  readonly count: number = 0;
  readonly #tables: readonly StagedTable[];
  /** The node of each table's first row. */
  readonly #starts: number[] = [];
  readonly #graph: Graph;

  constructor(tables: readonly StagedTable[]) {
    this.id = digestOf(
      tables.map((table) => keysOf(table) + table.referenceDigest.digest('hex')).join(),
    );
    this.#tables = tables;
    for (const table of tables) {
      this.#starts.push(this.count);
      this.count += table.count;
    }
    this.#graph = graphOf(this.count, widthOf(tables));
    const { edges, width } = this.#graph;
    const nodeOf = (table: StagedTable, position: number): number =>
      (this.#starts[tables.indexOf(table)] as number) + position - 1;
    for (const child of tables) {
      for (const [at, reference] of child.table.references.entries()) {
        const parent = tables.find(({ table }) => table === reference.parent);
        if (parent === undefined) continue;
        for (const { rows } of child.parentsIn(reference, parent))
          for (const { position, values } of rows)
            edges[nodeOf(child, position) * width + at] = nodeOf(parent, values[0] as number);
      }
    }
  }

  resumeAfter(done: number, isAgain: boolean): void {
    let before = 0;
    for (const nodes of componentsOf(this.#graph)) {
      if (before >= done) return;
      for (const [table, position] of nodes.map((node) => this.#placeOf(node))) {
        if (!isAgain) table.markRemoved(position, position);
        if (before + nodes.length > done) table.markUnfinished(position);
      }
      before += nodes.length;
    }
  }

  *longCycles(): Generator<{ readonly origin: Origin; readonly rows: number }> {
    for (const nodes of componentsOf(this.#graph)) {
      if (nodes.length === 1) continue;
      let size = { length: 0, bytes: 0 };
      for (const node of nodes) {
        const row = this.#rowAt(node);
        if (row === null || fitsOneUpdate((size = sumOf([size, split(row).first])))) continue;
        yield { origin: row.origin, rows: nodes.length };
        break;
      }
    }
  }

  *groups(): Generator<Group> {
    let before = 0;
    for (const nodes of componentsOf(this.#graph)) {
      const rows = nodes.flatMap((node) => this.#rowAt(node) ?? []);
      if (rows.length > 0)
        yield { rows, progress: { list: this.id, before, after: before + nodes.length } };
      before += nodes.length;
    }
  }

  #placeOf(node: number): readonly [StagedTable, number] {
    const at = this.#starts.findLastIndex((start) => start <= node);
    return [this.#tables[at] as StagedTable, node - (this.#starts[at] as number) + 1];
  }

  #rowAt(node: number): StagedRow | null {
    const [table, position] = this.#placeOf(node);
    return table.writtenRowAt(position);
  }
}
