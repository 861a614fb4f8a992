/** Checks that every replica executes a session's bursts in call order, once, and with ascending stamps (rule A27). */

import type { Database } from '../../../src/platform/ports/database.js';
import type { History, HistoryOperation } from '../../check/history.js';
import type { MarkedService } from '../clients/marks.js';
import { BURST_PREFIX } from '../workloads/bursts.js';
import { observeExecutions } from './executions.js';

const isOfBurst = ({ key }: Readonly<Record<string, unknown>>): boolean =>
  String(key).startsWith(BURST_PREFIX);

/** No two updates write the same value, so a value names its update. */
const valueOf = ({ value }: Readonly<Record<string, unknown>>): string => String(value);

export class BurstAudit {
  /** The values that each state has executed, in the order of their first execution. */
  readonly #executed = new Map<Database, Set<string>>();
  readonly #stamps = new Map<string, string>();
  readonly #problems = new Set<string>();

  /** Returns a service that reports to this audit. */
  observe(service: MarkedService): MarkedService {
    return observeExecutions(service, ({ db, args, stamp }) => {
      if (isOfBurst(args)) this.#note(db, valueOf(args), stamp);
    });
  }

  #note(db: Database, value: string, stamp: string): void {
    this.#executed.set(db, (this.#executed.get(db) ?? new Set<string>()).add(value));
    if ((this.#stamps.get(value) ?? stamp) !== stamp)
      this.#problems.add(`bursts: the update ${value} was executed with two stamps`);
    this.#stamps.set(value, stamp);
  }

  problems({ operations }: History): string[] {
    const acknowledged = new Map<string, HistoryOperation>();
    for (const update of operations) {
      const { kind, args, outcome, mayBeLost } = update;
      if (kind !== 'update' || !isOfBurst(args)) continue;
      if (outcome.kind === 'updated' && mayBeLost === undefined)
        acknowledged.set(valueOf(args), update);
      if (acknowledged.has(valueOf(args)) && !this.#stamps.has(valueOf(args)))
        this.#problems.add(`bursts: the update ${valueOf(args)} was done, but never executed`);
      if (outcome.kind === 'failed' && this.#stamps.has(valueOf(args)))
        this.#problems.add(
          `bursts: the update ${valueOf(args)} failed definitely, but was executed`,
        );
    }
    for (const values of this.#executed.values()) {
      this.#checkOrder([...values].flatMap((value) => acknowledged.get(value) ?? []));
    }
    return [...this.#problems];
  }

  #checkOrder(executed: readonly HistoryOperation[]): void {
    const lastOfSession = new Map<string, HistoryOperation>();
    for (const update of executed) {
      const last = lastOfSession.get(update.session);
      lastOfSession.set(update.session, update);
      if (last === undefined) continue;
      const [before, after] = [valueOf(last.args), valueOf(update.args)];
      if (last.called > update.called)
        this.#problems.add(`bursts: a replica executed ${before} before the earlier call ${after}`);
      else if ((this.#stamps.get(before) ?? '') >= (this.#stamps.get(after) ?? ''))
        this.#problems.add(`bursts: ${before} has a later stamp than the later call ${after}`);
    }
  }
}
