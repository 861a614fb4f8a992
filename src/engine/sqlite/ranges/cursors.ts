/** Finds what the cursors of a program are open on, and which instructions have moved a cursor to its row. */

import { ControlFlow } from './control-flow.js';
import type { Instruction } from '../../sql/program.js';
import type { Table, Tree } from './layouts.js';
import {
  CHECKS_END,
  FINDS_KEY,
  FINDS_ROWID,
  OPENS_OTHER,
  OPENS_TEMPORARY,
  OPENS_TREE,
  SCANS,
  SEEKS,
  STEPS,
  USES_ROW,
} from './opcodes.js';

export interface Position {
  /** The addresses of the instructions that may have moved the cursor last. */
  readonly moves: readonly number[];
  /** An outer join has found no row, so all columns are NULL. */
  readonly mayBeNull: boolean;
}

const TWO_PASSES = /^Seek([GL]). Goto Seek\1. IfNot Idx\1. If Idx\1.$/;
/** The seeks and the tests among those instructions. */
const PASS_KEYS = [0, 2, 4, 6];

export class Cursors {
  readonly program: readonly Instruction[];
  readonly predecessors: readonly (readonly number[])[];
  readonly #treeAt: (root: number) => Tree | undefined;
  /** The addresses of the instructions that open each cursor. */
  readonly #openings = new Map<number, number[]>();

  constructor(program: readonly Instruction[], treeAt: (root: number) => Tree | undefined) {
    this.program = program;
    this.predecessors = new ControlFlow(program).predecessors();
    this.#treeAt = treeAt;
    for (const [at, { opcode, p1 }] of program.entries()) {
      if ([OPENS_TREE, OPENS_TEMPORARY, OPENS_OTHER].some((kind) => kind.test(opcode)))
        this.#openings.set(p1, [...(this.#openings.get(p1) ?? []), at]);
    }
  }

  /** Each branch of an OR opens one cursor on an index of its own, so the nearest opening counts. */
  openingOf(cursor: number, at: number): Instruction | undefined {
    const openings = this.#openings.get(cursor) ?? [];
    return this.program[openings.findLast((opening) => opening < at) ?? openings[0] ?? -1];
  }

  /** Returns the stored table or index of a cursor. EXPLAIN numbers the main database 0. */
  treeOf(cursor: number, at: number): Tree | undefined {
    const opening = this.openingOf(cursor, at);
    const isStored = opening !== undefined && OPENS_TREE.test(opening.opcode) && opening.p3 === 0;
    return isStored ? this.#treeAt(opening.p2) : undefined;
  }

  tableNamed(name: string | null): Table | undefined {
    const tables = [...this.#openings].flatMap(
      ([cursor, [at = 0]]) => this.treeOf(cursor, at)?.table ?? [],
    );
    return tables.find((table) => table.name === name);
  }

  /** Identifies a temporary table, which several cursors may share, by the cursor that created it. */
  temporaryOf(cursor: number, at: number): number | undefined {
    const opening = this.openingOf(cursor, at);
    if (opening === undefined || !OPENS_TEMPORARY.test(opening.opcode)) return undefined;
    return opening.opcode === 'OpenDup' ? this.temporaryOf(opening.p2, at) : cursor;
  }

  /** Whether the instruction lets its cursor reach rows that the cursor's earlier moves do not cover. */
  isMove({ opcode, p1, p2 }: Instruction): boolean {
    if (!STEPS.test(opcode))
      return [SEEKS, FINDS_KEY, FINDS_ROWID, SCANS].some((kind) => kind.test(opcode));
    // A step stays in its range if the next instruction tests the end of that range.
    const check = this.program[this.#isTwoPasses(p2 - 3) ? p2 + 1 : p2];
    return check?.p1 !== p1 || !check.opcode.startsWith(opcode === 'Next' ? 'IdxG' : 'IdxL');
  }

  /**
   * For NULLS LAST and `min`, SQLite walks the NULLs and the other values of a range in two passes. If the seek begins
   * such a pass, returns the number of key columns that both passes share.
   */
  sharedByPasses(at: number): number | undefined {
    const first = [at, at - 2].find((each) => this.#isTwoPasses(each));
    if (first === undefined) return undefined;
    return Math.min(...PASS_KEYS.map((offset) => Number(this.program[first + offset]?.p4)));
  }

  #isTwoPasses(at: number): boolean {
    const steps = this.program.slice(Math.max(at, 0), at + 7);
    const [seek, skip, , ifSecond, , ifFirst] = steps;
    return (
      TWO_PASSES.test(steps.map(({ opcode }) => opcode).join(' ')) &&
      PASS_KEYS.every(
        (offset) => steps[offset]?.p1 === seek?.p1 && steps[offset]?.p3 === seek?.p3,
      ) &&
      skip?.p2 === at + 3 &&
      ifSecond?.p2 === at + 6 &&
      ifFirst?.p2 === at + 7
    );
  }

  /** Whether the instruction can run more than once. */
  mayRepeat(at: number): boolean {
    const seen = new Set(this.predecessors[at]);
    for (const from of seen) for (const earlier of this.predecessors[from] ?? []) seen.add(earlier);
    return seen.has(at);
  }

  /** Returns the address at which the range of a seek is tested, before anything else uses the cursor. */
  endCheckOf(at: number, seek: Instruction): number | undefined {
    const next = this.program.findIndex(
      (step, address) =>
        address > at &&
        step.p1 === seek.p1 &&
        ([CHECKS_END, USES_ROW, STEPS].some((kind) => kind.test(step.opcode)) || this.isMove(step)),
    );
    const check = this.program[next];
    const direction = seek.opcode.startsWith('SeekG') ? 'IdxG' : 'IdxL';
    return check?.opcode.startsWith(direction) === true && check.p3 === seek.p3 ? next : undefined;
  }

  positionOf(cursor: number, at: number): Position {
    const moves: number[] = [];
    let mayBeNull = false;
    const seen = new Set(this.predecessors[at]);
    for (const from of seen) {
      const step = this.program[from] as Instruction;
      if (step.opcode === 'DeferredSeek' && step.p3 === cursor) {
        const ofIndex = this.positionOf(step.p1, from);
        moves.push(...ofIndex.moves);
        mayBeNull ||= ofIndex.mayBeNull;
      } else if (step.p1 === cursor && this.isMove(step)) moves.push(from);
      else if (step.p1 === cursor && step.opcode === 'NullRow') mayBeNull = true;
      else for (const earlier of this.predecessors[from] ?? []) seen.add(earlier);
    }
    return { moves, mayBeNull };
  }
}
