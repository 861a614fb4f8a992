/**
 * Makes the body of an update, and checks the bodies that peers send. One parse decides the arguments that every replica logs
 * (rule A24).
 */

import { isPlainObject } from '../../base/any-realm.js';
import { HearsayError } from '../../base/errors.js';
import { unreachable } from '../../base/assert.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import {
  isAlias,
  numberOf,
  type TravellingRecord,
  type UpdateBody,
  type UpdateId,
  updatesIn,
} from '../../log/record.js';
import { formOfBody, formOfRequest, hasSentArguments, withTermsOf } from '../../log/update-form.js';
import { isBuiltInUpdate, isMembersUpdate } from './built-ins.js';
import { KnownCalls } from '../calls/known-calls.js';
import type { Service } from '../service/define.js';
import { atPresent, atTime } from '../environment/update-time.js';
import { OwnParse } from './own-parse.js';
import { checkArguments, copyArguments } from '../../wire/arguments.js';
import { bodyFrom, callDigest } from '../../wire/digest.js';
import { RESOLUTIONS } from '../../wire/failed-updates.js';
import type { Forward } from '../../wire/messages/forced.js';
import type { Arguments, QueryCall } from '../../wire/messages.js';
import { withMark, withoutMark } from '../../wire/random-mark.js';
import { argumentsForSchema } from '../calls/marked-updates.js';
import type { OfferedUpdate } from '../../wire/log-fields.js';

export type UnjudgedUpdate = Omit<UpdateBody, 'digest'> &
  Pick<OfferedUpdate, 'made'> & { readonly calledAtMs?: number | undefined };
export type Ordering = 'causal' | 'forced';

export class UpdateBodies {
  readonly calls: KnownCalls;
  readonly ownParse: OwnParse;
  readonly #service: Service;

  constructor(service: Service) {
    this.#service = service;
    this.calls = new KnownCalls(service, (call, args) => this.#parse(call, args));
    this.ownParse = new OwnParse(service, (call) => this.argumentsOf(call, false));
  }

  /** How an update is ordered; undefined when the service has no such update. */
  orderingOf(operation: string): Ordering | undefined {
    return isBuiltInUpdate(operation) ? 'forced' : this.#service.orderingOf(operation);
  }

  /** Whether `bodyOf` runs no service code for this update, and so needs neither a limit nor the write time. */
  isPlain(operation: string): boolean {
    return this.#service.parsesPlainly(operation);
  }

  /** Validates a call, and returns the body that its front end has made, or else makes one. Throws HearsayError INVALID. */
  bodyOf(
    call: UnjudgedUpdate & { readonly kind?: 'update' | 'forward' },
    hasPeers = true,
  ): UpdateBody {
    const body = this.#loggedBodyOf(call, hasPeers);
    if (call.kind === 'forward') return withTermsOf(call, body);
    const { trial, args } = call;
    return withTermsOf({ trial: trial && { ...trial, sent: body.sent ? { args } : {} } }, body);
  }

  #loggedBodyOf(call: Parameters<UpdateBodies['bodyOf']>[0], hasPeers: boolean): UpdateBody {
    // The forwarding replica has the body. A second parse could make another one.
    if (call.kind === 'forward') return bodyFrom(call, call.args, undefined, call.sent);
    const form = formOfRequest(call);
    if (form.kind === 'unparsed') return bodyOfCall(call, this.argumentsOf(call, hasPeers));
    if (form.kind !== 'writes') this.#parse(call, argumentsForSchema(this.#service, call));
    return madeBodyOf(call, form);
  }

