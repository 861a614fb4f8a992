/**
 * The queries that a client watches. Its front end tells when the state has moved on, as long as somebody wants to
 * know; those of earlier versions do not, and are asked now and then.
 */

import type { Scheduler } from '../ports/scheduler.js';
import type { QueryResult } from './api.js';
import { ChangingAnswers } from '../runtime/changing-answers.js';
import type { FrontendConnection } from './frontend-connection.js';

export class WatchedQueries {
  readonly #scheduler: Scheduler;
  readonly #connection: () => Pick<FrontendConnection, 'frontend' | 'send'>;
  readonly #listeners = new Set<() => void>();
  readonly #open = new Set<ChangingAnswers<QueryResult>>();

  constructor(
    scheduler: Scheduler,
    connection: () => Pick<FrontendConnection, 'frontend' | 'send'>,
  ) {
    this.#scheduler = scheduler;
    this.#connection = connection;
  }

  /** An aborted `ask` rejects, so it is asked once the signal says so. */
  watch(ask: () => Promise<QueryResult>, signal?: AbortSignal): ChangingAnswers<QueryResult> {
    const answers: ChangingAnswers<QueryResult> = new ChangingAnswers({
      scheduler: this.#scheduler,
      ask,
      follow: (onMove) => {
        if (this.#listeners.add(onMove).size === 1) this.#follow(true);
        signal?.addEventListener('abort', onMove);
        return () => {
          signal?.removeEventListener('abort', onMove);
          this.#open.delete(answers);
          if (this.#listeners.delete(onMove) && this.#listeners.size === 0) this.#follow(false);
        };
      },
    });
    this.#open.add(answers);
    return answers;
  }

  moved(): void {
    for (const onMove of this.#listeners) onMove();
  }

  /** Nobody has told what happened before this front end was there. */
  connected(): void {
    if (this.#listeners.size === 0) return;
    this.#follow(true);
    this.moved();
  }

  /** Ends all loops over answers. */
  close(): void {
    for (const answers of this.#open) void answers.return();
  }

  #follow(on: boolean): void {
    const connection = this.#connection();
    if (connection.frontend?.moves === true) connection.send({ kind: 'follow', on });
  }
}
