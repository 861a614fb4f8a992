/** Runs the service code that only reads: queries, checks and `authorize`. A mistake there fails one request. */

import { bytesOf } from '../../base/bytes.js';
import type { Claims } from '../../base/claims.js';
import { FatalError, HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { isProbe, NOW } from '../../base/operation-description.js';
import { formOfRequest } from '../../log/update-form.js';
import { BUILT_INS } from './built-ins.js';
import { fileColumnsOf } from '../merged/file-columns.js';
import { FileMoves } from '../merged/file-moves.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';
import { ZERO_STAMP } from '../../timestamp/stamp.js';
import type { Arguments, Outcome, QueryCall } from '../../wire/messages.js';
import type { Json } from '../contract/contract.js';
import type { Service } from '../service/define.js';
import { failureText } from '../../base/text/failure-text.js';
import { serviceBug } from '../contract/returned-values.js';
import { runAs } from '../environment/service-calls.js';
import { shielded } from '../environment/signals.js';
import type { Supervisor } from '../limits/supervisor.js';
import { type ScopeHost, ScopeServer } from '../scopes/scope-server.js';
import { RoundedIntegers } from '../contract/rounded-integers.js';
import { type AroundRun, SharedRuns } from './shared-runs.js';
import { madeBodyOf, type UpdateBodies } from './update-bodies.js';
import { contextOf } from '../calls/call-runner.js';
import { argumentsForSchema } from '../calls/marked-updates.js';
import type { UpdateId } from '../../log/record.js';
import { copyArguments } from '../../wire/arguments.js';
import { withoutMark } from '../../wire/random-mark.js';

/** An answer that takes this much memory cannot fit into a message, even if it has only empty objects. */
const ANSWER_BYTES_MAX = 64 * LIMITS.messageBytes;

export class QueryReader {
  readonly shared = new SharedRuns();
  readonly rounded: RoundedIntegers;
  readonly scopes: ScopeServer | undefined;
  /** Undefined if the service has no file column. */
  readonly fileMoves: FileMoves | undefined;
  /** Whether the running or stopped read is a check that holds if it overruns. */
  holdsIfStopped = false;
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #problems: Pick<ProblemLog, 'tellFault'>;
  readonly #supervisor: Pick<Supervisor, 'limitWithValues'>;
  readonly #bodies: Pick<UpdateBodies, 'argumentsOfCheck' | 'argumentsOf' | 'ownParse'>;

  constructor(
    service: Service,
    database: StateDatabase,
    problems: Pick<ProblemLog, 'tellFault'>,
    supervisor: Pick<Supervisor, 'limitWithValues'>,
    bodies: Pick<UpdateBodies, 'argumentsOfCheck' | 'argumentsOf' | 'ownParse'>,
    scopeHost?: ScopeHost,
  ) {
    this.#service = service;
    this.#database = database;
    this.#problems = problems;
    this.#supervisor = supervisor;
    this.#bodies = bodies;
    this.scopes = service.scopes && new ScopeServer(service.scopes, database, scopeHost);
    const fileColumns = fileColumnsOf(service.scopes);
    this.fileMoves = fileColumns.length === 0 ? undefined : new FileMoves(database, fileColumns);
    this.rounded = new RoundedIntegers(database, (message) =>
      // Service code is on the stack, and the log's timer is not its leftover.
      runAs(null, () => shielded(() => problems.tellFault('reading an integer', message))),
    );
  }

  /** Ends a query that was stopped. */
  onInterrupted(): void {
    this.rounded.end();
  }

  read(query: QueryCall): Outcome {
    this.holdsIfStopped = false;
    // The requests for a timestamp are frequent, and need no limit.
    if (query.operation === NOW.name) return { kind: 'value', value: null };
    try {
      return this.#supervisor.limitWithValues(this.#database, () => this.#read(query));
    } catch (error) {
      if (error instanceof FatalError) throw error;
      if (error instanceof HearsayError) {
        if (error.code === 'REFUSED') return { kind: 'refused', message: failureText(error) };
        // As an outcome, a denial must be as fresh as an answer, and yields to a replica that executed the update.
        const isJudged =
          query.caller !== undefined ||
          BUILT_INS.get(query.operation)?.caller === 'user' ||
          (this.scopes !== undefined && query.precondition === null);
        if (error.code === 'UNAUTHORIZED' && isJudged)
          return { kind: 'denied', message: failureText(error) };
        throw error;
      }
      this.#problems.tellFault(query.operation, error);
      throw serviceBug(this.#service.name, query.operation, error);
    }
  }

  #read(query: QueryCall): Outcome {
    const { operation, user, precondition, caller } = query;
    const claims = caller && (JSON.parse(caller.claims) as Claims);
    if (claims !== undefined && caller?.isBeforeLookup === true) {
      const given = argumentsForSchema(this.#service, query);
      this.#service.authorizeLookup(this.#database, operation, given, user, claims);
      return { kind: 'holds' };
    }
    if (precondition !== null)
      return this.rounded.withoutRounding(() => this.#check(query, precondition, claims));
    const builtIn = BUILT_INS.get(operation);
    if (builtIn?.kind !== 'query') return { kind: 'value', value: this.#answer(query, claims) };
    const { scopes, fileMoves } = this;
    const reader = { service: this.#service, database: this.#database, scopes, fileMoves };
    return { kind: 'value', value: builtIn.answer(reader, query, claims) };
  }

  /** If this replica's parse replaces the front end's, a check that holds returns it. */
  #check(
    call: QueryCall,
    id: Pick<UpdateId, 'session' | 'n'>,
    claims: Claims | undefined,
  ): Outcome {
    if (isProbe(call)) return this.#findRows(call, id);
    const { operation, user } = call;
    const logged = this.#parseToLog(call, id);
    const args = logged
      ? copyArguments(withoutMark(logged))
      : this.#bodies.argumentsOfCheck(call, id);
    const refusal = this.#service.check(this.#database, operation, args, user, claims);
    if (refusal !== undefined) return { kind: 'refused', message: failureText(refusal.refused) };
    return logged ? { kind: 'value', value: logged } : this.#findRows(call, id);
  }

  /** Returns this build's parse if the front end has asked for it (rule A24), or has parsed a forced call otherwise (rule N16). */
  #parseToLog(call: QueryCall, { session, n }: Pick<UpdateId, 'session' | 'n'>): Arguments | null {
    const { operation, args, user } = call;
    const form = formOfRequest(call);
    if (form.kind === 'trial') {
      // The terms of a check always have the time.
      const sent = { session, n, stamp: ZERO_STAMP, operation, args, user, trial: form.terms };
      return this.#bodies.ownParse.insteadOf(form.args ?? args, sent);
    }
    if (form.kind !== 'unparsed' || form.toParse === undefined) return null;
    const { stamp, hasPeers } = form.toParse;
    return this.#bodies.argumentsOf({ session, n, stamp, operation, args, user }, hasPeers);
  }

  /** The implied check. It follows the rule, so that it shows no row to a caller without access (rule N9). */
  #findRows(call: QueryCall, id: Pick<UpdateId, 'session' | 'n'>): Outcome {
    const { recording } = this.#service;
    const form = formOfRequest(call);
    let message: string | null = null;
    if (form.kind === 'writes' && form.needs) {
      const { args = call.args, writes, needs } = form;
      message = recording.missingFor(this.#database, args, { writes, needs });
    } else if (form.kind === 'call' && form.needsAt) {
      const body = madeBodyOf({ ...call, ...id, stamp: form.needsAt });
      const args = withoutMark(body.args);
      message = recording.missingForCall(
        this.#database,
        call.operation,
        args,
        contextOf(body),
        (stage) => void (this.holdsIfStopped = stage === 'optional'),
      );
      this.holdsIfStopped = false;
    }
    if (message === null) return { kind: 'holds' };
    const issues = recording.issuesOf(message);
    return { kind: 'missing', message, ...(issues && { issues }) };
  }

  /** Only a watched query shares runs. The reads of no other query are recorded. */
  #answer(call: QueryCall, claims: Claims | undefined): Json {
    const { operation, user } = call;
    const { tracking } = this.#database;
    const args = this.#service.parse('query', operation, call.args, user);
    const query = (around?: AroundRun): Json =>
      this.rounded.exactAnswerOf(() =>
        this.#service.query(this.#database, operation, args, user, claims, around),
      );
    if (tracking?.recordsReads !== true || !this.#service.sharing.allowed.includes(operation))
      return fitting(operation, query());
    return this.shared.answer(call, tracking, query, (value) => fitting(operation, value));
  }
}

/** Throws HearsayError TOO_LARGE. An answer may repeat one value so often that encoding it would exhaust the memory. */
function fitting(operation: string, value: Json): Json {
  if (bytesOf(value) <= ANSWER_BYTES_MAX) return value;
  const most = `the ${LIMITS.messageBytes} bytes of a message`;
  throw new HearsayError(
    'TOO_LARGE',
    `the answer of ${operation} exceeds ${most}; ask for less at a time`,
  );
}
