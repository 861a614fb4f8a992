/**
 * Runs one service on one database. Replicas, replays, copies of the state and the testing kit all run service code
 * through this class. It knows nothing of peers, logs or timestamps. See DESIGN.md.
 */

import { assert } from '../base/assert.js';
import type { UpdateBody } from '../log/record.js';
import type { ForcedResult } from '../log/results-table.js';
import type { DatabaseCopy, Growth, StateDatabase } from '../platform/ports/database.js';
import type { ProblemLog } from '../platform/runtime/problem-log.js';
import type { Outcome, QueryCall } from '../wire/messages.js';
import type { Service } from './service/define.js';
import type { FailedUpdates } from './execution/failed-updates.js';
import { QueryReader } from './execution/query-reader.js';
import type { SharedRuns } from './execution/shared-runs.js';
import { type UnjudgedUpdate, UpdateBodies } from './execution/update-bodies.js';
import { UpdateRunner } from './execution/update-runner.js';
import { type Supervision, Supervisor } from './limits/supervisor.js';
import type { ScopeHost, ScopeServer } from './scopes/scope-server.js';
import type { DroppedAfter } from './execution/dropped-writes.js';
import { type Tried, tryForced } from './execution/try-forced.js';
import type { DecisionTerms } from './recorded/recording.js';
import type { Stamp } from '../timestamp/stamp.js';

export interface EngineInit<Db extends StateDatabase> {
  readonly service: Service;
  readonly database: Db;
  /** Logs each error of the service's code. @default nothing is logged */
  readonly problems?: Pick<ProblemLog, 'tellFault'>;
  /** @default service code is never stopped */
  readonly supervision?: Supervision | undefined;
  /** Gets the values of a done update whose names this build has dropped. @default they are listed with the failed updates */
  readonly onDropped?: (body: UpdateBody, writes: string) => void;
  /** @default every update arrives after the drops */
  readonly droppedAfter?: DroppedAfter | undefined;
  /** @default the indexes of scopes stay in memory, and nothing is logged */
  readonly scopeHost?: ScopeHost | undefined;
}

const SILENT = { tellFault: (): void => {} };

export class Engine<Db extends StateDatabase = StateDatabase> {
  readonly service: Service;
  readonly database: Db;
  /** Limits apply only to calls inside `supervisor.run`, so that many calls can share its cost. */
  readonly supervisor: Supervisor;
  readonly bodies: UpdateBodies;
  readonly #problems: Pick<ProblemLog, 'tellFault'>;
  readonly #writer: UpdateRunner;
  readonly #reader: QueryReader;

