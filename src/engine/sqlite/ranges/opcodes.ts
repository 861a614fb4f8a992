/** Classifies SQLite's opcodes (https://sqlite.org/opcode.html). A program with any other opcode follows whole tables. */

import { type Instruction, oneOf } from '../../sql/program.js';

export const OPENS_TREE = oneOf('OpenRead OpenWrite ReopenIdx');
export const OPENS_TEMPORARY = oneOf('OpenEphemeral OpenAutoindex SorterOpen OpenDup');
export const OPENS_OTHER = oneOf('OpenPseudo VOpen');
/** Moves a cursor to the start of a range, whose end an instruction of `CHECKS_END` tests. */
export const SEEKS = oneOf('Seek[GL][ET]');
export const CHECKS_END = oneOf('Idx[GL][ET]');
export const FINDS_KEY = oneOf('Found NotFound NoConflict');
export const FINDS_ROWID = oneOf('SeekRowid NotExists');
export const SCANS = oneOf('Rewind Last Sort Count');
export const STEPS = oneOf('Next Prev');
export const USES_ROW = oneOf('Column Rowid IdxRowid RowData DeferredSeek Delete');
export const INSERTS = oneOf('Insert IdxInsert SorterInsert');

const WRITES_P1 = oneOf(
  'Gosub Return Yield InitCoroutine EndCoroutine AddImm Cast IfPos IfNotZero DecrJumpZero MemMax AggFinal ' +
    'RowSetAdd RowSetTest FilterAdd CollSeq SoftNull',
);
const WRITES_P2 = oneOf(
  'Integer Int64 Real String8? Blob Variable Param SCopy IntCopy Rowid IdxRowid NewRowid Count Sequence Not BitNot ' +
    'IsTrue OffsetLimit ZeroOrNull RowData SorterData GetSubtype',
);
const WRITES_P3 = oneOf(
  'V?Column Add Subtract Multiply Divide Remainder Concat Bit(?:And|Or) Shift(?:Left|Right) And Or Function ' +
    'PureFunc MakeRecord Agg(?:Step|Inverse|Value) RowSetRead IfNullRow OpenEphemeral Clear Program',
);
const WRITES_SEVERAL = oneOf('Null BeginSubrtn Copy Move');
const CONVERTS = oneOf('Affinity TypeCheck MustBeInt RealAffinity');

/** Comparisons undo their conversions. IfEmpty and IfNoHope only skip loops that would find no row. */
const KEEPS_REGISTERS = oneOf(
  'Init Goto Halt HaltIfNull Transaction TableLock Noop Explain Trace ResultRow Eq Ne Lt Le Gt Ge ElseEq Compare ' +
    'Permutation Jump Once If IfNot IsNull NotNull IsType IfEmpty IfNotOpen IfNoHope SeekHit SeekScan ' +
    'Close NullRow FinishSeek IdxDelete ResetSorter Sorter(?:Sort|Next|Compare) SequenceTest Filter ' +
    'Fk(?:Counter|IfZero|Check) ResetCount VFilter VNext (?:Clr|Set)Subtype Cursor(?:Lock|Unlock)',
);

const KNOWN = [
  ...[OPENS_TREE, OPENS_TEMPORARY, SEEKS, CHECKS_END, FINDS_KEY, FINDS_ROWID, SCANS, STEPS],
  ...[USES_ROW, INSERTS, WRITES_P1, WRITES_P2, WRITES_P3, WRITES_SEVERAL, CONVERTS],
  ...[OPENS_OTHER, KEEPS_REGISTERS],
];

export const isKnown = ({ opcode }: Instruction): boolean =>
  KNOWN.some((kind) => kind.test(opcode));

export const isAmong = (register: number, first: number, count: number): boolean =>
  register >= first && register < first + count;

/** Whether an instruction can give a register another value, other than by converting its type. */
export function overwrites({ opcode, p1, p2, p3 }: Instruction, register: number): boolean {
  switch (opcode) {
    case 'Null':
    case 'BeginSubrtn':
      return register >= p2 && register <= Math.max(p2, p3);
    case 'Copy':
      return isAmong(register, p2, p3 + 1);
    case 'Move':
      return isAmong(register, p2, p3) || isAmong(register, p1, p3);
    default:
      return (
        (register === p1 && WRITES_P1.test(opcode)) ||
        (register === p2 && WRITES_P2.test(opcode)) ||
        (register === p3 && WRITES_P3.test(opcode))
      );
  }
}
