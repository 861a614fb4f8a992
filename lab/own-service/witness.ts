/**
 * Stands between the replicas of a simulated cluster and the service that is tried, and writes down what
 * each replica executes. The list lies in the replica's state, so that snapshots and restarts keep it. Two
 * replicas that have executed the same updates must be in the same state, whenever that is.
 */

import { HearsayError } from '../../src/base/errors.js';
import type { Database, StateDatabase } from '../../src/platform/ports/database.js';
import type { Arguments, Ordering, UpdateContext } from '../../src/engine/contract/contract.js';
import type { HistoryUpdate } from '../../src/tools/kit/convergence/history.js';
import { brokenPromise, type Promises } from '../../src/tools/kit/convergence/promises.js';
import { rowsChanged } from '../../src/tools/kit/convergence/replica.js';
import { withRemedy } from '../../src/tools/kit/convergence/report.js';
import { rowsOf } from '../../src/tools/kit/convergence/two-orders.js';
import type { Service } from '../../src/engine/service/define.js';
import { ReturnedRefusal } from '../../src/engine/contract/returned-values.js';
import { contextOf } from '../../src/engine/calls/call-runner.js';
import type { Recording } from '../../src/engine/service/recording.js';
import type { TriedUpdate } from '../../src/engine/recorded/trial-state.js';
import { decisionIn } from '../../src/log/home-decision.js';
import type { UpdateBody } from '../../src/log/record.js';

/** What one replica had executed at one moment, in its order, and what was to be seen there then. */
export interface Sight {
  readonly replica: string;
  readonly executed: readonly Executed[];
  readonly rows: readonly string[];
}

export interface Executed {
  readonly id: string;
  readonly atMs: number;
}

/** What is wrong with the service. */
export type Finding =
  /** They executed the same, and are not the same. */
  | { readonly kind: 'states'; readonly one: Sight; readonly other: Sight }
  /** The last update of one of them gave another result there. */
  | { readonly kind: 'results'; readonly one: Sight; readonly other: Sight }
  /** The last update threw, or broke a promise, or refused after it had written. */
  | { readonly kind: 'update'; readonly at: Sight; readonly promise?: string }
  /** A query threw, or an `apply` threw while it was recorded. */
  | { readonly kind: 'query' | 'recording'; readonly replica: string; readonly words: string };

const TABLE = `CREATE TABLE hearsay_executions (
  place INTEGER PRIMARY KEY, id TEXT NOT NULL, atMs INTEGER NOT NULL)`;

export interface WitnessInit {
  readonly service: Service;
  readonly promises: Promises;
  readonly nowMs: () => number;
}

export class Witness {
  /** The service as replicas and front ends are to know it. */
  readonly service: Service;
  /** Every update that any replica executed, by its id. */
  readonly updates = new Map<string, HistoryUpdate>();
  /** Rejects with what keeps the workload from being played, and resolves with the first thing found. */
  readonly found: Promise<Finding>;
  readonly #init: WitnessInit;
  readonly #replicas = new WeakMap<Database, string>();
  /** The first sight of each set of updates. */
  readonly #sights = new Map<string, Sight>();
  readonly #results = new Map<string, { readonly result: string; readonly sight: Sight }>();
  #resolve: (finding: Finding) => void = () => {};
  #reject: (error: unknown) => void = () => {};

