/** Executes one order of updates as a replica would, from the initial state. */

import { assert } from '../../../base/assert.js';
import { NO_CLAIMS } from '../../../base/claims.js';
import { HearsayError } from '../../../base/errors.js';
import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import type { Source } from '../../../platform/ports/source.js';
import type { Arguments } from '../../../engine/contract/contract.js';
import type { Service } from '../../../engine/contract/define.js';
import { atTime, restoreRealTime, timeOfStamp } from '../../../engine/environment/update-time.js';
import type { Recorder } from './cause.js';
import type { History, HistoryUpdate, Order } from './history.js';
import { brokenPromise, type Promises } from './promises.js';
import { describeResult, describeVerdict, type Mistake, type Stage } from './report.js';
import { changesTime, type Environment, plainEnvironment, type Variation } from './variation.js';

export interface ReplicaInit {
  readonly database: StateDatabase;
  readonly source?: Source;
  readonly promises?: Promises;
  readonly earlier?: Service;
  readonly environment?: Environment;
}

export interface Run {
  readonly history: History;
  readonly order: Order;
  /** The earlier version, if there is one, executes the order, and its tables are migrated afterwards. */
  readonly migratesLast?: boolean;
  /** Tombstones are deleted as early as possible. */
  readonly forgets?: boolean;
  readonly variations?: readonly Variation[];
  readonly recorder?: Recorder;
  /** This update is only checked, and no promise is tested. */
  readonly candidate?: number;
}

export interface Done<State> {
  readonly kind: 'done';
  readonly state: State;
  /** One line for the result of each forced update, in order. */
  readonly results: readonly string[];
  /** One line for each `check`, in order. */
  readonly verdicts: readonly string[];
  /** Whether the last `check` failed with UNAUTHORIZED. */
  readonly isDenied: boolean;
}

/** A run in progress. */
interface Progress {
  readonly service: Service;
  readonly database: StateDatabase;
  readonly recorder: Recorder | undefined;
  readonly runsQueries: boolean;
  readonly results: string[];
  readonly verdicts: string[];
  readonly candidate: number | undefined;
  isDenied: boolean;
  stage: Stage;
}

export class ModelReplica {
  readonly #service: Service;
  readonly #earlier: Service;
  readonly #environment: Environment;
  readonly #initialState: Uint8Array;
  readonly #promises: Promises;

  constructor(
    service: Service,
    { database, source, promises = {}, earlier, environment }: ReplicaInit,
  ) {
    this.#service = service;
    this.#earlier = earlier ?? service;
    this.#environment = environment ?? plainEnvironment(database);
    this.#promises = promises;
    const first = this.#environment.databaseFor(this.#earlier, false);
    this.#earlier.createTables(first);
    if (source !== undefined) this.#earlier.seed(first, source, () => {});
    this.#initialState = first.export();
  }

  /** Returns the first mistake, or the results and what `read` finds in the final state. */
  execute<State>(run: Run, read: (database: Database) => State): Done<State> | Mistake {
    const { variations = [] } = run;
    const environment = this.#environment;
    const here = (): Done<State> | Mistake => this.#execute(run, read);
    const zone = variations.find((variation) => variation === 'west' || variation === 'east');
    const anywhere = zone === undefined ? here : () => environment.inTimeZone(zone, here);
    return variations.includes('clock') ? environment.atLaterTime(anywhere) : anywhere();
  }

