/**
 * Finds the rows that a statement can read and change, from its compiled program. That program opens the real tables
 * behind views, triggers and foreign-key actions. Whatever the analysis cannot prove counts as the whole table.
 */

import type { SqlValue } from '../../../platform/ports/database.js';
import type { Instruction } from '../../sql/program.js';
import { Cursors } from './cursors.js';
import { helpfulIndexOf } from './index-advice.js';
import type { Layouts, Table, Tree } from './layouts.js';
import { type LimitedScan, limitedScanOf } from './limited-scan.js';
import {
  FINDS_KEY,
  FINDS_ROWID,
  INSERTS,
  isKnown,
  OPENS_TREE,
  overwrites,
  SEEKS,
} from './opcodes.js';
import type { SideReader } from './side-reader.js';
import { type Access, type Source, type Sources, treated, ValueFlow } from './value-flow.js';

export interface TableWrites {
  readonly table: Table;
  /** The rows that the statement can delete. */
  readonly deletes: Access[];
  /** The keys at which the statement can store a row, which may replace another. */
  readonly inserts: Access[];
}

export interface Footprint {
  readonly reads: readonly Access[];
  readonly writes: readonly TableWrites[];
  readonly limitedScan: LimitedScan | null;
  /** The columns of a missing index with which the statement would need no scan of the table. */
  helpfulIndexOn(table: Table): readonly string[];
}

/** A longer program would take too long to analyse. */
const INSTRUCTIONS_MAX = 5000;

export function footprintOf(reader: SideReader, layouts: Layouts, sql: string): Footprint {
  // The statement guard runs EXPLAIN itself, in the middle of a query.
  const rows = /^\s*EXPLAIN\b/i.test(sql) ? [] : reader.once(`EXPLAIN ${sql}`);
  const programs = programsIn(rows);
  const treeAt = layouts.treesByRoot();
  const found = new Findings();
  const analyses: ProgramAnalysis[] = [];
  if (rows.length > INSTRUCTIONS_MAX || !programs.flat().every(isKnown))
    found.addWholeTables(programs.flat(), treeAt);
  else {
    const calls: Call[] = [];
    // EXPLAIN lists the subprograms in the order of their first calls, but does not show which one a call runs.
    const callCount = programs.flat().filter(({ opcode }) => opcode === 'Program').length;
    const isEachCalledOnce = callCount === programs.length - 1;
    for (const [index, program] of programs.entries()) {
      const caller = isEachCalledOnce ? calls[index - 1] : undefined;
      const analysis = new ProgramAnalysis(reader, new Cursors(program, treeAt), index, caller);
      analysis.addTo(found, treeAt);
      calls.push(...analysis.calls());
      analyses.push(analysis);
    }
  }
  const [main] = analyses;
  return {
    reads: found.reads,
    writes: [...found.writes.values()],
    limitedScan: main?.limitedScan() ?? null,
    helpfulIndexOn: (table) => (main ? helpfulIndexOf(main.cursors, main.flow, table) : []),
  };
}

/** Splits the rows of EXPLAIN into the statement's program and its subprograms, each of which begins at address 0. */
function programsIn(rows: readonly SqlValue[][]): Instruction[][] {
  const programs: Instruction[][] = [];
  for (const [address, opcode, p1, p2, p3, p4, p5] of rows) {
    if (address === 0) programs.push([]);
    programs.at(-1)?.push({ opcode, p1, p2, p3, p4, p5 } as Instruction);
  }
  return programs;
}

type TreeAt = (root: number) => Tree | undefined;

const allRowsOf = (tree: Tree): Access => ({ tree, key: [], sameRowsAs: null });

class Findings {
  readonly reads: Access[] = [];
  readonly writes = new Map<Table, TableWrites>();

  writesOf(table: Table): TableWrites {
    const writes = this.writes.get(table) ?? { table, deletes: [], inserts: [] };
    this.writes.set(table, writes);
    return writes;
  }

  addWholeTables(steps: readonly Instruction[], treeAt: TreeAt): void {
    for (const { opcode, p1, p2, p3 } of steps) {
      const isClear = opcode === 'Clear';
      const [database, root] = isClear ? [p2, p1] : [p3, p2];
      const tree = (isClear || OPENS_TREE.test(opcode)) && database === 0 && treeAt(root);
      if (!tree) continue;
      const writes = isClear || opcode === 'OpenWrite';
      (writes ? this.writesOf(tree.table).deletes : this.reads).push(allRowsOf(tree));
    }
  }
}

/** Returns the sources of a register that a program passes to a subprogram. */
type Call = (offset: number) => Sources;

class ProgramAnalysis {
  readonly cursors: Cursors;
  readonly flow: ValueFlow;
  /** By the address of the instruction that moves a cursor. */
  readonly #accesses = new Map<number, Access>();

