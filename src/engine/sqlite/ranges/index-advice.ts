/** Proposes the index that would spare a program its scan of a table. Only a log line depends on the result. */

import type { Cursors } from './cursors.js';
import type { Table } from './layouts.js';
import { FINDS_KEY, SEEKS } from './opcodes.js';
import type { Sources, ValueFlow } from './value-flow.js';

/** Returns the columns that the program tests for equality, unless an index or the key begins with one of them. */
export function helpfulIndexOf(cursors: Cursors, flow: ValueFlow, table: Table): string[] {
  const columns = new Set<string>();
  const add = (tested: Sources, other: Sources): void => {
    const column = columnIn(tested, table);
    if (column !== undefined && other !== null && columnIn(other, table) === undefined)
      columns.add(column);
  };
  for (const [at, { opcode, p1, p3, p4 }] of cursors.program.entries()) {
    let operands: [Sources, Sources];
    // A test skips the rows that are not equal. IN and automatic indexes search a temporary table.
    if (opcode === 'Ne') operands = [flow.sourcesOf(at, p1), flow.sourcesOf(at, p3)];
    else if ((SEEKS.test(opcode) || FINDS_KEY.test(opcode)) && Number(p4) > 0)
      operands = [flow.temporaryFieldOf(p1, at, 0), flow.sourcesOf(at, p3)];
    else continue;
    add(operands[0], operands[1]);
    add(operands[1], operands[0]);
  }
  const trees = [table.rows, ...table.indexes.values()];
  const isIndexed = trees.some(
    ({ key: [first], condition }) => first && condition === null && columns.has(first.name),
  );
  return isIndexed ? [] : [...columns];
}

function columnIn(sources: Sources, table: Table): string | undefined {
  const origin = sources?.find((source) => source.origin.kind === 'column')?.origin;
  return origin?.kind === 'column' && origin.table === table ? origin.column : undefined;
}