  #execute<State>(run: Run, read: (database: Database) => State): Done<State> | Mistake {
    const { history, order, forgets, variations = [], recorder, candidate } = run;
    const service = run.migratesLast === true ? this.#earlier : this.#service;
    const database = this.#open(service, this.#initialState, variations);
    const progress: Progress = {
      service,
      database,
      recorder,
      runsQueries: !changesTime(variations),
      results: [],
      verdicts: [],
      candidate,
      isDenied: false,
      stage: 'args',
    };
    const floors = forgets === true ? floorsOf(history, order) : [];
    database.begin();
    let [place, number] = [0, 0];
    let mistake = null as Mistake | null;
    const isFinished = this.#environment.finishes(() => {
      number = order[place] ?? -1;
      const update = history[number];
      if (update === undefined) return false;
      mistake =
        mistakeIn(progress, number, update) ??
        this.#afterUpdate(progress, number, update, floors[place++]);
      return mistake === null;
    });
    if (!isFinished) {
      restoreRealTime();
      return { kind: 'endless', number, stage: progress.stage };
    }
    if (mistake !== null) return mistake;
    const last =
      service === this.#service
        ? database
        : this.#open(this.#service, database.export(), variations);
    const state = read(recorder?.observe(last, null, 'visibleState') ?? last);
    const { results, verdicts, isDenied } = progress;
    return { kind: 'done', state, results, verdicts, isDenied };
  }

  #open(service: Service, state: Uint8Array, variations: readonly Variation[]): StateDatabase {
    const database = this.#environment.databaseFor(service, variations.includes('pages'));
    database.load(state);
    if (variations.includes('reversed')) database.exec('PRAGMA reverse_unordered_selects = ON');
    // This also restores the connection's settings, such as foreign keys.
    service.bringForward(database);
    return database;
  }

  #afterUpdate(
    progress: Progress,
    number: number,
    { clockAheadMs = 0 }: HistoryUpdate,
    floor: string | undefined,
  ): Mistake | null {
    const { service, database, candidate } = progress;
    if (candidate !== undefined) return null;
    progress.stage = 'forget';
    if (floor !== undefined)
      atTime(clockAheadMs + timeOfStamp(floor), floor, () => service.forget(database, floor));
    if (service !== this.#service || !progress.runsQueries) return null;
    progress.stage = 'promises';
    const promise = brokenPromise(service, database, this.#promises);
    return promise === null ? null : { kind: 'broke', number, promise };
  }
}

/** Parses, checks and applies one update. */
function mistakeIn(progress: Progress, number: number, update: HistoryUpdate): Mistake | null {
  const { service, database, recorder } = progress;
  const { operation, sent, user, claims = NO_CLAIMS, id, stamp, clockAheadMs = 0 } = update;
  const context = { user, id, stamp };
  const during = <Result>(stage: Stage, work: (db: Database) => Result): Result => {
    progress.stage = stage;
    const db = recorder?.observe(database, number, stage, service) ?? database;
    const seed = stage === 'apply' ? `${id} ${stamp}` : id;
    return atTime(clockAheadMs + timeOfStamp(stamp), seed, () => work(db));
  };
  try {
    const args =
      sent === undefined ? update.args : during('args', () => accepted(service, update, sent));
    recorder?.onArguments(number, args);
    if (sent !== undefined && progress.runsQueries) {
      // A refused update is applied too: at a replica that lacks concurrent updates, its check may pass.
      const verdict = during('check', (db) =>
        verdictOf(() => service.check(db, operation, args, user, claims)),
      );
      progress.verdicts.push(describeVerdict(number, verdict === 'passed'));
      progress.isDenied = verdict === 'denied';
    }
    if (number === progress.candidate) return null;
    if (update.ordering === 'causal') {
      during('apply', (db) => service.apply(db, operation, args, context));
      return null;
    }
    const changes = rowsChanged(database);
    const outcome = during('apply', (db) => service.applyForced(db, operation, args, context));
    if (outcome.kind === 'refused' && rowsChanged(database) !== changes)
      return { kind: 'wrote', number, refusal: outcome.message };
    progress.results.push(describeResult(number, outcome));
    return null;
  } catch (error) {
    return { kind: 'threw', number, stage: progress.stage, error };
  }
}

/** Parses arguments, and throws if a replica with peers would reject them. */
function accepted(
  service: Service,
  { operation, user }: HistoryUpdate,
  sent: Arguments,
): Arguments {
  const parsed = service.parse('update', operation, sent, user);
  const name = service.generatedArgument?.(operation, sent);
  assert(
    name === undefined,
    `the schema of argument ${name} of ${operation} generates another value at each replica: generate it in .default(() => …)`,
  );
  // A peer of an earlier version parses the logged arguments again.
  service.parse('update', operation, parsed, user);
  return parsed;
}

/** A `check` may also refuse by throwing a HearsayError, which reaches the client as it is. */
function verdictOf(check: () => unknown): 'passed' | 'refused' | 'denied' {
  try {
    return check() === undefined ? 'passed' : 'refused';
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return error.code === 'UNAUTHORIZED' ? 'denied' : 'refused';
  }
}

/** Returns, for each position, the least stamp of the later updates. The last floor exceeds every stamp. */
function floorsOf(history: History, order: Order): string[] {
  const floors: string[] = [];
  let floor = '~';
  for (const number of order.toReversed()) {
    floors.push(floor);
    const { stamp } = history[number] ?? { stamp: floor };
    if (stamp < floor) floor = stamp;
  }
  return floors.reverse();
}

/** Counts all row changes since the state was loaded, even those that cancel out. */
export const rowsChanged = (database: Database): number =>
  database.get<{ rows: number }>('SELECT total_changes() AS rows')?.rows ?? 0;
