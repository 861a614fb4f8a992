/**
 * Keeps 64-bit integers from losing digits unnoticed. A query fails if a rounded integer reaches its answer. An update
 * only gets a line in the log, because stored updates must replay as they first ran.
 */

import type { StateDatabase } from '../../platform/ports/database.js';
import type { Json } from '../contract/contract.js';

export class RoundedIntegers {
  /** The column of each rounded number that the running query has read. */
  readonly #columns = new Map<number, string>();
  #isInQuery = false;

  constructor(database: Pick<StateDatabase, 'onRounded'>, warn: (message: string) => void) {
    database.onRounded = (exact, column, isWalked) => {
      // Some integers are inexact as numbers, yet are printed with the right digits.
      if (String(Number(exact)) === String(exact)) return;
      if (this.#isInQuery) this.#columns.set(Math.abs(Number(exact)), column);
      // Each comparison of states walks all rows, which is no mistake of the service.
      else if (isWalked !== true) warn(roundedMessage(column));
    };
  }

  /** Runs a query. Throws if its answer holds a rounded integer, as a number or in text. */
  exactAnswerOf(query: () => Json): Json {
    const columns = this.#columns;
    this.#isInQuery = true;
    try {
      const answer = query();
      if (columns.size === 0) return answer;
      for (const [digits] of JSON.stringify(answer).matchAll(/\d{16,}/g)) {
        const column = columns.get(Number(digits));
        if (column !== undefined && digits === String(Number(digits)))
          throw new Error(roundedMessage(column));
      }
      return answer;
    } finally {
      this.endQuery();
    }
  }

  /** Also called for a query that was stopped. */
  endQuery(): void {
    this.#isInQuery = false;
    if (this.#columns.size > 0) this.#columns.clear();
  }
}

const roundedMessage = (column: string): string =>
  `${column} holds an integer beyond 2^53, which JavaScript rounds: select CAST(${column} AS TEXT)`;
