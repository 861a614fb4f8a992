/** Finds the instructions that can run after each instruction of a program. It may list too many, but misses none. */

import { type Instruction, oneOf } from '../../sql/program.js';

const JUMPS_TO_P2 = oneOf(
  'Eq Ne Lt Le Gt Ge ElseEq Init\\w* Go\\w+ Yield Once If\\w* IsNull IsType NotNull MustBeInt Seek\\w+ Found ' +
    'NotFound NotExists NoConflict Idx[GL][ET] Last Rewind Sort Next Prev Sorter(?:Sort|Next|Compare) ' +
    'RowSet(?:Read|Test) DecrJumpZero Filter VFilter VNext FkIfZero Program SequenceTest',
);
const NEVER_CONTINUES = oneOf('Init Goto Gosub Halt Jump Yield EndCoroutine');

export class ControlFlow {
  readonly #program: readonly Instruction[];
  readonly #resumptions = new Map<string, number[]>();

  constructor(program: readonly Instruction[]) {
    this.#program = program;
  }

  successorsOf(at: number, { opcode, p1, p2, p3 }: Instruction): number[] {
    if (opcode === 'Jump') return [p1, p2, p3];
    const successors = NEVER_CONTINUES.test(opcode) ? [] : [at + 1];
    if (p2 > 0 && JUMPS_TO_P2.test(opcode)) successors.push(p2);
    if (opcode !== 'Return' && opcode !== 'Yield' && opcode !== 'EndCoroutine') return successors;
    const isReader = opcode === 'Yield' && p2 > 0;
    const key = `${p1} ${isReader}`;
    const resumptions = this.#resumptions.get(key) ?? this.#resumptionsOf(p1, isReader);
    this.#resumptions.set(key, resumptions);
    return [...successors, ...resumptions];
  }

  /** Returns for each address the addresses that can run just before it. */
  predecessors(): number[][] {
    const predecessors = this.#program.map((): number[] => []);
    for (const [at, step] of this.#program.entries())
      for (const to of this.successorsOf(at, step)) predecessors[to]?.push(at);
    return predecessors;
  }

  /** Returns the addresses that a register can hold. The reader of a coroutine yields with p2, the coroutine without. */
  #resumptionsOf(register: number, isReader: boolean): number[] {
    return this.#program.flatMap(({ opcode, p1, p2, p3 }, at) => {
      if (p1 !== register) return [];
      if (opcode === 'InitCoroutine') return isReader ? [p3] : [];
      if (opcode === 'Yield' && !isReader) return p2 > 0 ? [at + 1, p2] : [];
      return opcode === 'Yield' || opcode === 'Gosub' ? [at + 1] : [];
    });
  }
}
