/** A private copy of the state, which catches up with a cut and is hashed while the replica goes on (rule A17). */

import { thrownText } from '../../../base/errors.js';
import type { UpdateBody } from '../../../log/record.js';
import type { DatabaseCopy, StateDatabase } from '../../../platform/ports/database.js';
import type { Service } from '../../../engine/contract/define.js';
import type { Supervisor } from '../../../engine/limits/supervisor.js';
import { UpdateRunner } from '../../../engine/execution/update-runner.js';

export interface Execution {
  readonly body: UpdateBody;
  readonly isForced: boolean;
}

/** The replica has logged each failure when it executed the update itself. */
const SILENT = { tellFault: (): void => {} };

/** Ends one comparison. The replica goes on, because its own state is untouched. */
export class CopyFailure extends Error {
  constructor(cause: unknown) {
    const remedy = "check memory, disk space and the service's visibleState";
    super(`cannot compare a copy of the state: ${thrownText(cause)}; ${remedy}`, { cause });
  }
}

function onCopy<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    throw new CopyFailure(cause);
  }
}

type Limits = Pick<Supervisor, 'attempt' | 'limit'>;

export class StateCopy {
  readonly #service: Service;
  readonly #database: DatabaseCopy;
  readonly #limits: Limits;
  readonly #runner: UpdateRunner;
  /** What the replica has executed since the copy was taken, in order. Null once the cut is known. */
  #later: Execution[] | null = [];
  #steps: Generator<undefined, string> | null = null;
  #isClosed = false;

  /** Throws CopyFailure. */
  constructor(service: Service, original: StateDatabase, limits: Limits) {
    this.#limits = limits;
    this.#service = service;
    this.#database = onCopy(() => original.copy());
    this.#runner = new UpdateRunner(service, this.#database, SILENT, (work) => limits.limit(work));
  }

  get isLost(): boolean {
    return this.#isClosed || this.#database.isLost;
  }

  noteExecuted(body: UpdateBody, isForced: boolean): void {
    this.#later?.push({ body, isForced });
  }

  /** Chooses the later updates that the copy executes before it is hashed. */
  select(isInCut: (execution: Execution) => boolean): void {
    this.#steps = this.#hashingAfter(this.#later?.filter(isInCut) ?? []);
    this.#later = null;
  }

  /** Continues after `select`. Returns the hash, or null if time ran out first. Throws CopyFailure. */
  readForHash(isTimeUp: () => boolean): string | null {
    return onCopy(() => {
      while (this.#steps !== null) {
        const { done, value } = this.#steps.next();
        if (done === true) return value;
        if (isTimeUp()) break;
      }
      return null;
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#later = null;
    this.#steps?.return('');
    this.#steps = null;
    this.#database.close();
  }

  *#hashingAfter(executions: readonly Execution[]): Generator<undefined, string> {
    for (const execution of executions) {
      this.#execute(execution);
      yield;
    }
    const limits = this.#limits;
    const hashing = this.#service.hashing(this.#database);
    try {
      for (;;) {
        const step = limits.attempt('visibleState', () => limits.limit(() => hashing.next()));
        if (step.done === true) return step.value;
        yield;
      }
    } finally {
      if (!this.#database.isLost) hashing.return('');
    }
  }

  #execute({ body, isForced }: Execution): void {
    this.#limits.attempt(body.operation, () =>
      isForced ? this.#runner.applyForced(body) : this.#runner.applyCausal(body),
    );
  }
}
