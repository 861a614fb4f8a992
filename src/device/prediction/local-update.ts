/** Runs one of the service's updates on a device, to learn its writes before the cluster executes it (rule A43). */

import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { isContainer, isSame } from '../../base/json/same-values.js';
import { applyContextOf } from '../../engine/contract/apply-context.js';
import { ArgumentCheck } from '../../engine/contract/argument-check.js';
import type { Arguments, Update } from '../../engine/contract/contract.js';
import { GeneratedValues } from '../../engine/contract/generated-values.js';
import { atTime, isRealReading, presentAsText } from '../../engine/environment/update-time.js';
import type { MergedTables } from '../../engine/merged/tables.js';
import type { QueuedUpdate } from '../../offline/api.js';
import { numberIn, sessionIn } from '../../offline/log/state.js';
import { type Stamp, stampText } from '../../timestamp/stamp.js';
import { copyArguments } from '../../wire/arguments.js';
import { bodyDigest } from '../../wire/digest.js';
import { isDistinctive } from './distinctive.js';
import { NO_WRITES, type Prediction, type Recording, recordWrites } from './prediction.js';

/** The stamp of an update that is sent. */
const stampTextOf = ({ id, operation, args }: QueuedUpdate, user: string, stamp: Stamp): string =>
  stampText(stamp, sessionIn(id), bodyDigest(operation, args, user, stamp, sessionIn(id)));

/** Stands in until the update is sent. The number keeps the calls of one millisecond apart. */
const provisionalStampOf = ({ id, timeMs }: QueuedUpdate, digest = ''): string =>
  stampText({ physicalMs: timeMs, logical: numberIn(id) }, sessionIn(id), digest);

const haveSameKeys = (writes: Prediction, others: Prediction): boolean =>
  writes.every(({ key }, at) => isSame(key, others[at]?.key));

/** The store could not tell such a key from other arguments, so a link to the row would keep the provisional key. */
const putsShortRandomKey = (writes: Prediction, redrawn: Prediction): boolean =>
  writes.some(
    ({ method, key }, at) =>
      method === 'put' &&
      key.some((value, part) => !isDistinctive(value) && value !== redrawn[at]?.key[part]),
  );

export class LocalUpdate {
  readonly hasLookup: boolean;
  readonly #definition: Update;
  readonly #tables: MergedTables;
  /** Checks the arguments of a call, which lack those of the lookup. */
  readonly #callCheck: ArgumentCheck;
  readonly #check: ArgumentCheck;
  readonly #generated: GeneratedValues;

  constructor(operation: string, definition: Update, tables: MergedTables) {
    const { args, lookup } = definition;
    const schema = lookup === undefined ? args : args.safeExtend(lookup.found.shape);
    this.hasLookup = lookup !== undefined;
    this.#definition = definition;
    this.#tables = tables;
    this.#callCheck = new ArgumentCheck(operation, args);
    this.#check = new ArgumentCheck(operation, schema);
    this.#generated = new GeneratedValues(schema, (raw) => this.#check.parse(raw));
  }

  /** Returns why the schema rejects a call, or null. */
  objectionTo({ id, args, timeMs }: QueuedUpdate): string | null {
    try {
      atTime(timeMs, id, () => this.#callCheck.parse(copyArguments(args)));
      return null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // A schema may throw only in a page, as `crypto.randomUUID` does on plain HTTP.
      return error.cause === undefined ? error.message : null;
    }
  }

  /** Returns the writes with the stamp `sent`, or else at the time of the call. There are none if that does not determine their keys. */
  predict(update: QueuedUpdate, user: string, sent?: Stamp): Recording {
    if (this.#definition.ordering !== 'causal') return NO_WRITES;
    const stamp = sent ? stampTextOf(update, user, sent) : provisionalStampOf(update);
    const recording = this.#run(update, user, stamp);
    const { writes } = recording;
    if (writes.length === 0) return recording;
    const redrawn = this.#run(update, user, sent ? stamp : provisionalStampOf(update, '0')).writes;
    if (!haveSameKeys(writes, redrawn)) {
      // In a page, code can keep `Math.random` and `Date.now` from before the run, which then cannot replace them.
      const isRepeatable = haveSameKeys(writes, this.#run(update, user, stamp).writes);
      if (!isRepeatable || putsShortRandomKey(writes, redrawn)) return NO_WRITES;
    }
    return this.#isKeyedByRealClock(update, user, writes) ? NO_WRITES : recording;
  }

  /**
   * Fills in the values that the schema generates, if the update writes to a held table. They are then final. A reading of the
   * clock is left to the front end, because the device's clock may be wrong.
   */
  complete(call: Omit<QueuedUpdate, 'id'>, user: string, heldTables: readonly string[]): Arguments {
    const { args } = call;
    if (!this.#generated.areExpected || this.hasLookup) return args;
    // The front end generates the UUID that a page on plain HTTP cannot.
    const completed = orElse(() => this.#generated.complete(copyArguments(args)), args);
    const filled = withReadings(completed, args, () => undefined) as Arguments;
    const update = { ...call, args: filled, id: 'trial:1' };
    const { writes } = this.predict(update, user);
    return writes.some(({ table }) => heldTables.includes(table)) ? filled : args;
  }

  /** Whether a key has the present time, although the run had another time and the arguments have none. */
  #isKeyedByRealClock(update: QueuedUpdate, user: string, writes: Prediction): boolean {
    const marks = presentAsText();
    const hasMark = (value: unknown): boolean => {
      const text = JSON.stringify(value);
      return marks.some((mark) => text.includes(mark));
    };
    const hasMarkedKey = (all: Prediction): boolean => hasMark(all.map(({ key }) => key));
    if (!hasMarkedKey(writes) || hasMark([update.id, update.args])) return false;
    return hasMarkedKey(
      this.#run(update, user, provisionalStampOf({ ...update, timeMs: 0 })).writes,
    );
  }

  #run(update: QueuedUpdate, user: string, stamp: string): Recording {
    const context = applyContextOf({ user, stamp, id: update.id });
    const { id, timeMs } = context;
    return recordWrites(this.#tables, (db) => {
      const raw = this.#argumentsAt(timeMs, update.args);
      // A replica seeds the schema with the id alone, so those random numbers are final.
      const args = atTime(timeMs, id, () => this.#check.parse(raw));
      return atTime(timeMs, `${id} ${stamp}`, () => this.#definition.apply(db, args, context));
    });
  }

  /** Returns a copy, because a schema or `apply` may change its arguments. Throws if a front end has yet to generate a value. */
  #argumentsAt(timeMs: number, given: Arguments): Arguments {
    if (this.#generated.missingIn(copyArguments(given)) === undefined) return copyArguments(given);
    const completed = this.#generated.complete(copyArguments(given));
    if (
      !isSame(
        withReadings(completed, given, () => undefined),
        given,
      )
    )
      throw new Error('the arguments are not final');
    return withReadings(completed, given, () => timeMs) as Arguments;
  }
}

/** Replaces each generated reading of the clock. `.default(Date.now)` keeps the real clock, which no run can move. */
function withReadings(completed: unknown, given: unknown, replace: () => unknown): unknown {
  if (!isContainer(completed))
    return completed !== given && isRealReading(completed) ? replace() : completed;
  // A generated object or list cannot be given in part.
  if (!isContainer(given)) return completed;
  const entries = Object.entries(completed).map(
    ([key, value]) => [key, withReadings(value, given[key], replace)] as const,
  );
  return Array.isArray(completed)
    ? entries.map(([, value]) => value)
    : Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
