/**
 * Follows a parameter through a statement's program, to learn whether it matters that a whole number is bound as
 * INTEGER or as REAL. It does not matter if the number is only compared with numbers, or stored in a numeric column.
 */

import type { Database } from '../../platform/ports/database.js';
import { ControlFlow } from './control-flow.js';
import { DATE_FUNCTIONS } from './functions.js';
import { functionOf, type Instruction, oneOf, storedCursorsOf } from './program.js';
import type { FunctionCall } from './syntax.js';

export interface ParameterUse {
  /** The statement can have another result or effect with an INTEGER than with a REAL. */
  readonly showsType: boolean;
  /** The number is compared or stored as text, in which a REAL ends with ".0". */
  readonly meetsText: boolean;
}

/** A place that holds the parameter, or a value computed from it. */
interface Holder {
  readonly register: number;
  /** The position in a record; null for a plain value. */
  readonly field: number | null;
  readonly isText: boolean;
}

/** Stands for the rows of all temporary tables. No register has this number. */
const TEMPORARY = -1;

/** SQLite's letters for affinities. The letters after TEXT are numeric. */
const [NONE, TEXT, NUMERIC] = ['A', 'B', 'C'];
const AFFINITY_BITS = 0x47;

const COMPARES = oneOf('Eq Ne Lt Le Gt Ge');
const SEEKS = oneOf('Seek[GL][ET] Idx[GL][ET] Found NotFound NoConflict');
const WRITES_P2 = oneOf(
  'Variable Integer Int64 Real String8? Blob Null Rowid S?Copy Not BitNot IsTrue',
);
const WRITES_P3 = oneOf(
  'V?Column Add Subtract Multiply Divide Remainder Concat Bit(?:And|Or) Shift\\w+ And Or Function PureFunc MakeRecord',
);
const RETURNS_ITS_ARGUMENT = oneOf('abs min max nullif sum');
const IGNORES_TYPE = oneOf(
  `count avg total round sign ln log\\d* exp sqrt pow power mod ${[...DATE_FUNCTIONS].join(' ')}`,
);
const SEARCHES_TEXT = oneOf('like glob instr');

/** Bounds the work for a statement with thousands of parameters. The remaining ones count as the worst case. */
const STEPS_MAX = 100_000;
const WORST: ParameterUse = { showsType: true, meetsText: true };

/** Returns the use of each parameter, by its index from 0. A parameter that SQLite never reads has no entry. */
export const parameterUsesOf = (
  db: Database,
  program: readonly Instruction[],
  calls: readonly FunctionCall[],
): readonly ParameterUse[] => new ParameterFlow(db, program, calls).uses();

class ParameterFlow {
  readonly #program: readonly Instruction[];
  readonly #stored: ReadonlySet<number>;
  /** The most arguments that the statement passes to each function. EXPLAIN does not show them. */
  readonly #arities = new Map<string, number>();
  /** Visits from which the type does not show. The rows of a long INSERT share most of theirs. */
  readonly #harmless = new Set<string>();
  readonly #control: ControlFlow;
  #steps = 0;

  constructor(db: Database, program: readonly Instruction[], calls: readonly FunctionCall[]) {
    // The programs of foreign-key actions follow the statement's own, and have no parameters.
    const end = program.findIndex(({ opcode }, at) => opcode === 'Init' && at > 0);
    this.#program = program.slice(0, end < 0 ? undefined : end).map((step) => plain(db, step));
    this.#control = new ControlFlow(this.#program);
    this.#stored = storedCursorsOf(this.#program);
    for (const { name, args } of calls) {
      const count = args.filter(({ word }) => word === ',').length + 1;
      this.#arities.set(name, Math.max(count, this.#arities.get(name) ?? 0));
    }
  }

