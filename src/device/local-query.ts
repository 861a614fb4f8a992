/** A live query that runs on the device. It runs again only if a table that it has read has changed (rule A43). */

import { HearsayError } from '../base/errors.js';
import { reusing } from '../base/json/find-difference.js';
import type { QueryState } from '../offline/api.js';
import { frozen } from '../offline/log/state.js';
import type { Copy } from './copy.js';
import type { HeldScope } from './held-scope.js';
import type { LocalCall, LocalService } from './local-service.js';
import { canStandIn, type Gap, mayRead } from './row-gaps.js';
import { ScopeGuard } from './scope-guard.js';

interface Run {
  readonly copy: Copy;
  readonly version: number;
  readonly tables: ReadonlySet<string>;
  readonly statements: ScopeGuard['statements'];
  readonly value: unknown;
  readonly error: HearsayError | null;
}

export const withoutAnswer = (error: HearsayError | null, progress: number | null): QueryState => ({
  value: undefined,
  guarantee: null,
  isOptimistic: false,
  answeredAtMs: null,
  error,
  progress,
});

export class LocalQuery {
  readonly #service: LocalService;
  readonly #call: LocalCall;
  readonly #user: string;
  #last: Run | null = null;
  #accepted: unknown;
  /** The cluster's answer that was judged last. A page reads its queries far more often than they change. */
  #judged: { value?: unknown; gaps?: readonly Gap[] } = {};
  #gapsRead: { run: Run; gaps: readonly Gap[]; read: readonly Gap[] } | null = null;

  constructor(service: LocalService, call: LocalCall, user: string) {
    this.#service = service;
    this.#call = call;
    this.#user = user;
  }

  read(held: HeldScope | undefined): QueryState {
    const view = held?.view() ?? null;
    const failure = held?.isForeign === false ? held.error : null;
    if (view === null) {
      this.#last = null;
      return withoutAnswer(failure, held?.progress ?? 0);
    }
    const { copy, answer, isLive } = view;
    const { value, error, tables } = this.#currentRun(copy);
    if (this.gapsRead(held).length > 0) return withoutAnswer(failure, null);
    return {
      value,
      guarantee: error !== null ? null : isLive && answer !== null ? answer.guarantee : 'cached',
      isOptimistic: copy.isPredicted(tables),
      answeredAtMs: answer?.answeredAtMs ?? null,
      error: error ?? failure,
      progress: null,
    };
  }

  /** Returns what the query reads and the rows cannot fill. If there is any, only the cluster can answer (rule A44). */
  gapsRead(held: HeldScope | undefined): readonly Gap[] {
    const view = held !== undefined && held.gaps.length > 0 ? held.view() : null;
    if (held === undefined || view === null) return [];
    const [run, { gaps }] = [this.#currentRun(view.copy), held];
    if (this.#gapsRead?.run === run && this.#gapsRead.gaps === gaps) return this.#gapsRead.read;
    const read = gaps.filter((gap) =>
      [...run.statements].some(([sql, tables]) => tables.includes(gap.table) && mayRead(sql, gap)),
    );
    this.#gapsRead = { run, gaps, read };
    return read;
  }

  /** Whether the cluster's answer is what this page's query would return. */
  accepts({ value, guarantee }: QueryState, held: HeldScope | undefined): boolean {
    const gaps = this.gapsRead(held);
    if (gaps.every(({ cause }) => cause === 'unlisted')) return true;
    // A cached answer may stem from another version than the rows, which have shown the gaps.
    if (guarantee === 'cached' || held?.isLive !== true) return value === this.#accepted;
    if (value === this.#judged.value && gaps === this.#judged.gaps) return value === this.#accepted;
    // `gapsRead` has made this run.
    const { copy, statements, value: own } = this.#last as Run;
    const selections = Array.from(statements.keys(), (sql) => copy.db.columnsOf(sql));
    this.#judged = { value, gaps };
    this.#accepted = canStandIn(value, { value: own, selections }, gaps) ? value : undefined;
    return this.#accepted !== undefined;
  }

  #currentRun(copy: Copy): Run {
    const last = this.#last;
    const isCurrent = last?.copy === copy && !copy.hasChangedSince(last.version, last.tables);
    return (this.#last = isCurrent ? last : this.#run(copy));
  }

  #run(copy: Copy): Run {
    const guard = new ScopeGuard(copy.db, this.#call);
    const run = { copy, version: copy.version, tables: guard.tables, statements: guard.statements };
    try {
      const value = this.#service.answer(guard, copy.db.rounded, this.#call, this.#user);
      return { ...run, value: frozen(reusing(this.#last?.value, value)), error: null };
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return { ...run, value: undefined, error };
    }
  }
}
