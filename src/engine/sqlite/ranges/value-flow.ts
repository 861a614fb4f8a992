/** Traces a register backwards through a program, to the constants, parameters and columns that it can hold. */

import type { SqlValue } from '../../../platform/ports/database.js';
import type { Instruction } from '../../sql/program.js';
import type { Cursors } from './cursors.js';
import type { Affinity, Table, Tree } from './layouts.js';
import { INSERTS, isAmong, overwrites } from './opcodes.js';

/** The rows that one instruction can reach. */
export interface Access {
  readonly tree: Tree;
  /** The values that the leading key columns must equal. Empty if the instruction can reach any row. */
  key: readonly (readonly Source[])[];
  /** Replaces `key` if the instruction only returns to rows that these accesses have found. */
  sameRowsAs: readonly Access[] | null;
  /** Set if the instruction walks along the column after `key`, in the order of that column's bytes or numbers. */
  walk?: Walk;
}

export interface Walk {
  readonly column: string;
  readonly ascends: boolean;
  readonly start: Sources;
  readonly end: Sources;
}

export interface ColumnOrigin {
  readonly kind: 'column';
  readonly table: Table;
  readonly column: string;
  readonly accesses: readonly Access[];
  /** The cursors that carried the value. Columns that came the same way belong to one row. */
  readonly path: string;
}

type Origin =
  | { readonly kind: 'constant'; readonly value: SqlValue }
  | { readonly kind: 'parameter'; readonly index: number }
  /** A `value` of `json_each`. */
  | { readonly kind: 'element'; readonly list: readonly Source[] }
  | ColumnOrigin;

/** What has happened to a value between its origin and its use. */
interface Treatment {
  readonly affinity: Affinity;
  /** A test has skipped the use if the value is NULL. */
  readonly skipsNull: boolean;
}

export interface Source extends Treatment {
  readonly origin: Origin;
}

/** Null if the register can hold any other value. */
export type Sources = readonly Source[] | null;

/** A register before the instruction at an address. */
interface Trace extends Treatment {
  readonly at: number;
  readonly register: number;
}

/** What a program needs from outside itself. */
export interface Surroundings {
  /** Distinguishes the cursors of a statement's programs. */
  readonly name: string;
  accessAt(at: number): Access | undefined;
  /** Returns what the calling program passes to a trigger or a foreign-key action. */
  argumentAt(offset: number): Sources;
  isJsonEach(opening: Instruction): boolean;
}

/** Bounds the work for a huge statement. Its remaining registers count as unknown. */
const STEPS_MAX = 50_000;
const SOURCES_MAX = 1000;

/** The field of a temporary table that stands for its row id. */
const ROWID = -1;
const JSON_EACH_VALUE = 1;

const sourceOf = (origin: Origin): Source => ({ origin, affinity: null, skipsNull: false });
const constant = (value: SqlValue): Sources => [sourceOf({ kind: 'constant', value })];
const NULL = sourceOf({ kind: 'constant', value: null });

export class ValueFlow {
  readonly #cursors: Cursors;
  readonly #surroundings: Surroundings;
  /** The fields of temporary tables. A field is null while it is traced, so a recursive query's values are unknown. */
  readonly #temporaryFields = new Map<string, Sources>();
  #steps = 0;

  constructor(cursors: Cursors, surroundings: Surroundings) {
    this.#cursors = cursors;
    this.#surroundings = surroundings;
  }

