/** The service's state at one replica: executes updates and runs queries on its database. */

import type { HeldBytes } from '../../../base/byte-source.js';
import { bytesOf } from '../../../base/bytes.js';
import type { Claims } from '../../../base/claims.js';
import { FatalError, HearsayError } from '../../../base/errors.js';
import { freeBytes } from '../../../base/free-bytes.js';
import { LIMITS } from '../../../base/limits.js';
import { NOW } from '../../../base/operation-description.js';
import { SQL } from '../../../base/sql-query.js';
import type { WrittenKey } from '../../../wire/history/change.js';
import type { UpdateBody } from '../../../log/record.js';
import type { ForcedResult } from '../../../log/results-table.js';
import type { Growth, StateDatabase } from '../../../platform/ports/database.js';
import type { AnswerBasis } from '../../../replica/interface/effects.js';
import { mergesForcedWrites, type Service } from '../../../engine/contract/define.js';
import { failureText } from '../../../base/failure-text.js';
import { answerSql } from '../../../engine/sql/read-only-sql.js';
import { stampTextFrom } from '../../../timestamp/stamp.js';
import type { Answer, Declined, Outcome, Query, QueryCall } from '../../../wire/messages.js';
import { NO_DATABASE } from '../disk/snapshot.js';
import type { FailedUpdates } from '../../../engine/execution/failed-updates.js';
import { RoundedIntegers } from '../../../engine/execution/rounded-integers.js';
import { StateCopy } from './state-copy.js';
import type { TroubleLog } from '../../../platform/runtime/trouble-log.js';
import type { Supervisor } from '../../../engine/limits/supervisor.js';
import { UpdateBodies } from '../../../engine/execution/update-bodies.js';
import { UpdateRunner } from '../../../engine/execution/update-runner.js';

/** No other process reads the state, so many turns share a transaction and write each page once. */
const UPDATES_A_TRANSACTION = 1000;

/** A transaction keeps its pages in memory, and is repeated after an interruption. So slow updates end it sooner. */
const WORK_A_TRANSACTION_MS = 50;

/** An answer that takes this much memory cannot fit into a message, even if it has only empty objects. */
const ANSWER_BYTES_MAX = 64 * LIMITS.messageBytes;

/** The limits of service code, and the work that the state has yet to do. */
export interface Supervision {
  readonly supervisor: Pick<Supervisor, 'attempt' | 'limit'>;
  readonly queue: { readonly isCurrent: boolean; run(): void };
}

const UNSUPERVISED: Supervision = {
  supervisor: { attempt: (_, work) => work(), limit: (work) => work() },
  queue: { isCurrent: true, run: () => {} },
};

/** `postponed`: nothing was done, because a view is open or the changed pages must be saved first. */
type ShrinkOutcome = 'postponed' | 'unfinished' | 'finished';

export interface FrozenState {
  readonly image: Uint8Array;
  /** Saves the state with the snapshot that has this image. @default the image is the state */
  readonly save?: (snapshot: Uint8Array) => Promise<void>;
  /** Frees the image. */
  readonly close: () => void;
}

export class ServiceState {
  supervision = UNSUPERVISED;
  readonly bodies: UpdateBodies;
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #rounded: RoundedIntegers;
  readonly #runner: UpdateRunner;
  /** Hash of the state as it is, once all of it was read. */
  #hash: string | null = null;
  #hashing: Generator<undefined, string> | null = null;
  #uncommitted = 0;
  #uncommittedMs = 0;
  /** Null after a write. */
  #usedBytes: number | null = null;
  #sparseShare: number | null = null;
  #hashRestarts = 0;
  #copy: StateCopy | null = null;
  #isClosed = false;
  #writtenKeys: WrittenKey[] = [];
  readonly #troubles: Pick<TroubleLog, 'tellFault'>;