  constructor(reader: SideReader, cursors: Cursors, index: number, caller: Call | undefined) {
    this.cursors = cursors;
    this.flow = new ValueFlow(cursors, {
      name: String(index),
      accessAt: (at) => this.#accesses.get(at),
      argumentAt: (offset) => caller?.(offset) ?? null,
      isJsonEach: (opening) => isJsonEach(reader, opening),
    });
    // Keys can refer to any access, so all accesses exist before the first key is traced.
    for (const [at, step] of cursors.program.entries()) {
      const tree = cursors.isMove(step) ? cursors.treeOf(step.p1, at) : undefined;
      if (tree !== undefined) this.#accesses.set(at, allRowsOf(tree));
    }
    for (const [at, access] of this.#accesses) {
      narrow(access, this.#keyAt(at, access.tree));
      this.#noteWalk(at, access);
    }
  }

  limitedScan(): LimitedScan | null {
    return limitedScanOf(this.cursors, this.flow, this.#accesses);
  }

  #noteWalk(at: number, access: Access): void {
    const { cursors, flow } = this;
    const seek = cursors.program[at] as Instruction;
    const field = access.key.length;
    const column = access.tree.key[field];
    if (
      !SEEKS.test(seek.opcode) ||
      column?.collation !== 'BINARY' ||
      cursors.sharedByPasses(at) !== undefined
    )
      return;
    const endAt = cursors.endCheckOf(at, seek);
    if (endAt === undefined) return;
    const boundAt = (address: number): Sources =>
      Number(cursors.program[address]?.p4) > field
        ? flow.sourcesOf(address, seek.p3 + field)
        : null;
    const ascends = seek.opcode.startsWith('SeekG') !== column.isDescending;
    access.walk = { column: column.name, ascends, start: boundAt(at), end: boundAt(endAt) };
  }

  calls(): Call[] {
    return this.cursors.program.flatMap(({ opcode, p1 }, at): Call[] =>
      opcode === 'Program' ? [(offset) => this.flow.sourcesOf(at, p1 + offset)] : [],
    );
  }

  addTo(found: Findings, treeAt: TreeAt): void {
    const { cursors } = this;
    found.reads.push(...this.#accesses.values());
    for (const [at, step] of cursors.program.entries()) {
      const { opcode, p1 } = step;
      if (opcode === 'Clear') found.addWholeTables([step], treeAt);
      const isInsert = INSERTS.test(opcode);
      const tree = (isInsert || opcode.endsWith('Delete')) && cursors.treeOf(p1, at);
      // An index changes only with its table.
      if (!tree || tree !== tree.table.rows) continue;
      const access = allRowsOf(tree);
      const { inserts, deletes } = found.writesOf(tree.table);
      (isInsert ? inserts : deletes).push(access);
      if (isInsert) narrow(access, this.#keyAt(at, tree));
      else if (opcode === 'Delete') {
        const moves = cursors
          .positionOf(p1, at)
          .moves.flatMap((move) => this.#accesses.get(move) ?? []);
        if (moves.length > 0) access.sameRowsAs = moves;
      }
    }
  }

  /** Returns the sources of the leading key columns that all rows of an instruction share. */
  #keyAt(at: number, tree: Tree): Sources[] {
    const { cursors, flow } = this;
    const step = cursors.program[at] as Instruction;
    const { opcode, p2, p3, p4 } = step;
    const fields = (count: number, trace: (field: number) => Sources): Sources[] =>
      tree.key.slice(0, count).map((_, field) => trace(field));
    if (opcode === 'Insert' || FINDS_ROWID.test(opcode))
      return fields(1, () =>
        treated(flow.sourcesOf(at, p3), { affinity: 'numeric', skipsNull: true }),
      );
    if (opcode === 'IdxInsert') return fields(Infinity, (field) => flow.sourcesOf(at, p2, field));
    if (FINDS_KEY.test(opcode)) {
      // Without a count of registers, p3 holds a record.
      return Number(p4) > 0
        ? fields(Number(p4), (field) => flow.sourcesOf(at, p3 + field))
        : fields(Infinity, (field) => flow.sourcesOf(at, p3, field));
    }
    const shared = cursors.sharedByPasses(at);
    if (shared !== undefined) return fields(shared, (field) => flow.sourcesOf(at, p3 + field));
    const end = SEEKS.test(opcode) ? cursors.endCheckOf(at, step) : undefined;
    if (end === undefined) return [];
    // A column is fixed if the start and the end of the range take it from one unchanged register.
    const between = cursors.program.slice(at, end);
    return fields(Math.min(Number(p4), Number(cursors.program[end]?.p4)), (field) =>
      between.some((each) => overwrites(each, p3 + field)) ? null : flow.sourcesOf(end, p3 + field),
    );
  }
}

function narrow(access: Access, key: readonly Sources[]): void {
  const unknown = key.indexOf(null);
  access.key = key.slice(0, unknown < 0 ? undefined : unknown) as Source[][];
  access.sameRowsAs = findersOfKey(access);
}

/** If an access seeks the primary key of a row that the program has found, returns the accesses that found the row. */
function findersOfKey({ tree, key }: Access): Access[] | null {
  if (!tree.isPrimary || key.length < tree.key.length) return null;
  const finders = new Set<Access>();
  const paths = new Set<string>();
  for (const [field, { name }] of tree.key.entries()) {
    for (const { origin, affinity } of key[field] ?? []) {
      // No primary key is NULL.
      if (origin.kind === 'constant' && origin.value === null) continue;
      if (origin.kind !== 'column' || origin.table !== tree.table || origin.column !== name)
        return null;
      if (affinity !== null && affinity !== tree.table.affinities.get(name)) return null;
      paths.add(origin.path);
      for (const finder of origin.accesses) finders.add(finder);
    }
  }
  const isOneRow = paths.size === 1 || (paths.size > 1 && key.length === 1);
  return isOneRow ? [...finders] : null;
}

/** EXPLAIN shows a virtual table only as its address. A table of the service can hide the function. */
function isJsonEach(reader: SideReader, { opcode, p4 }: Instruction): boolean {
  const known = reader.first(Infinity, "EXPLAIN SELECT 1 FROM json_each('0')") ?? [];
  return programsIn(known)
    .flat()
    .some((step) => step.opcode === opcode && step.p4 === p4);
}
