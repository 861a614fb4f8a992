/** Gives connections the function by which a search ranks a row (`merged/search/statement.ts`). */

import { Ranking } from '../merged/search/rank.js';
import { RANK_FUNCTION } from '../merged/search/names.js';
import { ANY_COUNT, DETERMINISTIC, type InstantModule, TO_NUL, UTF8 } from './instant-functions.js';
import { wordAt } from './sql-internals.js';
import type { Memory } from './webassembly.js';

export interface RankModule extends InstantModule {
  readonly _sqlite3_result_int: (context: number, value: number) => void;
}

/** A statement may have several searches. */
const RANKINGS_KEPT = 8;

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** The calls that remain until the function fails its statement. */
export const rankBudget = { calls: Infinity };

/** Returns a function that prepares a connection of this module. */
export function rankInstaller(module: RankModule, memory: Memory): (connection: number) => void {
  const {
    _sqlite3_create_function_v2: createFunction,
    _sqlite3_value_text: addressOf,
    _sqlite3_value_bytes: lengthOf,
    _sqlite3_result_int: returnInteger,
    _sqlite3_result_error: fail,
  } = module;
  const rankings = new Map<string, Ranking>();
  const name = module.stringToNewUTF8(RANK_FUNCTION);
  let bytes = new Uint8Array(0);
  // Growth of the memory empties the old buffer.
  const heap = (): Uint8Array =>
    bytes.length === 0 ? (bytes = new Uint8Array(memory.buffer)) : bytes;

  function textOf(value: number): string {
    const at = addressOf(value) >>> 0;
    const length = lengthOf(value);
    return DECODER.decode(heap().subarray(at, at + length));
  }

  function rankingOf(typed: string): Ranking {
    const known = rankings.get(typed);
    if (known !== undefined) return known;
    if (rankings.size >= RANKINGS_KEPT) rankings.clear();
    const ranking = new Ranking(typed);
    rankings.set(typed, ranking);
    return ranking;
  }

  function rank(context: number, count: number, values: number): void {
    if (--rankBudget.calls < 0) return fail(context, name, TO_NUL);
    const texts: string[] = [];
    for (let at = 0; at < count; at++) texts.push(textOf(wordAt(heap(), values + 4 * at)));
    const result = rankingOf(texts.shift() ?? '').rankOf(texts);
    if (result !== null) returnInteger(context, result);
  }

  const code = module.addFunction(rank, 'viii');
  const flags = UTF8 | DETERMINISTIC;
  return (connection) => void createFunction(connection, name, ANY_COUNT, flags, 0, code, 0, 0, 0);
}
