/**
 * Tells from which time on a state knows the ids of all its updates (rule L6). A copy of a replica gives the original's
 * positions to other updates, so only an id shows whether the state has an update.
 */

import type { SessionId } from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { Interval } from './executed-table.js';
import type { UpdateId } from './record.js';

export interface KeptIds {
  /** The table began at this time, because an earlier release had the state until then. */
  readonly sinceMs: number;
  readonly horizonMs: number;
  /** Each expired session as JSON. */
  readonly records: readonly string[];
}

type Expired = readonly [session: SessionId, latestMs: number, executed: readonly Interval[]];

export class IdTable {
  readonly #sinceMs: number;
  #horizonMs: number;
  /** The forced updates whose results have expired (rule B6). Their ids stay until the horizon passes them. */
  readonly #expired = new Map<SessionId, Expired>();

  constructor({ ids, latest }: { readonly ids?: KeptIds | undefined; readonly latest: Stamp }) {
    this.#sinceMs = ids?.sinceMs ?? latest.physicalMs + 1;
    this.#horizonMs = ids?.horizonMs ?? 0;
    for (const text of ids?.records ?? []) {
      const expired = JSON.parse(text) as Expired;
      this.#expired.set(expired[0], expired);
    }
  }

  /** The state's tables have each executed update with a stamp from this time on. */
  get completeFromMs(): number {
    return Math.max(this.#sinceMs, this.#horizonMs);
  }

  isComplete({ physicalMs }: Stamp): boolean {
    return physicalMs >= this.completeFromMs;
  }

  /** Whether all replicas had reported a floor above this stamp (rule A32). */
  isBelowHorizon({ physicalMs }: Stamp): boolean {
    return physicalMs < this.#horizonMs;
  }

  hasExpired({ session, n }: UpdateId): boolean {
    const [, , executed = []] = this.#expired.get(session) ?? [];
    return executed.some(([first, last]) => first <= n && n <= last);
  }

  addExpired(session: SessionId, latest: Stamp, executed: readonly Interval[]): void {
    if (this.isBelowHorizon(latest)) return;
    const [, earlierMs = 0, earlier = []] = this.#expired.get(session) ?? [];
    const latestMs = Math.max(earlierMs, latest.physicalMs);
    this.#expired.set(session, [session, latestMs, [...earlier, ...executed]]);
  }

  /** No forgotten update is later than the greatest stamp, even if a wrong clock has raised the horizon. */
  forgetBefore(beforeMs: number, latest: Stamp): void {
    this.#horizonMs = Math.max(this.#horizonMs, Math.min(beforeMs, latest.physicalMs + 1));
    for (const [session, latestMs] of this.#expired.values())
      if (latestMs < this.#horizonMs) this.#expired.delete(session);
  }

  kept(): KeptIds {
    const records = Array.from(this.#expired.values(), (expired) => JSON.stringify(expired));
    return { sinceMs: this.#sinceMs, horizonMs: this.#horizonMs, records };
  }
}
