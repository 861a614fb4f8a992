/**
 * Predicts the calls of one update. Their time, random numbers and defaults are final once they are stored (rule N8).
 * Only a logged call gets another time at the cluster.
 */

import { HearsayError } from '../../base/errors.js';
import { isContainer, isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import {
  applyContextOf,
  atTime,
  during,
  GeneratedValues,
  type ServiceDatabase,
} from '../../engine/for-devices.js';
import { pathsFilled } from '../../offline/filled-arguments.js';
import type { TabContext } from '../../offline/context.js';
import type { StoredCall, StoredUpdate } from '../../offline/log/state.js';
import type { Stamp } from '../../timestamp/stamp.js';
import { type Arguments, copyArguments } from '../../wire/arguments.js';
import { isMarked, withMark, withoutMark } from '../../wire/random-mark.js';
import { shownTimeOf } from '../compat/untimed-updates.js';
import { runsOf } from './forced-prediction.js';
import { isCheckedCausal, type LocalUpdate } from './local-update.js';
import {
  creates,
  NO_WRITES,
  type Prediction,
  type Recording,
  recordWrites,
  rowOf,
} from './prediction.js';
import { withStampMarks } from './stamp-order.js';
import { MUCH_LATER_MS, provisionalStampOf, stampTextOf } from './stamp-texts.js';

export class UpdateRuns {
  readonly #local: LocalUpdate;
  readonly #generated: GeneratedValues;
  #hasWarned = false;

  constructor(local: LocalUpdate) {
    this.#local = local;
    this.#generated = new GeneratedValues(local.definition.args, (raw) =>
      local.callCheck.parse(raw),
    );
  }

  /** Returns the call to store. Throws HearsayError INVALID if a key of a recorded update would not be final. */
  complete(call: StoredCall, { random, options: { user } }: TabContext): StoredCall {
    // Another tab may take this call's id, so the id cannot be the seed.
    const seed = Array.from({ length: 4 }, () => random.below(2 ** 30)).join();
    // The cluster reports invalid arguments, and generates the UUID that a page on plain HTTP cannot.
    const args = orElse(
      () => atTime(call.timeMs, seed, () => this.#withDefaults(call.args)),
      call.args,
    );
    const filled = pathsFilled(call.args, args);
    const completed = { ...call, args, ...(filled.length > 0 && { filled }) };
    const update = { ...completed, id: 'trial:1' };
    const run = this.#run(update, user);
    this.#warnOfError(call.operation, run);
    // With the mark, replicas draw the random numbers of a logged call from its id alone (rule A24).
    if (this.#local.logsCall)
      return this.#local.hasLookup ? completed : { ...completed, args: withMark(args) };
    const [moving] = this.#writesWithMovingKeys(update, user, run);
    if (moving === undefined) return completed;
    throw new HearsayError(
      'INVALID',
      `${call.operation} would write another key of ${moving.table} at the cluster than on this device: take the key from ` +
        "an argument or its default, or from the context's id, timeMs or random, and not from stamp, writeTimeMs or crypto in apply",
    );
  }

  /** `sent` is the update's stamp, once it has one. */
  predict(update: StoredUpdate, user: string, sent?: Stamp): Recording {
    const hasOwnTime = update.isFixed === true || sent !== undefined;
    const timed = hasOwnTime
      ? update
      : { ...update, timeMs: this.shownTimeOf(update, user), isFixed: true as const };
    const recording = this.#run(timed, user, sent);
    if (sent !== undefined && this.#runsAtWriteTime(update)) return recording;
    // The call has not seen the result of a lookup, or the `apply` of a later page.
    const moving = new Set(this.#writesWithMovingKeys(timed, user, recording));
    if (moving.size > 0 && !this.#local.logsCall) return NO_WRITES;
    // A page must never show a key that the cluster will replace.
    const isChecked = isCheckedCausal(this.#local.definition);
    const writes = recording.writes
      .filter((write) => !moving.has(write))
      .map((write) => (isChecked && creates(write) ? { ...write, checkedBy: update.id } : write));
    return { ...recording, writes: withStampMarks(writes, provisionalStampOf(timed)) };
  }

  /** Returns the time of an update that was stored without a fixed time. */
  shownTimeOf(update: StoredUpdate, user: string): number {
    return shownTimeOf(
      update,
      (timeMs) => this.#run({ ...update, timeMs, isFixed: true }, user).writes,
    );
  }

  #runsAtWriteTime({ isFixed }: StoredUpdate): boolean {
    return this.#local.logsCall || isFixed !== true;
  }

  /** Given values stay unparsed, so that no transform runs twice. A default that its own schema would change stays out. */
  #withDefaults(given: Arguments): Arguments {
    const parse = (raw: Arguments): Arguments => this.#local.callCheck.parse(copyArguments(raw));
    let args = this.#generated.complete(copyArguments(given));
    for (const [name, value] of Object.entries(parse(args))) {
      const filled = { ...args, [name]: withOmitted(args[name], value) };
      if (isSame(filled[name], args[name])) continue;
      if (orElse(() => isSame(parse(filled)[name], value), false)) args = filled;
    }
    return args;
  }

  /** The cluster reports invalid arguments and refusals, which are no bugs. */
  #warnOfError(operation: string, { error, isHidden }: Recording): void {
    if (
      error === undefined ||
      error instanceof HearsayError ||
      isHidden === true ||
      this.#hasWarned
    )
      return;
    this.#hasWarned = true;
    // oxlint-disable-next-line no-console -- The update may still work, and a page has no other log.
    console.warn(
      `hearsay: the update ${operation} is queued but not shown, because its apply threw`,
      error,
    );
  }

  /** Runs a shown update again with another stamp, and returns its writes to held rows that then get other keys. */
  #writesWithMovingKeys(update: StoredUpdate, user: string, recording: Recording): Prediction {
    const held = this.#local.heldIn(recording);
    if ((recording.isHidden === true && recording.rerun === undefined) || held.length === 0)
      return [];
    const later = { physicalMs: update.timeMs + MUCH_LATER_MS, logical: 0 };
    const again = this.#local.heldIn(this.#run(update, user, later));
    // A deadline may refuse the later run, or leave out some of its writes.
    const gaining = new Set(onOtherRows(again, held).map(({ table }) => table));
    return onOtherRows(held, again).filter(({ table }) => gaining.has(table));
  }

  #run(update: StoredUpdate, user: string, sent?: Stamp): Recording {
    const { id } = update;
    const { tables, check, definition, logsCall } = this.#local;
    const timeMs = sent && this.#runsAtWriteTime(update) ? sent.physicalMs : update.timeMs;
    const apply = (db: ServiceDatabase): unknown => {
      const args = atTime(timeMs, id, () => check.parse(copyArguments(withoutMark(update.args))));
      const stamp = sent ? stampTextOf(update, args, user, sent) : provisionalStampOf(update);
      const calledAtMs = this.#runsAtWriteTime(update) ? undefined : timeMs;
      const context = { user, stamp, id, calledAtMs, isMarked: isMarked(update.args) };
      return during(context, () => definition.apply(db, args, applyContextOf(context)));
    };
    const isHidden = definition.ordering !== 'causal';
    return {
      ...recordWrites(tables, logsCall ? 'call' : 'writes', apply),
      isHidden,
      ...(isHidden && runsOf(this.#local, update, apply)),
    };
  }
}

/** Returns `given`, with the values of `parsed` that it omits. */
function withOmitted(given: unknown, parsed: unknown): unknown {
  if (given === undefined) return parsed;
  if (!isContainer(given) || !isContainer(parsed)) return given;
  if (Array.isArray(given)) return given.map((item, at) => withOmitted(item, parsed[at]));
  const entries = Object.entries(parsed).map(([name, value]) => [
    name,
    withOmitted(given[name], value),
  ]);
  return { ...given, ...Object.fromEntries(entries) };
}

function onOtherRows(writes: Prediction, known: Prediction): Prediction {
  const rows = new Set(known.map(rowOf));
  return writes.filter((write) => !rows.has(rowOf(write)));
}