  constructor(init: WitnessInit) {
    this.#init = init;
    this.found = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // Whoever plays may have ended before it is looked at.
    this.found.catch(() => {});
    const { service } = init;
    this.service = {
      ...service,
      recording: this.#witnessed(service.recording),
      createTables(db) {
        service.createTables(db);
        db.exec(TABLE);
      },
      // What it would find is among the arguments that were drawn.
      lookUp: async (operation, args, user, outside) =>
        service.operations.some(({ name, onlyGenerates }) => name === operation && onlyGenerates)
          ? service.lookUp(operation, args, user, outside)
          : service.parse('update', operation, args, user),
      query: (...call) => this.#query(...call),
      apply: (db, operation, args, context) =>
        this.#execute(db, { operation, args, context, ordering: 'causal' }, () => {
          service.apply(db, operation, args, context);
          return null;
        }),
      applyForced: (db, operation, args, context) =>
        this.#execute(db, { operation, args, context, ordering: 'forced' }, () => {
          const changes = rowsChanged(db);
          const decision = service.applyForced(db, operation, args, context);
          if (decision.kind === 'refused' && rowsChanged(db) !== changes) {
            this.#resolve({ kind: 'update', at: this.#sight(db) });
          }
          return decision;
        }),
    };
  }

  /** The database is the state of this replica. */
  introduce(db: StateDatabase, replica: string): void {
    this.#replicas.set(db, replica);
  }

  #witnessed(recording: Recording): Recording {
    const execute = (db: Database, body: UpdateBody, ordering: Ordering, run: () => void): void =>
      this.#execute(
        db,
        { operation: body.operation, args: body.args, context: contextOf(body), ordering },
        run,
      );
    return {
      ...recording,
      record: (operation, args, context) =>
        this.#record('a front end', operation, args, () =>
          recording.record(operation, args, context),
        ),
      decide: (...call) => {
        const [db, operation, args, , , , tried] = call;
        const decide = () => recording.decide(...call);
        return this.#record(this.#nameOf(db), operation, args, decide, tried as TriedUpdate);
      },
      replay(db, body, writes) {
        const replay = (): void => recording.replay(db, body, writes);
        const decision = decisionIn({ writes });
        if (decision?.result.kind === 'refused') replay();
        else execute(db, body, decision === null ? 'causal' : 'forced', replay);
      },
      replayDecision(db, body, decision, logged, oldestFailed) {
        const replay = (): void =>
          recording.replayDecision(db, body, decision, logged, oldestFailed);
        // A refusal has no writes, so no story needs it.
        if (decision[0].kind === 'refused') replay();
        else execute(db, body, 'forced', replay);
      },
    };
  }

  #record<Result>(
    replica: string,
    operation: string,
    args: Arguments,
    run: () => Result,
    tried?: TriedUpdate,
  ): Result {
    try {
      return run();
    } catch (error) {
      // The primary discards a run that lacks its quorum read, and repeats it (rule N10).
      if (!(error instanceof ReturnedRefusal) && tried?.lacksQuorumRead !== true) {
        const words = `apply of ${operation} ${JSON.stringify(args)} throws: ${withRemedy(error)}`;
        this.#resolve({ kind: 'recording', replica, words });
      }
      throw error;
    }
  }

  #query(...call: Parameters<Service['query']>): ReturnType<Service['query']> {
    const [db, operation, args] = call;
    try {
      return this.#init.service.query(...call);
    } catch (error) {
      if (!(error instanceof HearsayError && ['REFUSED', 'UNAUTHORIZED'].includes(error.code))) {
        const words = `${operation} ${JSON.stringify(args)} throws: ${String(error)}`;
        this.#resolve({ kind: 'query', replica: this.#nameOf(db), words });
      }
      throw error;
    }
  }

  #execute<Result>(
    db: Database,
    update: {
      readonly operation: string;
      readonly args: Arguments;
      readonly context: UpdateContext;
      readonly ordering: Ordering;
    },
    run: () => Result,
  ): Result {
    if ((db as StateDatabase).isInTrial === true) return run();
    const { context, ...what } = update;
    const { id } = context;
    this.updates.set(id, { ...what, ...context, after: new Set() });
    db.run('INSERT INTO hearsay_executions (id, atMs) VALUES (?, ?)', [id, this.#init.nowMs()]);
    let result: Result;
    try {
      result = run();
    } catch (error) {
      this.#resolve({ kind: 'update', at: this.#sight(db) });
      throw error;
    }
    try {
      this.#look(db, id, JSON.stringify(result));
    } catch (error) {
      // Not the service's fault, so not one of the replica either.
      this.#reject(error);
    }
    return result;
  }

  #look(db: Database, id: string, result: string): void {
    const { service, promises } = this.#init;
    const sight = this.#sight(db);
    const promise = brokenPromise(service, db, promises);
    if (promise !== null) this.#resolve({ kind: 'update', at: sight, promise });
    const known = this.#results.get(id);
    if (known === undefined) this.#results.set(id, { result, sight });
    else if (known.result !== result) {
      this.#resolve({ kind: 'results', one: known.sight, other: sight });
    }
    const all = sight.executed.map((each) => each.id);
    const key = all.toSorted().join(' ');
    const before = this.#sights.get(key);
    if (before === undefined) this.#sights.set(key, sight);
    else if (before.rows.join('\n') !== sight.rows.join('\n')) {
      this.#resolve({ kind: 'states', one: before, other: sight });
    }
  }

  #sight(db: Database): Sight {
    return {
      replica: this.#nameOf(db),
      executed: db.all<Executed>('SELECT id, atMs FROM hearsay_executions ORDER BY place'),
      rows: rowsOf(this.#init.service, db),
    };
  }

  #nameOf(db: Database): string {
    return this.#replicas.get(db) ?? 'a replica';
  }
}