  /** Returns the sources of a register before the instruction at `at`, or those of a field of the register's record. */
  sourcesOf(at: number, register: number, field: number | null = null): Sources {
    const { program, predecessors } = this.#cursors;
    const found: Sources[] = [];
    const seen = new Set<string>();
    const open: Trace[] = [{ at, register, affinity: null, skipsNull: false }];
    for (let later = open.pop(); later !== undefined; later = open.pop()) {
      for (const from of predecessors[later.at] ?? []) {
        const step = program[from] as Instruction;
        const trace = this.#backTo(from, step, later);
        if (trace === null || ++this.#steps > STEPS_MAX) return null;
        const key = `${from} ${trace.register} ${trace.affinity} ${trace.skipsNull}`;
        if (seen.has(key)) continue;
        seen.add(key);
        const copied = copiedRegisterOf(step, trace.register);
        if (!overwrites(step, trace.register)) open.push(trace);
        else if (copied !== undefined) open.push({ ...trace, register: copied });
        else {
          const made =
            field === null ? this.#valueOf(from, step) : this.#fieldOf(from, step, field);
          if (made === null) return null;
          found.push(treated(made, trace));
          // This instruction writes its register only if it jumps.
          if (step.opcode === 'IfNullRow') open.push(trace);
        }
      }
    }
    return found.length === 0 ? null : unionOf(found);
  }

  /** Returns the sources of a field in all rows of a temporary table. */
  temporaryFieldOf(cursor: number, at: number, field: number): Sources {
    const cursors = this.#cursors;
    const table = cursors.temporaryOf(cursor, at);
    if (table === undefined) return null;
    const name = `${table} ${field}`;
    if (!this.#temporaryFields.has(name)) {
      this.#temporaryFields.set(name, null);
      const inserted = cursors.program.flatMap(({ opcode, p1, p2, p3 }, address) => {
        if (!INSERTS.test(opcode) || cursors.temporaryOf(p1, address) !== table) return [];
        if (field !== ROWID) return [this.sourcesOf(address, p2, field)];
        return [opcode === 'Insert' ? this.sourcesOf(address, p3) : null];
      });
      this.#temporaryFields.set(name, unionOf(inserted));
    }
    return carriedBy(`${cursor}`, this.#temporaryFields.get(name) ?? null);
  }

  /** Moves a trace before an instruction, and notes the instruction's conversion or test. Null after two conversions. */
  #backTo(at: number, step: Instruction, later: Trace): Trace | null {
    const { register } = later;
    const applied = this.#affinityOf(step, register);
    if (isMixed(applied, later.affinity)) return null;
    const isTested = step.opcode === 'IsNull' && step.p1 === register && step.p2 !== later.at;
    const skipsNull = later.skipsNull || isTested;
    return { at, register, affinity: applied ?? later.affinity, skipsNull };
  }

  #affinityOf({ opcode, p1, p2, p4 }: Instruction, register: number): Affinity {
    if (opcode === 'MustBeInt') return register === p1 ? 'numeric' : null;
    if (!isAmong(register, p1, p2)) return null;
    if (opcode === 'Affinity' || opcode === 'MakeRecord') return affinityIn(p4, register - p1);
    if (opcode !== 'TypeCheck') return null;
    const table = this.#cursors.tableNamed(p4);
    return table?.affinities.get(table.storedColumns[register - p1] ?? '') ?? null;
  }

