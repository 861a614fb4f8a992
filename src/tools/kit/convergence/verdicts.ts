/** Judges the updates of one history, each once and only on demand, as a replica that has executed the update's dependencies. */

import type { DoneUpdate } from '../earlier-updates.js';
import type { HistoryUpdate, Order } from './history.js';
import type { Verdict } from './replica.js';
import type { Trial } from './two-orders.js';

export class Verdicts {
  /** The updates that have their clock, in the order of the history. */
  readonly history: HistoryUpdate[] = [];
  readonly #trial: Pick<Trial, 'judge'>;
  readonly #verdicts: Verdict[] = [];
  #clockAheadMs: number | undefined;

  constructor(trial: Pick<Trial, 'judge'>) {
    this.#trial = trial;
  }

  /** Takes the updates that were made since the last call. */
  extend(made: readonly HistoryUpdate[]): void {
    // oxlint-disable-next-line no-restricted-globals -- `makeUpdate` may have read the real clock
    const clockAheadMs = (this.#clockAheadMs ??= Date.now());
    for (const update of made.slice(this.history.length))
      this.history.push({ ...update, clockAheadMs });
  }

  /** Throws ConvergenceError if a replica meets a mistake. */
  judgeAll(): readonly Verdict[] {
    const verdicts = this.#verdicts;
    while (verdicts.length < this.history.length) {
      const [candidate, { after }] = [
        verdicts.length,
        this.history[verdicts.length] as HistoryUpdate,
      ];
      const order = this.permitted.filter((number) => after.has(number));
      verdicts.push(this.#trial.judge(this.history, [...order, candidate]));
    }
    return verdicts;
  }

  /** The judged updates that a cluster would log. */
  get permitted(): Order {
    return this.#verdicts.flatMap(({ kind }, number) => (kind === 'denied' ? [] : number));
  }

  /** Returns the calls among `seen` that have succeeded. */
  doneAmong(seen: ReadonlySet<number>, operation: string): DoneUpdate[] {
    return this.judgeAll().flatMap((verdict, number) => {
      const update = this.history[number] as HistoryUpdate;
      if (verdict.kind !== 'value' || update.operation !== operation || !seen.has(number))
        return [];
      return { args: update.args, user: update.user, id: update.id, result: verdict.value };
    });
  }
}
