/**
 * Gives watched queries at most half of a replica's time, so that they cannot starve updates (rule A23). Each front end
 * has an account for each operation, and the accounts in debt get equal parts.
 */

import type { LinkId } from '../../../platform/runtime/links.js';

/** About how long the queries of one account may block the replica. The last query may end later. */
const SLICE_MS = 20;

/** A process that was suspended during a query must not rest as long again. */
const MOST_DEBT_MS = 4000;

export class WatchBudget {
  /** For each account, when its debt will be paid. */
  readonly #paidAtMs = new Map<string, number>();
  /** When the latest query ended that had to run in full. */
  #ranUntilMs = -Infinity;

  /**
   * Returns 0 if a query may run now, else the time until its account has a whole slice again. A query that shares a
   * run gets a slice after that run. Otherwise a slow run would serve only one user.
   */
  restMsOf(link: LinkId, operation: string, isShared: boolean, nowMs: number): number {
    if (isShared && nowMs - this.#ranUntilMs < SLICE_MS) return 0;
    const debtMs = (this.#paidAtMs.get(`${link} ${operation}`) ?? nowMs) - nowMs;
    return debtMs > SLICE_MS * this.#paidAtMs.size ? Math.ceil(debtMs) : 0;
  }

  charge(
    link: LinkId,
    operation: string,
    isShared: boolean,
    beganMs: number,
    endedMs: number,
  ): void {
    const accounts = this.#paidAtMs;
    for (const [account, atMs] of accounts) if (atMs <= beganMs) accounts.delete(account);
    const account = `${link} ${operation}`;
    const fromMs = accounts.get(account) ?? beganMs;
    const debtors = accounts.size + (accounts.has(account) ? 0 : 1);
    const paidAtMs = fromMs + 2 * debtors * (endedMs - beganMs);
    accounts.set(account, Math.min(paidAtMs, endedMs + MOST_DEBT_MS));
    if (!isShared) this.#ranUntilMs = endedMs;
  }
}