  /** `troubles` logs each error of the service's code, with its place in the source. */
  constructor(service: Service, database: StateDatabase, troubles: Pick<TroubleLog, 'tellFault'>) {
    this.bodies = new UpdateBodies(service);
    this.#service = service;
    this.#database = database;
    this.#troubles = troubles;
    this.#rounded = new RoundedIntegers(database, (message) =>
      troubles.tellFault('reading an integer', message),
    );
    this.#runner = new UpdateRunner(service, database, troubles, (work) =>
      this.supervision.supervisor.limit(work),
    );
  }

  get mergesForcedWrites(): boolean {
    return mergesForcedWrites(this.#service);
  }

  /** The causal updates whose `apply` failed here. */
  get failed(): Pick<FailedUpdates, 'errorOf' | 'isListed' | 'page'> {
    return this.#runner.failed;
  }

  /** Metrics and reports may still ask while the replica stops. */
  get failedCount(): number {
    return this.#isClosed ? 0 : this.#runner.failed.count;
  }

  /** How often `apply` or `forget` has thrown since the start. */
  get failures(): number {
    return this.#runner.failures;
  }

  /** Starts to fill `writtenKeys`. */
  recordKeys(): void {
    this.#database.onMergedWrite = (table, key) => void this.#writtenKeys.push({ table, key });
  }

  /** The merged rows that the last update wrote, even if its writes were undone. */
  get writtenKeys(): readonly WrittenKey[] {
    return this.#writtenKeys;
  }

  #forgetKeys(): void {
    if (this.#writtenKeys.length > 0) this.#writtenKeys = [];
  }

  /** Executes a causal update. Throws FatalError if the machine fails. */
  apply(body: UpdateBody): void {
    this.#begin();
    this.#copy?.noteExecuted(body, false);
    this.#runner.applyCausal(body);
  }

  /** Executes a forced update and returns its result. Throws FatalError if the machine fails. */
  execute(body: UpdateBody): ForcedResult {
    this.#begin();
    this.#copy?.noteExecuted(body, true);
    return this.#runner.applyForced(body);
  }

  /** Fails an update that the members have given up (rule A26). Returns its result if it is forced. */
  fail(body: UpdateBody, kind: 'apply' | 'execute'): ForcedResult | null {
    this.#begin();
    // A copy cannot repeat the members' verdict.
    this.#copy?.close();
    return this.#runner.fail(body, kind === 'execute');
  }

  /** Called after each update, with the time that it took. */
  onWritten(tookMs: number): void {
    this.#uncommittedMs += tookMs;
    if (this.#uncommittedMs >= WORK_A_TRANSACTION_MS) this.#commitNow();
  }

  /** Runs the queued work. Returns false if the state is still behind the core's valueTS. */
  settle(): boolean {
    const { queue } = this.supervision;
    if (!queue.isCurrent) queue.run();
    return queue.isCurrent;
  }

  /** Forgets what was under way when service code was stopped. */
  onInterrupted(): void {
    this.#rounded.endQuery();
    this.#usedBytes = null;
    // Ending the hash would call the damaged module.
    if (this.#hashing !== null) this.#hashRestarts++;
    this.#hashing = null;
  }

  /** Returns what an update would add to the state, and leaves the state as it is. Throws HearsayError. */
  growthBy(body: UpdateBody): Growth {
    this.#forgetKeys();
    this.#stopHashing();
    return this.supervision.supervisor.attempt(body.operation, () => this.#runner.growthBy(body));
  }

  /** Tries an update, and returns its first statement that the other edition would run differently. */
  editionDifferenceIn(body: UpdateBody): string | undefined {
    const database = this.#database;
    const { onDifference = () => {} } = database;
    let first: string | undefined;
    database.onDifference = ({ statement }) => void (first ??= statement);
    try {
      this.growthBy(body);
    } finally {
      database.onDifference = onDifference;
    }
    return first;
  }

  /** The size of the state, which the quota bounds. */
  get usedBytes(): number {
    this.#usedBytes ??= this.#isClosed ? 0 : this.#database.usedBytes();
    return this.#usedBytes;
  }

  /** The size of the database file, with its free pages. */
  get fileBytes(): number {
    return this.#isClosed ? 0 : this.#database.fileBytes();
  }

  /** The estimated share of the file that is unused space in sparse pages. */
  get sparseShare(): number {
    this.#sparseShare ??= this.#database.sparseShare();
    return this.#sparseShare;
  }

  /** Takes a step towards a file without free pages. No query sees a difference. */
  shrink(): ShrinkOutcome {
    if (this.#database.kept?.mayShrink === false) return 'postponed';
    this.#usedBytes = null;
    this.#sparseShare = null;
    this.#stopHashing();
    return this.#database.shrink() ? 'unfinished' : 'finished';
  }

  /** Deletes tombstones older than this time. No query sees a difference. */
  forget(beforeMs: number): void {
    this.#usedBytes = null;
    this.#stopHashing();
    this.#runner.forget(stampTextFrom(beforeMs));
  }

  #begin(): void {
    this.#forgetKeys();
    this.#usedBytes = null;
    this.#sparseShare = null;
    this.#hash = null;
    this.#stopHashing();
    this.#uncommitted++;
  }

  /**
   * Runs a query, or the precondition of an update. Throws HearsayError INVALID if the arguments are wrong or the
   * service throws. Either fails only this request.
   */
  read(query: QueryCall): Outcome {
    if (query.operation === NOW.name) return { kind: 'value', value: null };
    try {
      return this.supervision.supervisor.limit(() => this.#read(query));
    } catch (error) {
      if (error instanceof FatalError) throw error;
      if (error instanceof HearsayError) {
        if (error.code === 'REFUSED') return { kind: 'refused', message: failureText(error) };
        // As an outcome, a denial must be as fresh as an answer, and yields to a replica that executed the update.
        if (error.code === 'UNAUTHORIZED' && query.caller !== undefined)
          return { kind: 'denied', message: failureText(error) };
        throw error;
      }
      this.#troubles.tellFault(query.operation, error);
      const what = `${query.operation} of the service ${this.#service.name} failed`;
      const message = `${what}: ${failureText(error)}; this is a bug in the service`;
      throw new HearsayError('INVALID', message, { cause: error });
    }
  }

  #read(query: QueryCall): Outcome {
    const { operation, args, user, precondition, caller } = query;
    if (precondition === null && operation === SQL.name) {
      const { visibleStatements = [] } = this.#service;
      return { kind: 'value', value: answerSql(this.#database, visibleStatements, args) };
    }
    const claims = caller && (JSON.parse(caller.claims) as Claims);
    if (claims !== undefined && caller?.isBeforeLookup === true) {
      this.#service.authorizeLookup?.(this.#database, operation, args, user, claims);
      return { kind: 'holds' };
    }
    if (precondition === null) {
      const parsed = this.#service.parse('query', operation, args, user);
      const value = this.#rounded.exactAnswerOf(() =>
        this.#service.query(this.#database, operation, parsed, user, claims),
      );
      // An answer may repeat one value so often that encoding it would exhaust the memory.
      if (bytesOf(value) <= ANSWER_BYTES_MAX) return { kind: 'value', value };
      const most = `the ${LIMITS.messageBytes} bytes of a message`;
      throw new HearsayError(
        'TOO_LARGE',
        `the answer of ${operation} exceeds ${most}; ask for less at a time`,
      );
    }
    const parsed = this.bodies.argumentsOfCheck(query, precondition);
    const refusal = this.#service.check(this.#database, operation, parsed, user, claims);
    return refusal === undefined
      ? { kind: 'holds' }
      : { kind: 'refused', message: failureText(refusal.refused) };
  }

  /** Runs a query and returns the message that answers or declines it. */
  answer(query: Query, basis: AnswerBasis): Answer | Declined {
    const { requestId } = query;
    try {
      const { valueTimestamp, replicaTimestamp, counted, epoch, tip, executedView, latest } = basis;
      return {
        kind: 'answer',
        requestId,
        valueTimestamp,
        replicaTimestamp,
        counted,
        epoch,
        tip,
        executedView,
        latest,
        outcome: this.read(query),
        ...(basis.unshared === undefined ? {} : { unshared: basis.unshared }),
        ...(basis.committed === undefined ? {} : { committed: basis.committed }),
        ...(basis.includes === undefined ? {} : { includes: basis.includes }),
      };
    } catch (error) {
      if (error instanceof HearsayError) return declined(requestId, error);
      throw error;
    }
  }

  /** Like `answer`, and names the tables that the query read, unless they are too many. */
  answerWithTables(query: Query, basis: AnswerBasis): Answer | Declined {
    const { tracking } = this.#database;
    if (tracking === undefined) return this.answer(query, basis);
    const read = new Set<string>();
    const answer = tracking.recordReads(read, () => this.answer(query, basis));
    const tables = [...read];
    const fits =
      tables.length <= LIMITS.watchedTables &&
      tables.every(({ length }) => length <= LIMITS.stringLength);
    return answer.kind === 'answer' && fits ? { ...answer, tables } : answer;
  }

  /** Commits the shared transaction if that is due. Called after each turn. */
  commit(): void {
    if (this.#uncommitted >= UPDATES_A_TRANSACTION) this.#commitNow();
  }

  #commitNow(): void {
    this.#uncommitted = 0;
    this.#uncommittedMs = 0;
    this.#database.commit();
  }

  export(): Uint8Array {
    this.#stopHashing();
    return this.#database.export();
  }

  /** The state as it is now, for a later start of this replica. */
  freeze(): FrozenState {
    const { kept } = this.#database;
    if (kept !== undefined) return { image: NO_DATABASE, save: kept.freeze(), close: () => {} };
    const image = this.export();
    return { image, close: () => freeBytes(image) };
  }

  /** The live data as an SQLite file, as they are now. Only a state in memory has to be copied for that. */
  view(): HeldBytes {
    if (this.isInMemory) this.#stopHashing();
    return this.#database.liveView();
  }

  /** Takes a private copy that learns of all later updates, and closes an earlier copy. Throws CopyFailure. */
  copy(): StateCopy {
    this.#stopHashing();
    this.#copy?.close();
    this.#copy = new StateCopy(this.#service, this.#database, this.supervision.supervisor);
    return this.#copy;
  }

  get isInMemory(): boolean {
    return this.#database.kept === undefined;
  }

  /** Whether an external state has so many unsaved pages in memory that a snapshot is due. */
  get isFull(): boolean {
    return this.#database.kept?.isDue === true;
  }

  /** The hash of the current state; null until `readForHash` has finished. */
  get hash(): string | null {
    return this.supervision.queue.isCurrent ? this.#hash : null;
  }

  /** How often an unfinished hash was lost. An update that the quota refuses does that without changing the state. */
  get hashRestarts(): number {
    return this.#hashRestarts;
  }

  /** Continues hashing. Returns false if time ran out first. Any change of the state restarts the hash. */
  readForHash(isTimeUp: () => boolean): boolean {
    if (!this.settle()) return true;
    while (this.#hash === null && !this.#isClosed) {
      this.#hashing ??= this.#service.hashing(this.#database);
      const step = this.#nextOf(this.#hashing);
      if (step === null) break;
      const { done, value } = step;
      if (done === true) {
        this.#hash = value;
        this.#hashing = null;
      } else if (isTimeUp()) return false;
    }
    return true;
  }

  /** Null if a statement of `visibleState` fails or overruns on the present rows: the hash stays unknown. */
  #nextOf(hashing: Generator<undefined, string>): IteratorResult<undefined, string> | null {
    try {
      const { supervisor } = this.supervision;
      return supervisor.attempt('visibleState', () => supervisor.limit(() => hashing.next()));
    } catch (error) {
      if (error instanceof FatalError) throw error;
      this.#hashing = null;
      this.#troubles.tellFault('visibleState', error);
      return null;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#stopHashing();
    this.#copy?.close();
    this.#database.close();
  }

  #stopHashing(): void {
    if (this.#hashing === null) return;
    this.#hashRestarts++;
    this.#hashing.return('');
    this.#hashing = null;
  }
}

export const declined = (requestId: number, { code, message }: HearsayError): Declined => ({
  kind: 'declined',
  requestId,
  code,
  message: failureText(message),
});
