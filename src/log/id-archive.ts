/**
 * Keeps the ids of causal updates after their sessions have left the executed table (rule D14). A disk can return months
 * later with updates that another path has already brought. The archive decides no execution, so replicas may differ in it.
 */

import type { SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { Stamp } from '../timestamp/stamp.js';
import { type ExecutedEntries, type Interval, Intervals } from './executed-table.js';
import type { UpdateBody } from './record.js';

export interface KeptArchive {
  /** This archive or the executed table has each executed update with a stamp from this time on. */
  readonly sinceMs: number;
  /** Each session as JSON, in the order of archiving. */
  readonly records: readonly string[];
}

type Archived = readonly [session: SessionId, latestMs: number, executed: readonly Interval[]];

const parsed = (text: string): Archived => JSON.parse(text) as Archived;

export class IdArchive {
  /** A session stays JSON, which saves memory and the time of each snapshot. */
  readonly #sessions = new Map<SessionId, string>();
  #sinceMs: number;
  #bytes = 0;

  constructor({ sinceMs, records }: KeptArchive) {
    this.#sinceMs = sinceMs;
    for (const text of records) this.#store(parsed(text)[0], text);
  }

  /** Whether an update with this stamp has had no effect, if neither this archive nor the executed table has its id. */
  isComplete({ physicalMs }: Stamp): boolean {
    return physicalMs >= this.#sinceMs;
  }

  has({ session, n }: UpdateBody): boolean {
    const [, , executed = []] = this.#find(session) ?? [];
    return executed.some(([first, last]) => first <= n && n <= last);
  }

  /** Whether another body has executed under this number (rule A6). */
  hasOtherBody(update: UpdateBody): boolean {
    const [, latestMs = Infinity] = this.#find(update.session) ?? [];
    return update.stamp.physicalMs > latestMs && this.has(update);
  }

  /** Adds forgotten sessions. Beyond the limit, drops the oldest sessions. */
  add(forgotten: ExecutedEntries): void {
    for (const [session, executed, { physicalMs }] of forgotten) {
      const [, earlierMs = 0, earlier = []] = this.#remove(session) ?? [];
      const all = Intervals.union(earlier, executed);
      this.#store(session, JSON.stringify([session, Math.max(earlierMs, physicalMs), all]));
    }
    for (const session of this.#sessions.keys()) {
      if (this.#bytes <= LIMITS.idArchiveBytes) return;
      const [, latestMs = 0] = this.#remove(session) ?? [];
      this.#sinceMs = Math.max(this.#sinceMs, latestMs + 1);
    }
  }

  kept(): KeptArchive {
    return { sinceMs: this.#sinceMs, records: [...this.#sessions.values()] };
  }

  #find(session: SessionId): Archived | undefined {
    const text = this.#sessions.get(session);
    return text === undefined ? undefined : parsed(text);
  }

  #store(session: SessionId, text: string): void {
    this.#sessions.set(session, text);
    this.#bytes += text.length;
  }

  #remove(session: SessionId): Archived | undefined {
    const archived = this.#find(session);
    this.#bytes -= this.#sessions.get(session)?.length ?? 0;
    this.#sessions.delete(session);
    return archived;
  }
}
