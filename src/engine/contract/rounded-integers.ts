/**
 * Keeps 64-bit integers from losing digits. Code that decides or writes fails if it reads such an integer. A query fails if
 * the integer reaches its answer or a parameter. A logged call only gets a line in the log, because it must replay as it first ran.
 */

import type { StateDatabase } from '../../platform/ports/database.js';
import type { Json } from './contract.js';

type Observed = Pick<StateDatabase, 'onRounded' | 'onParameters'>;

export class RoundedIntegers {
  readonly #database: Observed;
  /** The column of each rounded number that the running function has read. */
  readonly #columns = new Map<number, string>();
  #running: 'query' | 'decision' | null = null;

  constructor(database: Observed, warn: (message: string) => void) {
    this.#database = database;
    database.onRounded = (exact, column, isWalked) => {
      // Some integers are inexact as numbers, yet an answer shows the right digits.
      if (this.#running === 'query' && String(Number(exact)) === String(exact)) return;
      if (this.#running !== null) this.#columns.set(Math.abs(Number(exact)), column);
      // Each comparison of states walks all rows, which is no mistake of the service.
      else if (isWalked !== true) warn(roundedMessage(column));
      if (this.#running === 'query') database.onParameters = (params) => this.#expectExact(params);
    };
  }

  /** Runs a query. Throws if its answer or a parameter holds a rounded integer, as a number or in text. */
  exactAnswerOf(query: () => Json): Json {
    this.#running = 'query';
    try {
      const answer = query();
      if (this.#columns.size > 0) this.#expectExact(answer);
      return answer;
    } finally {
      this.end();
    }
  }

  /** Runs a check, a forced `apply` or `seed`, and then throws if that has read a rounded integer. */
  withoutRounding<Result>(decide: () => Result): Result {
    this.#running = 'decision';
    try {
      const result = decide();
      const [column] = this.#columns.values();
      if (column !== undefined) throw new Error(roundedMessage(column));
      return result;
    } finally {
      this.end();
    }
  }

  /** Also called for a function that was stopped. */
  end(): void {
    this.#running = null;
    if (this.#columns.size === 0) return;
    this.#columns.clear();
    this.#database.onParameters = undefined;
  }

  #expectExact(value: unknown): void {
    for (const [digits] of JSON.stringify(value, withoutBigint).matchAll(/\d{16,}/g)) {
      const column = this.#columns.get(Number(digits));
      if (column !== undefined && digits === String(Number(digits)))
        throw new Error(roundedMessage(column));
    }
  }
}

/** A service in plain JavaScript can pass a bigint as a parameter. */
const withoutBigint = (_: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value;

const roundedMessage = (column: string): string =>
  `${column} holds an integer beyond 2^53, which JavaScript rounds: select CAST(${column} AS TEXT)`;