  uses(): ParameterUse[] {
    const starts: [number, Holder][][] = [];
    for (const [at, { opcode, p1, p2 }] of this.#program.entries()) {
      if (opcode !== 'Variable') continue;
      (starts[p1 - 1] ??= []).push([at + 1, { register: p2, field: null, isText: false }]);
    }
    return starts.map((open) => this.#follow(open));
  }

  /** `open` lists the instructions that are still to visit, each with a holder. */
  #follow(open: [number, Holder][]): ParameterUse {
    const use = { showsType: false, meetsText: false };
    const seen = new Set<string>();
    for (let next = open.pop(); next !== undefined && !use.meetsText; next = open.pop()) {
      if (++this.#steps > STEPS_MAX) return WORST;
      const [at, holder] = next;
      const key = `${at} ${holder.register} ${holder.field} ${holder.isText}`;
      const step = this.#program[at];
      if (step === undefined || seen.has(key) || this.#harmless.has(key)) continue;
      seen.add(key);
      const isOverwritten =
        (WRITES_P2.test(step.opcode) && step.p2 === holder.register) ||
        (WRITES_P3.test(step.opcode) && step.p3 === holder.register);
      const { stays, made } =
        holder.field === null
          ? this.#onValue(step, holder, use)
          : this.#onRecord(step, holder, use);
      const holders = [...(stays && !isOverwritten ? [holder] : []), ...made];
      for (const to of this.#control.successorsOf(at, step))
        for (const one of holders) open.push([to, one]);
    }
    if (!use.showsType) for (const key of seen) this.#harmless.add(key);
    return use;
  }

  #onValue(step: Instruction, holder: Holder, use: Findings): Effect {
    const { opcode, p1, p2, p3, p4, p5 } = step;
    const { register, isText } = holder;
    const isAmong = (first: number, count: number): boolean =>
      register >= first && register < first + count;
    const alsoIn = (to: number, asText = isText): Effect => {
      use.showsType ||= asText;
      return { stays: true, made: [{ register: to, field: null, isText: asText }] };
    };
    const name = functionOf(step);
    if (name !== '') {
      // Operators such as LIKE have two operands.
      if (!isAmong(p2, this.#arities.get(name) ?? 2) || IGNORES_TYPE.test(name)) return UNTOUCHED;
      if (SEARCHES_TEXT.test(name)) meetText(use);
      return RETURNS_ITS_ARGUMENT.test(name) ? alsoIn(p3) : alsoIn(p3, true);
    }
    if (COMPARES.test(opcode) && (register === p1 || register === p3)) {
      if (isText || String.fromCharCode(p5 & AFFINITY_BITS) === TEXT) meetText(use);
      return UNTOUCHED;
    }
    if (isText && SEEKS.test(opcode) && isAmong(p3, Number(p4))) meetText(use);
    const isOperand = register === p1 || register === p2;
    switch (opcode) {
      case 'Copy':
      case 'SCopy':
        return isAmong(p1, p3 + 1) ? alsoIn(p2 + register - p1) : UNTOUCHED;
      case 'Move':
        return isAmong(p1, p3) ? { ...alsoIn(p2 + register - p1), stays: false } : UNTOUCHED;
      case 'AggValue':
        return register === p1 ? alsoIn(p3) : UNTOUCHED;
      case 'Add':
      case 'Subtract':
      case 'Remainder':
        return isOperand ? alsoIn(p3) : UNTOUCHED;
      case 'Multiply':
      case 'Divide':
        if (!isOperand || this.#isRealConstant(register === p1 ? p2 : p1)) return UNTOUCHED;
        // A product can exceed 2^53, beyond which only an INTEGER is exact.
        use.showsType = true;
        return alsoIn(p3);
      case 'Concat':
        return isOperand ? alsoIn(p3, true) : UNTOUCHED;
      case 'Cast': {
        const affinity = String.fromCharCode(p2);
        if (register !== p1 || affinity === NUMERIC) return UNTOUCHED;
        return affinity > NUMERIC ? CONVERTED : alsoIn(p1, true);
      }
      case 'Affinity':
      case 'MakeRecord': {
        if (!isAmong(p1, p2)) return UNTOUCHED;
        const affinity = p4?.[register - p1] ?? NONE;
        if (affinity === TEXT || isText) meetText(use);
        if (affinity >= TEXT) return CONVERTED;
        if (opcode === 'Affinity') return UNTOUCHED;
        return { stays: true, made: [{ register: p3, field: register - p1, isText }] };
      }
      default:
        return UNTOUCHED;
    }
  }

  #onRecord({ opcode, p1, p2, p3 }: Instruction, holder: Holder, use: Findings): Effect {
    const { register, field } = holder;
    const isStored = this.#stored.has(p1);
    if (register === TEMPORARY) {
      const isRead = opcode === 'Column' && !isStored && p2 === field;
      return isRead ? { stays: true, made: [{ ...holder, register: p3, field: null }] } : UNTOUCHED;
    }
    if (!opcode.endsWith('Insert') || p2 !== register) return UNTOUCHED;
    // A column without a type keeps the type of its value.
    use.showsType ||= isStored;
    return isStored ? UNTOUCHED : { stays: true, made: [{ ...holder, register: TEMPORARY }] };
  }

  #isRealConstant(register: number): boolean {
    return this.#program.some(({ opcode, p2 }) => opcode === 'Real' && p2 === register);
  }
}

type Findings = { -readonly [Name in keyof ParameterUse]: boolean };

interface Effect {
  /** The holder still has the value after the instruction. */
  readonly stays: boolean;
  readonly made: readonly Holder[];
}

const UNTOUCHED: Effect = { stays: true, made: [] };
const CONVERTED: Effect = { stays: false, made: [] };

function meetText(use: Findings): void {
  use.showsType = true;
  use.meetsText = true;
}

/** Replaces the type check of a STRICT table by the affinities that it applies. */
function plain(db: Database, step: Instruction): Instruction {
  if (step.opcode !== 'TypeCheck') return step;
  const columns = db.all<{ type: string }>('SELECT type FROM pragma_table_info(?)', [step.p4]);
  const affinities = columns.map(({ type }) =>
    /^text$/i.test(type) ? TEXT : /^(?:any|blob)$/i.test(type) ? NONE : NUMERIC,
  );
  return { ...step, opcode: 'Affinity', p4: affinities.join('') };
}