  #valueOf(at: number, step: Instruction): Sources {
    const { opcode, p1, p2, p3, p4 } = step;
    switch (opcode) {
      case 'Null':
      case 'SoftNull':
      case 'BeginSubrtn':
      case 'IfNullRow':
        return [NULL];
      case 'Integer':
        return constant(p1);
      case 'Int64':
        // The two operands are the number's halves.
        return constant(p3 * 2 ** 32 + (p1 >>> 0));
      case 'String8':
        // With p3, the text of a LIKE pattern may become a blob.
        return p3 === 0 ? constant(p4 ?? '') : null;
      case 'Variable':
        return [sourceOf({ kind: 'parameter', index: p1 - 1 })];
      case 'Param':
        return this.#surroundings.argumentAt(p1);
      case 'Column':
        return this.#columnOf(at, p1, p2);
      case 'Rowid':
      case 'IdxRowid':
        return this.#columnOf(at, p1, ROWID);
      case 'RowSetRead':
        return unionOf(
          this.#each('RowSetAdd', p1, (address, add) => this.sourcesOf(address, add.p2)),
        );
      case 'VColumn':
        return p2 === JSON_EACH_VALUE ? this.#elementsOf(at, p1) : null;
      default:
        return null;
    }
  }

  #fieldOf(at: number, { opcode, p1, p2, p4 }: Instruction, field: number): Sources {
    if (opcode === 'RowData' || opcode === 'SorterData')
      return this.temporaryFieldOf(p1, at, field);
    if (opcode === 'Null') return [NULL];
    if (opcode !== 'MakeRecord' || field >= p2) return null;
    const affinity = affinityIn(p4, field);
    return treated(this.sourcesOf(at, p1 + field), { affinity, skipsNull: false });
  }

  #columnOf(at: number, cursor: number, field: number): Sources {
    const cursors = this.#cursors;
    const { moves, mayBeNull } = cursors.positionOf(cursor, at);
    const nulls = mayBeNull ? [NULL] : [];
    const tree = cursors.treeOf(cursor, at);
    if (tree === undefined) {
      const opening = cursors.openingOf(cursor, at);
      // The only row of a pseudo-table is the record in a register.
      const isPseudo = opening?.opcode === 'OpenPseudo' && field !== ROWID;
      const sources = isPseudo
        ? this.sourcesOf(at, opening.p2, field)
        : this.temporaryFieldOf(cursor, at, field);
      return unionOf([sources, nulls]);
    }
    const { table } = tree;
    const column = field === ROWID ? table.rowid : tree.fields[field];
    const accesses = moves.flatMap((move) => this.#surroundings.accessAt(move) ?? []);
    if (typeof column !== 'string' || accesses.length === 0) return null;
    const path = `${this.#surroundings.name}:${cursor}`;
    return [sourceOf({ kind: 'column', table, column, accesses, path }), ...nulls];
  }

  /** VFilter finds the number of arguments at p3 + 1, and the arguments after that. */
  #elementsOf(at: number, cursor: number): Sources {
    const opening = this.#cursors.openingOf(cursor, at);
    if (opening === undefined || !this.#surroundings.isJsonEach(opening)) return null;
    const lists = this.#each('VFilter', cursor, (address, { p3 }) => {
      const hasNoPath = this.sourcesOf(address, p3 + 1)?.every(
        ({ origin }) => origin.kind === 'constant' && origin.value === 1,
      );
      return hasNoPath === true ? this.sourcesOf(address, p3 + 2) : null;
    });
    const list = unionOf(lists);
    const nulls = this.#cursors.positionOf(cursor, at).mayBeNull ? [NULL] : [];
    return list && [sourceOf({ kind: 'element', list }), ...nulls];
  }

  #each(opcode: string, p1: number, trace: (at: number, step: Instruction) => Sources): Sources[] {
    return this.#cursors.program.flatMap((step, at) =>
      step.opcode === opcode && step.p1 === p1 ? [trace(at, step)] : [],
    );
  }
}

function copiedRegisterOf(
  { opcode, p1, p2, p3 }: Instruction,
  register: number,
): number | undefined {
  const copies =
    opcode === 'Move' ? isAmong(register, p2, p3) : ['Copy', 'SCopy', 'IntCopy'].includes(opcode);
  return copies ? p1 + register - p2 : undefined;
}

/** SQLite writes TEXT as B, and the numeric affinities as the letters after B. */
function affinityIn(letters: string | null, index: number): Affinity {
  const letter = letters?.[index] ?? 'A';
  if (letter === 'B') return 'text';
  return letter > 'B' ? 'numeric' : null;
}

const isMixed = (one: Affinity, other: Affinity): boolean =>
  one !== null && other !== null && one !== other;

export function treated(sources: Sources, { affinity, skipsNull }: Treatment): Sources {
  if (sources === null || sources.some((source) => isMixed(source.affinity, affinity))) return null;
  return sources.map((source) => ({
    origin: source.origin,
    affinity: source.affinity ?? affinity,
    skipsNull: source.skipsNull || skipsNull,
  }));
}

const carriedBy = (cursor: string, sources: Sources): Sources =>
  sources?.map(({ origin, affinity, skipsNull }) => ({
    origin: origin.kind === 'column' ? { ...origin, path: `${origin.path} ${cursor}` } : origin,
    affinity,
    skipsNull,
  })) ?? null;

function unionOf(all: readonly Sources[]): Sources {
  const union = all.flatMap((sources) => sources ?? []);
  return all.includes(null) || union.length > SOURCES_MAX ? null : union;
}
