/** A live query that runs on the device. It runs again only if a table that it has read has changed (rule A43). */

import { HearsayError } from '../base/errors.js';
import { reusing } from '../base/find-difference.js';
import type { QueryState } from '../offline/api.js';
import { frozen } from '../offline/state.js';
import type { Copy } from './copy.js';
import type { HeldScope } from './held-scope.js';
import type { LocalCall, LocalService } from './local-service.js';
import { ScopeGuard } from './scope-guard.js';

interface Run {
  readonly copy: Copy;
  readonly version: number;
  readonly tables: ReadonlySet<string>;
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
    if (this.readsUnfilled(held)) return withoutAnswer(failure, null);
    return {
      value,
      guarantee: error !== null ? null : isLive && answer !== null ? answer.guarantee : 'cached',
      isOptimistic: copy.isPredicted(tables),
      answeredAtMs: answer?.answeredAtMs ?? null,
      error: error ?? failure,
      progress: null,
    };
  }

  /** Whether the query reads a table that the rows cannot fill, so that only the cluster can answer (rule A44). */
  readsUnfilled(held: HeldScope | undefined): boolean {
    const view = held !== undefined && held.unfilled.length > 0 ? held.view() : null;
    const tables = view && this.#currentRun(view.copy).tables;
    return held?.unfilled.some((table) => tables?.has(table)) === true;
  }

  #currentRun(copy: Copy): Run {
    const last = this.#last;
    const isCurrent = last?.copy === copy && !copy.hasChangedSince(last.version, last.tables);
    return (this.#last = isCurrent ? last : this.#run(copy));
  }

  #run(copy: Copy): Run {
    const guard = new ScopeGuard(copy.db, this.#call);
    const run = { copy, version: copy.version, tables: guard.tables };
    try {
      const value = this.#service.answer(guard, copy.db.rounded, this.#call, this.#user);
      return { ...run, value: frozen(reusing(this.#last?.value, value)), error: null };
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return { ...run, value: undefined, error };
    }
  }
}
