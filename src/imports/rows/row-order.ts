/** Orders the staged rows with their parents first. Rows that refer to each other in a cycle form one group. */

import { fitsOneUpdate, sumOf } from './batches.js';
import { componentsOf, type Graph, graphOf } from './components.js';
import type { Origin, StagedRow, StagedTable } from './stage.js';

export class RowOrder {
  /** A table whose rows need no order among themselves, or tables that refer to each other. */
  readonly #parts: readonly (StagedTable | RelatedRows)[];

  constructor(tables: readonly StagedTable[]) {
    const graph = graphOf(tables.length, widthOf(tables));
    for (const [node, { table }] of tables.entries())
      for (const [at, { parent }] of table.references.entries())
        graph.edges[node * graph.width + at] = tables.findIndex((each) => each.table === parent);
    this.#parts = Array.from(componentsOf(graph), (nodes) => {
      const related = nodes.map((node) => tables[node] as StagedTable);
      const [first] = related as [StagedTable];
      const hasCycle = first.table.references.some(({ parent }) =>
        related.some(({ table }) => table === parent),
      );
      return hasCycle ? new RelatedRows(related) : first;
    });
  }

  /** Yields a row and the length of each cycle that fits into no update. */
  *longCycles(): Generator<{ readonly origin: Origin; readonly rows: number }> {
    for (const part of this.#parts) if (part instanceof RelatedRows) yield* part.longCycles();
  }

  *groups(): Generator<readonly StagedRow[]> {
    for (const part of this.#parts) {
      if (part instanceof RelatedRows) yield* part.groups();
      else for (const row of part.newRows()) yield [row];
    }
  }
}

const widthOf = (tables: readonly StagedTable[]): number =>
  Math.max(0, ...tables.map(({ table }) => table.references.length));

/** The rows of tables that refer to each other, or of a table that refers to itself. Each row is one node. */
class RelatedRows {
  readonly #tables: readonly StagedTable[];
  /** The node of each table's first row. */
  readonly #starts: number[] = [];
  readonly #graph: Graph;

  constructor(tables: readonly StagedTable[]) {
    this.#tables = tables;
    let count = 0;
    for (const table of tables) {
      this.#starts.push(count);
      count += table.count;
    }
    this.#graph = graphOf(count, widthOf(tables));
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

  *longCycles(): Generator<{ readonly origin: Origin; readonly rows: number }> {
    for (const nodes of componentsOf(this.#graph)) {
      if (nodes.length === 1) continue;
      let size = { length: 0, bytes: 0 };
      for (const node of nodes) {
        const row = this.#rowAt(node);
        if (row === null || fitsOneUpdate((size = sumOf([size, row])))) continue;
        yield { origin: row.origin, rows: nodes.length };
        break;
      }
    }
  }

  *groups(): Generator<readonly StagedRow[]> {
    for (const nodes of componentsOf(this.#graph))
      yield nodes.flatMap((node) => this.#rowAt(node) ?? []);
  }

  #rowAt(node: number): ReturnType<StagedTable['newRowAt']> {
    const at = this.#starts.findLastIndex((start) => start <= node);
    return (this.#tables[at] as StagedTable).newRowAt(node - (this.#starts[at] as number) + 1);
  }
}
