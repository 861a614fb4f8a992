/**
 * Bounds LIKE, GLOB and the length of values through SQLite's own structures in the module's memory, because no exported function can.
 * The offsets are those of SQLite 3.54 in 32-bit WebAssembly. sql.js is pinned, and tests cover the offsets.
 */

import { assert } from '../../base/assert.js';
import { LIMITS } from '../../base/limits.js';
import { type Memory, type Table, wasm } from './webassembly.js';

/** Offsets in `sqlite3_context` and `FuncDef`. */
const CONTEXT_FUNCTION = 4;
const [FUNCTION_DATA, FUNCTION_CODE, FUNCTION_NAME] = [8, 16, 32];

const OTHER_LAYOUT = 'this version of sql.js has another layout: install the pinned dependencies';

const ENCODER = new TextEncoder();

/** What `boundPatterns` needs of a module. Pointers are numbers. */
export interface PatternModule {
  readonly memory: Memory;
  readonly table: Table;
  readonly valueText: (value: number) => number;
  readonly valueBytes: (value: number) => number;
  readonly resultError: (context: number, message: number, bytes: number) => void;
  readonly allocate: (bytes: number) => number;
  readonly free: (at: number) => void;
}

type SqlFunction = (context: number, count: number, values: number) => void;

/**
 * Makes LIKE and GLOB fail for a pattern that could overflow the stack. SQLite matches by recursion, one level for
 * each run of wildcards that consumes a character. Its own limit is on a pattern's length, and a lower one would also
 * fail harmless logged updates. Replacing the functions in SQL would keep LIKE from using an index.
 */
export function boundPatterns(module: PatternModule): void {
  const { memory, table, valueBytes, valueText } = module;
  let heap = new Uint8Array(memory.buffer);
  const index = matcherIndexIn(heap);
  const match = table.get(index) as SqlFunction;
  const pointerAt = (at: number): number => {
    // Growth of the memory empties the old buffer.
    if (heap.length === 0) heap = new Uint8Array(memory.buffer);
    return wordAt(heap, at);
  };
  const isTooDeep = (context: number, values: number): boolean => {
    const pattern = pointerAt(values);
    const length = valueBytes(pattern);
    if (length <= LIMITS.patternWildcards) return false;
    if (valueBytes(pointerAt(values + 4)) <= LIMITS.patternWildcards) return false;
    const start = valueText(pattern);
    const signs = pointerAt(pointerAt(context + CONTEXT_FUNCTION) + FUNCTION_DATA);
    const runs = runsOf(heap[signs] as number, heap.subarray(start, start + length));
    return runs > LIMITS.patternWildcards;
  };
  const bounded: SqlFunction = (context, count, values) =>
    isTooDeep(context, values) ? refuse(module, context) : match(context, count, values);
  table.set(index, asWasmFunction(bounded));
}

/** The defaults of a connection's first three limits: the length of a value, the length of SQL, and the columns. */
const FIRST_LIMITS = [1_000_000_000, 1_000_000_000, 2000] as const;

/** Returns what `sqlite3_limit` would be for `SQLITE_LIMIT_LENGTH`. The connection must still have its defaults. */
export function valueLimiterOf(memory: Memory, connection: number): (bytes: number) => void {
  let words = new Int32Array(memory.buffer);
  const start = connection / Int32Array.BYTES_PER_ELEMENT;
  const offset = words
    .subarray(start, start + 128)
    .findIndex((_, at) => FIRST_LIMITS.every((limit, next) => words[start + at + next] === limit));
  assert(offset >= 0, OTHER_LAYOUT);
  return (bytes) => {
    if (words.length === 0) words = new Int32Array(memory.buffer);
    words[start + offset] = Math.min(bytes, FIRST_LIMITS[0]);
  };
}

const runsOf = (wildcard: number, pattern: Uint8Array): number =>
  pattern.filter((byte, at) => byte === wildcard && pattern[at - 1] !== wildcard).length;

function refuse({ memory, allocate, resultError, free }: PatternModule, context: number): void {
  const message = ENCODER.encode(
    `a LIKE or GLOB pattern has more than ${LIMITS.patternWildcards} wildcards: limit the length of the argument`,
  );
  const at = allocate(message.length);
  if (at === 0) throw new RangeError('out of memory');
  new Uint8Array(memory.buffer).set(message, at);
  resultError(context, at, message.length);
  free(at);
}

/** Finds the code of LIKE and GLOB in the function table, from the definition that has the name `glob`. */
function matcherIndexIn(heap: Uint8Array): number {
  const name = positionOf(ENCODER.encode('glob\0'), heap, 0);
  const pointer = Uint8Array.of(name, name >> 8, name >> 16, name >> 24);
  for (let at = positionOf(pointer, heap, 0); ; at = positionOf(pointer, heap, at + 1)) {
    const definition = at - FUNCTION_NAME;
    const argumentCount = wordAt(heap, definition) & 0xffff;
    if (argumentCount === 2) return wordAt(heap, definition + FUNCTION_CODE);
  }
}

function positionOf(sought: Uint8Array, heap: Uint8Array, from: number): number {
  // Much of the memory is zero, so the search looks for the greatest byte.
  const greatest = Math.max(...sought);
  const offset = sought.indexOf(greatest);
  for (let at = from; ; at++) {
    at = heap.indexOf(greatest, at + offset) - offset;
    assert(at >= 0, OTHER_LAYOUT);
    if (sought.every((byte, index) => heap[at + index] === byte)) return at;
  }
}

export function wordAt(heap: Uint8Array, at: number): number {
  let word = 0;
  for (let index = 3; index >= 0; index--) word = word * 256 + (heap[at + index] as number);
  return word;
}

/** A table takes only WebAssembly functions. This module imports `e.f(i32, i32, i32)`, and exports it as `f`. */
const ADAPTER = Uint8Array.of(
  ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
  ...[1, 7, 1, 0x60, 3, 0x7f, 0x7f, 0x7f, 0],
  ...[2, 7, 1, 1, 0x65, 1, 0x66, 0, 0],
  ...[7, 5, 1, 1, 0x66, 0, 0],
);

const asWasmFunction = (f: SqlFunction): SqlFunction =>
  new wasm.Instance(new wasm.Module(ADAPTER), { e: { f } }).exports['f'] as SqlFunction;