  /** Returns the arguments for an update's `check`. Without a stamp, a schema sees the present. */
  argumentsOfCheck(call: QueryCall, id: Pick<UpdateId, 'session' | 'n'>): Arguments {
    const { operation, user } = call;
    const form = formOfRequest(call);
    const parse = (): Arguments =>
      atPresent(numberOf(id), () =>
        this.#service.parse(
          'update',
          operation,
          this.#inputOf(call, argumentsForSchema(this.#service, call)),
          user,
        ),
      );
    if (form.kind === 'unparsed') return parse();
    if (form.kind !== 'writes') parse();
    // A check may change its arguments, and a dry run uses them again.
    return copyArguments(withoutMark(form.args ?? call.args));
  }

  /** Returns the arguments to log. Throws HearsayError INVALID. */
  argumentsOf(call: UnjudgedUpdate, hasPeers: boolean): Arguments {
    const args = argumentsForSchema(this.#service, call);
    if (args !== call.args) return withMark(this.argumentsOf({ ...call, args }, hasPeers));
    const input = this.#inputOf(call, args);
    // A member with the earlier build knows only the former names.
    const parsed = this.#service.withNamesOf(call.operation, args, this.#parseInPlace(call, input));
    if (isUnchanged(parsed, args)) return parsed;
    // No release has required a schema that converts its input in place to accept its own result.
    if (isUnchanged(parsed, input)) return this.#portable(call, parsed, false);
    if (hasPeers) this.#expectRepeatable(call);
    return this.#portable(call, parsed, hasPeers);
  }

  /** A `preprocess` may change its input, which is parsed again, logged or sent on. */
  #inputOf({ operation }: Pick<UpdateBody, 'operation'>, args: Arguments): Arguments {
    return this.isPlain(operation) ? args : copyArguments(args);
  }

  #parse(call: UnjudgedUpdate, args: Arguments): Arguments {
    return this.#parseInPlace(call, this.#inputOf(call, args));
  }

  #parseInPlace(call: UnjudgedUpdate, args: Arguments): Arguments {
    const { operation, user } = call;
    if (this.isPlain(operation)) return this.#service.parse('update', operation, args, user);
    if (!RESOLUTIONS.has(operation))
      return during(call, () => this.#service.parse('update', operation, args, user));
    const { id } = args;
    if (typeof id === 'string') return { id };
    throw new HearsayError('INVALID', `${operation} needs id: the id of a failed update`);
  }

  /** A retry would make another body of these arguments, and both bodies would execute (rule A6). */
  #expectRepeatable(call: UnjudgedUpdate): void {
    const { operation, args } = call;
    const name = during(call, () =>
      this.#service.generatedArgument(operation, args, () => this.#parse(call, args)),
    );
    if (name === undefined) return;
    throw new HearsayError(
      'INVALID',
      `the args schema of ${operation} generates another value for ${name} at each replica; ` +
        'let the caller give the value, or generate it in .default(() => …)',
    );
  }

  /** The log stores parsed arguments. If peers could not decode those, or older peers not parse them, gossip would stop. */
  #portable(call: UnjudgedUpdate, parsed: Arguments, hasPeers: boolean): Arguments {
    try {
      const args = copyArguments(parsed);
      checkArguments(args);
      if (hasPeers) this.#parse(call, args);
      return args;
    } catch (cause) {
      if (!(cause instanceof HearsayError) || cause.code !== 'INVALID') throw cause;
      const rule = `the args schema of ${call.operation} must return JSON that the schema itself accepts`;
      throw new HearsayError(
        'INVALID',
        `${rule} (${cause.message}); move the transform into apply`,
        { cause },
      );
    }
  }

  /**
   * Checks that records from a peer can be executed, because every replica executes what is stored. `isPeerNewer` says
   * that the peer runs a newer version of the service. Throws HearsayError INVALID naming the record, unless
   * `isObsolete` excuses its update.
   */
  checkRecords(
    records: readonly TravellingRecord[],
    isPeerNewer: boolean,
    isObsolete?: (update: UpdateBody) => boolean,
  ): void {
    for (const record of records) {
      if (isAlias(record)) continue;
      for (const update of updatesIn(record.body)) {
        const why = this.objectionTo(update, 'causal', isPeerNewer);
        if (why !== null && isObsolete?.(update) !== true)
          throw notExecutable(`record ${record.origin}:${record.seq}`, why);
      }
    }
  }

  /** The same for entries of the forced log. */
  checkEntries(entries: readonly ForcedEntry[], isPeerNewer: boolean): void {
    for (const entry of entries) {
      if (entry.kind !== 'update') continue;
      const why = this.objectionTo(entry.body, 'forced', isPeerNewer);
      if (why !== null) throw notExecutable(`record !:${entry.seq}`, why);
    }
  }

  /** The same for a forwarded update. */
  checkForward(forward: Forward, isPeerNewer: boolean): void {
    // The sender need not know the primary's build, so such an update is declined instead.
    if (hasSentArguments(forward)) return;
    const why = this.objectionTo(forward, 'forced', isPeerNewer);
    if (why !== null) throw notExecutable(`update ${numberOf(forward)}`, why);
  }

  /** Returns why this build cannot execute an update of that log, or null. */
  objectionTo(call: UnjudgedUpdate, ordering: Ordering, isPeerNewer: boolean): string | null {
    const { operation } = call;
    const form = formOfBody(call);
    switch (form.kind) {
      // Writes need no operation. If they are malformed, they fail at every replica alike.
      case 'writes':
        return ordering === 'causal' ? null : 'it has causal writes';
      case 'decision':
        return ordering === 'forced' ? null : 'only the primary supplies statements';
      case 'trial':
      case 'call':
        if (isMembersUpdate(operation) && ordering === 'forced') return null;
        return (
          this.calls.objectionTo(call, isPeerNewer) ??
          (this.orderingOf(operation) === ordering ? null : `${operation} is not ${ordering}`)
        );
      default:
        return unreachable(form);
    }
  }
}

/** Returns the body that a call has if no schema runs here. */
export function madeBodyOf(call: UnjudgedUpdate, form = formOfRequest(call)): UpdateBody {
  switch (form.kind) {
    case 'writes':
      return bodyOfCall(call, form.args ?? call.args, form.writes);
    case 'trial':
    case 'call':
      return bodyOfCall(call, form.args ?? call.args);
    case 'unparsed':
      return bodyOfCall(call, call.args);
    default:
      return unreachable(form);
  }
}

const bodyOfCall = (call: UnjudgedUpdate, args: Arguments, writes?: string): UpdateBody =>
  bodyFrom(call, args, writes, isUnchanged(args, call.args) ? undefined : callDigest(call));

const during = <Result>(call: UnjudgedUpdate, work: () => Result): Result =>
  atTime(call.calledAtMs ?? call.trial?.calledAtMs ?? call.stamp.physicalMs, numberOf(call), work);

const notExecutable = (what: string, reason: string): HearsayError =>
  new HearsayError('INVALID', `${what} cannot be executed here: ${reason}`);

/** Whether parsing added, changed and dropped no value. */
export function isUnchanged(parsed: unknown, given: unknown): boolean {
  if (parsed === given) return parsed !== undefined;
  if (Array.isArray(parsed)) {
    if (!Array.isArray(given) || parsed.length !== given.length) return false;
    for (let at = 0; at < parsed.length; at++)
      if (!isUnchanged(parsed[at], given[at])) return false;
    return true;
  }
  if (!isPlainObject(parsed) || !isPlainObject(given)) return false;
  for (const key in parsed) if (!isUnchanged(parsed[key], given[key])) return false;
  for (const key in given) if (!(key in parsed)) return false;
  return true;
}
