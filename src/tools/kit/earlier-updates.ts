/** What a workload may know of its earlier updates, and what the kit reports of their outcomes. */

import type { Claims } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import type { Random } from '../../base/random.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { describeOrphans } from '../../engine/merged/index.js';
import { harmsOfConversions } from '../../engine/releases/index.js';
import type { Service } from '../../engine/service/define.js';

/** An update to test. The test chooses its session, stamp and dependencies. */
export interface RandomUpdate {
  readonly operation: string;
  /** The complete arguments, including those that a lookup would add. Generated defaults may be omitted. */
  readonly args: Readonly<Record<string, unknown>>;
  /** @default no user */
  readonly user?: string;
  /** The claims of the user's token. @default none */
  readonly claims?: Claims;
}

/** An update that has succeeded. */
export interface DoneUpdate<Args = RandomUpdate['args'], Result = unknown> {
  readonly args: Args;
  readonly user: string;
  /** The `id` that `apply` got. */
  readonly id: string;
  /** Null for a causal update. */
  readonly result: Result;
}

/** Returns the calls of an operation that have succeeded so far, oldest first. */
export type DoneUpdates = (operation: string) => readonly DoneUpdate[];

/** A fixed update, or a function that makes it from the earlier ones. */
export type FirstUpdate<Update = RandomUpdate, Done = DoneUpdates> =
  Update | ((done: Done) => Update);

export const firstUpdateOf = (given: FirstUpdate, done: DoneUpdates): RandomUpdate =>
  typeof given === 'function' ? given(done) : given;

export interface UpdateSource {
  readonly makeUpdate: (random: Random, done: DoneUpdates) => RandomUpdate;
  readonly begin?: readonly FirstUpdate[] | undefined;
}

export const failedBeginning = (operation: string, reason: string): HearsayError =>
  new HearsayError('INVALID', `the update ${operation} in \`begin\` has not succeeded: ${reason}`);

/** Collects the warnings about a workload. */
export class WorkloadNotes {
  readonly #service: Service;
  readonly #allowsOrphans: boolean;
  readonly #hasSucceeded = new Map<string, boolean>();
  #harm: string | undefined;
  readonly #orphans = new Map<object, string>();

  constructor(service: Service, allowOrphans = false) {
    this.#service = service;
    this.#allowsOrphans = allowOrphans;
  }

  onOutcome(operation: string, isDone: boolean): void {
    if (this.#hasSucceeded.get(operation) !== true) this.#hasSucceeded.set(operation, isDone);
  }

  onFinalState(db: StateDatabase): void {
    this.#harm ??= [...harmsOfConversions(db, this.#service.version)][0];
    if (this.#allowsOrphans) return;
    for (const reference of this.#service.recording.references) {
      const found = this.#orphans.has(reference) ? null : describeOrphans(db, reference);
      if (found !== null) this.#orphans.set(reference, found);
    }
  }

  get warnings(): string[] {
    const untested = [...this.#hasSucceeded].flatMap(([operation, isDone]) =>
      isDone ? [] : operation,
    );
    const refusal = `${this.#harm}, so a start would be refused: handle such a value in USING`;
    return [
      ...(this.#harm === undefined ? [] : [refusal]),
      ...untested.map(
        (operation) =>
          `${operation} has never succeeded, so its \`apply\` is untested: create the rows that it needs in \`begin\`, or take their keys from the second argument of makeUpdate`,
      ),
      ...[...this.#orphans.values()].map(
        (found) =>
          `after concurrent updates, ${found}: make the removal and the child's writes forced, or let your queries skip such rows and pass allowOrphans: true`,
      ),
    ];
  }
}
