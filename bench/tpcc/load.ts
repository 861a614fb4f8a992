/** Sends the transactions of TPC-C from several terminals, and checks the tables afterwards. */

import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../../src/base/assert.js';
import { thrownText } from '../../src/base/errors.js';
import { CONDITIONS } from './statements.js';
import type { Session } from './stores.js';
import { CUSTOMERS, DISTRICTS } from './tables.js';
import { MISSING_ITEM, terminal, type Transaction } from './terminal.js';

export interface Turn {
  readonly seconds: number;
  readonly perSecond: number;
  readonly longestWaitMs: number;
}

export class Load {
  /** The errors of transactions whose outcome is unknown. */
  readonly failures: string[] = [];
  readonly #terminals: readonly (readonly [Session, ReturnType<typeof terminal>])[];
  readonly #done = new Map<Transaction, number>();

  constructor(sessions: readonly Session[]) {
    this.#terminals = sessions.map((session, at) => [session, terminal(1000 + at)]);
  }

  /** Sends transactions until `task` ends. A terminal pauses for `thinkMs` on average. */
  async during(task: () => Promise<unknown>, thinkMs = 0): Promise<Turn> {
    const turn = { isOver: false, count: 0, longestWaitMs: 0 };
    const beganMs = performance.now();
    const loops = this.#terminals.map(async ([session, draw]) => {
      for (; !turn.isOver; turn.count++) {
        const [[name, input], sentMs] = [draw(), performance.now()];
        try {
          await session.call(name, input);
          this.#done.set(name, (this.#done.get(name) ?? 0) + 1);
        } catch (error) {
          if (!thrownText(error).includes(MISSING_ITEM)) this.failures.push(thrownText(error));
        }
        turn.longestWaitMs = Math.max(turn.longestWaitMs, performance.now() - sentMs);
        if (thinkMs > 0) await sleep(2 * thinkMs * Math.random());
      }
    });
    await task().finally(() => (turn.isOver = true));
    const seconds = (performance.now() - beganMs) / 1000;
    await Promise.all(loops);
    return { seconds, perSecond: turn.count / seconds, longestWaitMs: turn.longestWaitMs };
  }

  /** Throws unless the twelve conditions hold, and the tables have each acknowledged order and payment once. */
  async verify(auditor: Session): Promise<void> {
    for (const [at, condition] of CONDITIONS.entries())
      assert((await auditor.count(condition)) === 0, `condition ${at + 1} of TPC-C does not hold`);
    for (const [table, name] of [
      ['orders', 'newOrder'],
      ['history', 'payment'],
    ] as const) {
      const added =
        (await auditor.count(`SELECT count(*) AS n FROM ${table}`)) - DISTRICTS * CUSTOMERS;
      const done = this.#done.get(name) ?? 0;
      assert(
        added >= done && added <= done + this.failures.length,
        `${table} has ${added} new rows after ${done} acknowledged transactions`,
      );
    }
  }
}
