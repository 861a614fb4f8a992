/** A private copy of the state, which catches up with a cut and is hashed while the replica goes on (rule A17). */

import { thrownText } from '../base/errors.js';
import type { UpdateBody } from '../log/record.js';
import type { DatabaseCopy } from '../platform/ports/database.js';
import type { Engine } from './engine.js';

export interface Execution {
  readonly body: UpdateBody;
  readonly isForced: boolean;
}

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

export class StateCopy {
  readonly #engine: Engine<DatabaseCopy>;
  /** What the replica has executed since the copy was taken, in order. Null once the cut is known. */
  #later: Execution[] | null = [];
  #steps: Generator<undefined, string> | null = null;
  #isClosed = false;

  /** Throws CopyFailure. */
  constructor(original: Engine) {
    this.#engine = onCopy(() => original.copy());
  }

  get isLost(): boolean {
    return this.#isClosed || this.#engine.database.isLost;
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
    this.#engine.database.close();
  }

  *#hashingAfter(executions: readonly Execution[]): Generator<undefined, string> {
    for (const execution of executions) {
      this.#execute(execution);
      yield;
    }
    return yield* this.#engine.hashing();
  }

  #execute({ body, isForced }: Execution): void {
    const engine = this.#engine;
    engine.supervisor.attempt(body.operation, () =>
      isForced ? engine.applyForced(body) : engine.apply(body),
    );
  }
}
