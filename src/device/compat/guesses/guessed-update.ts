/** Predicts an update whose time and defaults only the cluster will choose (rule A43). */

import { isSame } from '../../../base/json/same-values.js';
import { applyContextOf, seedOf } from '../../../engine/contract/apply-context.js';
import type { Arguments } from '../../../engine/contract/contract.js';
import { GeneratedValues } from '../../../engine/contract/generated-values.js';
import { atTime, hasDrawn, presentAsText } from '../../../engine/environment/update-time.js';
import type { QueuedUpdate } from '../../../offline/api.js';
import type { Stamp } from '../../../timestamp/stamp.js';
import { provisionalStampOf, stampTextOf } from '../../prediction/stamp-texts.js';
import { isMarked, withMark } from '../../../wire/random-mark.js';
import { isTime } from './distinctive.js';
import { GeneratedArguments } from './generated-arguments.js';
import {
  creates,
  NO_WRITES,
  type Prediction,
  type Recording,
  recordWrites,
  type Write,
} from '../../prediction/prediction.js';
import { ROWS } from '../../../base/rows/rows-query.js';
import type { UpdateInputs } from '../../edition.js';
import type { LocalUpdate } from '../../prediction/local-update.js';
import type { CachedRows } from '../../storage/lenders.js';
import type { TabContext } from '../../../offline/context.js';
import { STAYS_HIDDEN, warnOnce } from './warnings.js';

/**
 * A key that is a time shows this much before the call. No later call reads that time from the clock, so an argument with
 * that value is a link to the row. The odd number avoids the periods of timers.
 */
const BEFORE_CALL_MS = 1013;

const haveSameKeys = (writes: Prediction, others: Prediction): boolean =>
  writes.every(({ key }, at) => isSame(key, others[at]?.key));

/** An update can show without these writes, which only keep counts beside its rows. */
const isTally = ({ method }: Write): boolean => method === 'ensure' || method === 'add';

/** Tests what the cluster has last reported to the device. */
const isCached = (
  { journal }: TabContext,
  test: (rows: CachedRows) => boolean | undefined,
): boolean =>
  [...journal.state.answers.values()].some(
    (answer) => answer.operation === ROWS.name && test(answer.value as CachedRows),
  );

export class GuessedUpdate implements UpdateInputs {
  readonly #local: LocalUpdate;
  readonly #generated: GeneratedArguments;

  constructor(local: LocalUpdate) {
    this.#local = local;
    this.#generated = new GeneratedArguments(
      new GeneratedValues(local.schema, (raw) => local.check.parse(raw)),
    );
  }

  /** Returns the writes with the stamp `sent`, or else at the time of the call. There are none if that does not determine their keys. */
  predict(update: QueuedUpdate, user: string, sent?: Stamp): Recording {
    const recording = this.#run(update, user, sent);
    const { writes } = recording;
    if (writes.length === 0) return recording;
    // In a page, code can keep `Math.random` and `Date.now` from before the run, which then cannot replace them.
    const [held, again] = [
      this.#local.heldIn(recording),
      this.#local.heldIn(this.#run(update, user, sent, true)),
    ];
    const guessed = this.#generated.wereGuessed(update.args)
      ? held.filter((write, at) => !isSame(write, again[at]))
      : [];
    if (guessed.length > 0 && guessed.every(isTally))
      return { ...recording, writes: writes.filter((write) => !guessed.includes(write)) };
    if (!haveSameKeys(held, again) || this.#isKeyedByRealClock(update, user, writes))
      return this.#hidden(NO_WRITES, held);
    // A user might pass on a shown code, which the front end would then replace.
    if (guessed.length > 0) return this.#hidden({ ...recording, isHidden: true }, held);
    if (sent || !writes.some((write) => creates(write) && write.key.some(isTime))) return recording;
    const earlier = this.#run({ ...update, timeMs: update.timeMs - BEFORE_CALL_MS }, user);
    return haveSameKeys(writes, earlier.writes) ? recording : earlier;
  }

  /** Makes the random ids and the random numbers of an update final, if it writes to a held table. */
  complete(call: Omit<QueuedUpdate, 'id'>, context: TabContext): Arguments {
    const [{ user }, { frontend }] = [context.options, context.link];
    if (this.#local.definition.ordering !== 'causal' || this.#local.hasLookup) return call.args;
    const trial = (args: Arguments): Recording => this.#run({ ...call, args, id: 'trial:1' }, user);
    const isShared = (digest: string): boolean =>
      frontend === null
        ? isCached(context, (rows) => rows.idPatterns?.includes(digest))
        : frontend.idPatterns?.includes(digest) === true;
    const filled = this.#generated.withIds(call, isShared, (args) =>
      this.#local
        .heldIn(trial(args))
        .flatMap(({ key, values }) => [...key, ...Object.values(values)])
        .join(),
    );
    const recording = trial(filled);
    const needsMark = recording.isHidden === true && this.#local.heldIn(recording).length > 0;
    return needsMark && isCached(context, (rows) => rows.acceptsMark) ? withMark(filled) : filled;
  }

  #hidden(recording: Recording, held: Prediction): Recording {
    const { definition, operation } = this.#local;
    if (definition.ordering === 'causal' && held.length > 0)
      warnOnce(this, operation, STAYS_HIDDEN);
    return recording;
  }

  /** Whether a key has the present time, although the run had another time and the arguments have none. */
  #isKeyedByRealClock(update: QueuedUpdate, user: string, writes: Prediction): boolean {
    const readings = presentAsText();
    const hasReading = (value: unknown): boolean => {
      const text = JSON.stringify(value);
      return readings.some((reading) => text.includes(reading));
    };
    const hasReadingInKey = (all: Prediction): boolean => hasReading(all.map(({ key }) => key));
    if (!hasReadingInKey(writes) || hasReading([update.id, update.args])) return false;
    return hasReadingInKey(this.#run({ ...update, timeMs: 0 }, user).writes);
  }

  #run(update: QueuedUpdate, user: string, sent?: Stamp, isRedrawn = false): Recording {
    const { id } = update;
    const timeMs = sent?.physicalMs ?? Math.floor(update.timeMs);
    let isRandom = false;
    const recording = recordWrites(this.#local.tables, 'call', (db) => {
      const raw = this.#generated.guess(update.args, timeMs, isRedrawn);
      // A replica seeds the schema with the id alone, so those random numbers are final.
      const args = atTime(timeMs, id, () => this.#local.check.parse(raw));
      const stamp = sent ? stampTextOf(update, args, user, sent) : provisionalStampOf(update);
      const run = { user, stamp, id, isMarked: isMarked(update.args) };
      const context = applyContextOf(run);
      const draw = context.random;
      const random = (): number => ((isRandom = true), draw());
      return atTime(timeMs, seedOf(run), () => {
        const returned: unknown = this.#local.definition.apply(
          db,
          args,
          Object.assign(context, { random }),
        );
        isRandom ||= hasDrawn();
        return returned;
      });
    });
    const isFinal = !isRandom || sent !== undefined || isMarked(update.args);
    return { ...recording, isHidden: this.#local.definition.ordering !== 'causal' || !isFinal };
  }
}
