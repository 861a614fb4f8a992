/** Recognizes a statement that walks one range until its LIMIT. Its last row shows how far the walk has come. */

import type { Cursors } from './cursors.js';
import { overwrites, STEPS, USES_ROW } from './opcodes.js';
import type { Access, Source, ValueFlow } from './value-flow.js';

export interface LimitedScan {
  readonly access: Access;
  readonly limit: readonly Source[];
  /** The positions in a result row of the columns that come unchanged from the walk's current row. */
  readonly positions: ReadonlyMap<string, number>;
}

/** `accesses` are keyed by their addresses. */
export function limitedScanOf(
  cursors: Cursors,
  flow: ValueFlow,
  accesses: ReadonlyMap<number, Access>,
): LimitedScan | null {
  const { program } = cursors;
  const writersOf = (register: number): number[] =>
    program.flatMap((step, at) => (overwrites(step, register) ? [at] : []));
  const resultAt = program.findIndex(({ opcode }) => opcode === 'ResultRow');
  const [result, countdown] = [program[resultAt], program[resultAt + 1]];
  if (result === undefined || countdown?.opcode !== 'DecrJumpZero') return null;
  const isOnlyResult = program.findLast(({ opcode }) => opcode === 'ResultRow') === result;
  if (
    !isOnlyResult ||
    program[countdown.p2]?.opcode !== 'Halt' ||
    writersOf(countdown.p1).length !== 2
  )
    return null;

  for (const [seekAt, access] of accesses) {
    const stepAt = program.findIndex(
      ({ opcode, p1 }) => STEPS.test(opcode) && p1 === program[seekAt]?.p1,
    );
    const enclosesResult = seekAt < resultAt && resultAt < stepAt;
    if (access.walk === undefined || !enclosesResult || cursors.mayRepeat(seekAt)) continue;
    const isOfWalk = (other: Access): boolean =>
      (other.sameRowsAs ?? [other]).every((each) => each === access);
    const positions = new Map<string, number>();
    for (let position = 0; position < result.p2; position++) {
      const [writer = 0, ...otherWriters] = writersOf(result.p1 + position);
      const [source, ...otherSources] = flow.sourcesOf(resultAt, result.p1 + position) ?? [];
      const isCurrent =
        seekAt < writer && writer < resultAt && USES_ROW.test(program[writer]?.opcode ?? '');
      if (!isCurrent || otherWriters.length + otherSources.length > 0 || source?.affinity !== null)
        continue;
      const { origin } = source;
      const isStored = cursors.treeOf(program[writer]?.p1 ?? -1, writer) !== undefined;
      if (isStored && origin.kind === 'column' && origin.accesses.every(isOfWalk))
        positions.set(origin.column, position);
    }
    const limit = flow.sourcesOf(seekAt, countdown.p1);
    return limit && { access, limit, positions };
  }
  return null;
}