  /** A copy shares the supervisor of its original, because both databases share one module of SQLite. */
  constructor(
    {
      service,
      database,
      problems = SILENT,
      supervision,
      scopeHost,
      onDropped,
      droppedAfter,
    }: EngineInit<Db>,
    shared?: Supervisor,
  ) {
    const onInterrupted = (): void => this.#reader.onInterrupted();
    this.service = service;
    this.database = database;
    this.#problems = problems;
    this.supervisor =
      shared ?? new Supervisor(service, database.recovery, onInterrupted, supervision);
    this.bodies = new UpdateBodies(service);
    this.#writer = new UpdateRunner(
      service,
      this.bodies,
      database,
      problems,
      this.supervisor,
      onDropped,
      droppedAfter,
    );
    this.#reader = new QueryReader(
      service,
      database,
      problems,
      this.supervisor,
      this.bodies,
      scopeHost,
    );
  }

  /** The causal updates whose `apply` failed on this database. */
  get failed(): Pick<FailedUpdates, 'count' | 'errorOf' | 'ofCall' | 'isListed' | 'page'> {
    return this.#writer.failed;
  }

  /** The runs that further watches may share. A caller that records reads must clear these runs before each write. */
  get sharedRuns(): Pick<SharedRuns, 'has' | 'clear'> {
    return this.#reader.shared;
  }

  /** Undefined if the service has no scopes. */
  get scopes(): Pick<ScopeServer, 'fills' | 'onTurnEnded' | 'close'> | undefined {
    return this.#reader.scopes;
  }

  /** See `QueryReader.holdsIfStopped`. */
  get holdsIfStopped(): boolean {
    return this.#reader.holdsIfStopped;
  }

  /** How often `apply` or `forget` has failed in this engine. */
  get failures(): number {
    return this.#writer.failures;
  }

  /** How many logged calls have run here although this build records their operations (rule N5). */
  get unrecordedCalls(): number {
    return this.#writer.unrecordedCalls;
  }

  /** Validates an update and makes its body (rule A24). Throws HearsayError INVALID. */
  judge(call: UnjudgedUpdate, hasPeers = true): UpdateBody {
    return this.bodies.bodyOf(call, hasPeers);
  }

  /** Executes a causal update, or keeps it as failed (rule A19). Throws FatalError if the machine fails. */
  apply(body: UpdateBody): void {
    this.#reader.fileMoves?.beforeUpdate();
    this.#writer.applyCausal(body);
    this.#reader.fileMoves?.afterUpdate(body);
  }

  /** Executes a forced update. An error of the service becomes its result. Throws FatalError if the machine fails. */
  applyForced(body: UpdateBody): ForcedResult {
    this.#reader.fileMoves?.beforeUpdate();
    const result = this.#writer.applyForced(body);
    this.#reader.fileMoves?.afterUpdate(body);
    return result;
  }

  /** Returns the outcomes of the first forced updates, and leaves the state as it is (rule N6). Supervises itself. */
  tryForced(
    bodies: readonly UpdateBody[],
    latest: Stamp,
    isTimeUp: () => boolean,
    widerTables: readonly string[] = [],
    terms: DecisionTerms = {},
  ): Tried[] {
    const { service, database, supervisor } = this;
    const { rounded } = this.#reader;
    return tryForced(
      {
        service,
        database,
        supervisor,
        rounded,
        bodies: this.bodies,
        problems: this.#problems,
        widerTables,
        terms,
      },
      bodies,
      latest,
      isTimeUp,
    );
  }

  /** Runs a query, or the check of an update. Throws HearsayError if the arguments are wrong or the service throws. */
  read(query: QueryCall): Outcome {
    return this.#reader.read(query);
  }

  /** Returns an engine on a private copy of the database. It logs nothing, because it only repeats updates. */
  copy(): Engine<DatabaseCopy> {
    return new Engine({ service: this.service, database: this.database.copy() }, this.supervisor);
  }

  /** Fails an update that overran, without running it (rule A26). Returns its result if it is forced. */
  fail(body: UpdateBody, isForced: boolean): ForcedResult | null {
    return this.#writer.fail(body, isForced);
  }

  /** Keeps a causal update as failed with an error from another database, without running it. */
  keepFailure(body: UpdateBody, error: string): void {
    this.#writer.failed.keep(body, error);
  }

  /** Deletes the tombstones with a stamp less than `horizon`. No query sees a difference. */
  forget(horizon: string): void {
    this.#writer.forget(horizon);
  }

  /** Returns what an update would add to the state, and leaves the state as it is. Throws HearsayError. */
  growthBy(body: UpdateBody): Growth {
    return this.supervisor.attempt(body.operation, () => this.#writer.growthBy(body));
  }

  /** Runs `work`, which may read and apply causal updates, and then undoes all writes. Throws what an update throws. */
  dryRun(work: (apply: (update: UnjudgedUpdate) => void) => void): void {
    assert(this.database.inTrial !== undefined, 'the database cannot undo a trial');
    this.database.inTrial(() =>
      work((update) =>
        this.#writer.applyInTrial(this.supervisor.limit(() => this.judge(update, false))),
      ),
    );
  }

  /** Hashes the visible state in steps, each within the limits. The state must not change between two steps. */
  *hashing(): Generator<undefined, string> {
    const { supervisor, database } = this;
    const steps = this.service.hashing(database);
    const { interruptions } = supervisor;
    try {
      for (;;) {
        const step = supervisor.attempt('visibleState', () => supervisor.limit(() => steps.next()));
        if (step.done === true) return step.value;
        yield;
      }
    } finally {
      // After an interruption, freeing the open statement would call the damaged module.
      if (supervisor.interruptions === interruptions) steps.return('');
    }
  }
}
