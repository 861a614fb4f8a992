/**
 * Runs a pending update with several stamps and generated values, to find the writes that depend on them (rule A43). The
 * real ones are unknown until the update is sent, and an edit of a row with a guessed key would be lost.
 */

import { digestOf } from '../base/digest.js';
import { orElse } from '../base/or-else.js';
import { isContainer } from '../base/same-values.js';
import { applyContextOf } from '../engine/contract/apply-context.js';
import { ArgumentCheck } from '../engine/contract/argument-check.js';
import type { Arguments, Update } from '../engine/contract/contract.js';
import { GeneratedValues } from '../engine/contract/generated-values.js';
import { atTime, hasDrawn, isRealReading } from '../engine/environment/update-time.js';
import type { MergedTables } from '../engine/merged/tables.js';
import type { QueuedUpdate } from '../offline/api.js';
import { sessionIn } from '../offline/state.js';
import type { Database } from '../platform/ports/database.js';
import { stampText } from '../timestamp/stamp.js';
import { copyArguments } from '../wire/arguments.js';
import { type Prediction, recordWrites } from './prediction.js';
import { keyedByRealClock, type Trial, uncertainWrites } from './uncertain-writes.js';

/** A day, an hour, a minute, a second and a millisecond, and the same with a month and with a year more. */
const DISTANCES_MS = [1, 32, 500].map((days) => days * 86_400_000 + 3_661_001);

/** An update may write only within some period, so the trials go both ways, and at several distances. */
const SHIFTS_MS = [1001, ...DISTANCES_MS.flatMap((ms) => [ms, -ms])];

/** A schema that generates one of few values may repeat itself a few times. */
const REDRAWS: readonly number[] = Array.from({ length: 32 }, () => 0);

/** Version 4 has only random digits, so a device's UUID is as good as a front end's. */
const RANDOM_UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

export class UpdateTrials {
  readonly hasLookup: boolean;
  readonly #definition: Update;
  readonly #tables: MergedTables;
  readonly #check: ArgumentCheck;
  readonly #generated: GeneratedValues;

  constructor(operation: string, definition: Update, tables: MergedTables) {
    const found = definition.lookup?.found.shape;
    const schema = found === undefined ? definition.args : definition.args.safeExtend(found);
    this.hasLookup = definition.lookup !== undefined;
    this.#definition = definition;
    this.#tables = tables;
    this.#check = new ArgumentCheck(operation, schema);
    this.#generated = new GeneratedValues(schema, (raw) => this.#check.parse(raw));
  }

  /** Returns the writes at the time of the call, and marks the uncertain ones. */
  predict(update: QueuedUpdate, user: string): Prediction {
    const first = this.#run(update, user, 0, 0);
    const uncertain = new Set([
      ...first.writes.filter(({ isUncertain }) => isUncertain),
      ...keyedByRealClock(first.writes, update),
    ]);
    for (const [at, shiftMs] of [...SHIFTS_MS, ...(first.hasGenerated ? REDRAWS : [])].entries()) {
      if (uncertain.size === first.writes.length) break;
      const other = this.#run(update, user, shiftMs, at + 1);
      for (const write of uncertainWrites(this.#tables, first, other)) uncertain.add(write);
    }
    return first.writes.map((write) =>
      uncertain.has(write) ? { ...write, isUncertain: true } : write,
    );
  }

  /**
   * Fills in the random UUIDs that the schema generates and `apply` writes to a held table, which makes them final. Any
   * other generated value may follow from a front end's clock, counter or settings, and is left to that front end.
   */
  withUuids(
    call: Omit<QueuedUpdate, 'id'>,
    user: string,
    isHeld: (table: string) => boolean,
  ): Arguments {
    const { args } = call;
    if (!this.#generated.areExpected) return args;
    // The cluster reports invalid arguments, and generates the UUID that a page on plain HTTP cannot.
    const completed = orElse(() => this.#generated.complete(copyArguments(args)), args);
    const drawn = withChosen(args, completed, (text) => RANDOM_UUID.test(text)) as Arguments;
    const { writes } = this.#run({ ...call, args: drawn, id: 'trial:1' }, user, 0, 0);
    const written = writes
      .filter(({ table }) => isHeld(table))
      .flatMap(({ key, values }) => [...key, ...Object.values(values)])
      .join();
    const filled = withChosen(args, drawn, (uuid) => written.includes(uuid)) as Arguments;
    // A transform may generate further values only while the UUID is missing.
    const again = orElse(() => this.#generated.complete(copyArguments(filled)), null);
    return hasPathsOf(completed, again) ? filled : args;
  }

  #run(
    update: QueuedUpdate,
    user: string,
    shiftMs: number,
    logical: number,
  ): Trial & { readonly hasGenerated: boolean } {
    const { id } = update;
    const timeMs = Math.max(0, update.timeMs + shiftMs);
    const digest = logical === 0 ? '' : digestOf(String(logical));
    const stamp = stampText({ physicalMs: timeMs, logical }, sessionIn(id), digest);
    const context = applyContextOf({ user, stamp, id });
    let [hasGenerated, usesRandom] = [false, false];
    const random = (): number => {
      usesRandom = true;
      return context.random();
    };
    const apply = (db: Database): unknown => {
      // A schema or `apply` may change its arguments, and the store's are frozen.
      const given = (): Arguments => copyArguments(update.args);
      hasGenerated = this.#generated.missingIn(given()) !== undefined;
      const raw = hasGenerated
        ? withClockAt(timeMs, this.#generated.complete(given()), update.args)
        : given();
      // A replica seeds the schema with the id alone, so those random numbers are final.
      const args = atTime(timeMs, id, () => this.#check.parse(raw));
      return atTime(timeMs, `${id} ${stamp}`, () =>
        this.#definition.apply(db, args, { ...context, random }),
      );
    };
    const writes = recordWrites(this.#tables, () => usesRandom || hasDrawn(), apply);
    return { timeMs, stamp, writes, hasGenerated };
  }
}

const hasPathsOf = (model: unknown, value: unknown): boolean =>
  isContainer(model)
    ? isContainer(value) &&
      Object.entries(model).every(([key, part]) => hasPathsOf(part, value[key]))
    : model === undefined || value !== undefined;

/** Returns `given`, with the texts of `completed` that `isChosen` accepts. */
function withChosen(
  given: unknown,
  completed: unknown,
  isChosen: (text: string) => boolean,
): unknown {
  if (typeof completed === 'string') return isChosen(completed) ? completed : given;
  // A default may generate a whole object or list, which cannot be given in part.
  if (!isContainer(completed) || !isContainer(given)) return given;
  const chosen = Object.entries(completed)
    .map(([key, value]) => [key, withChosen(given[key], value, isChosen)] as const)
    .filter(([key, value]) => value !== given[key]);
  return Object.assign(
    Array.isArray(given) ? [...given] : { ...given },
    Object.fromEntries(chosen),
  );
}

/** Replaces each generated reading of the clock. `.default(Date.now)` keeps the real clock, which no trial can move. */
function withClockAt(timeMs: number, completed: unknown, given: unknown): unknown {
  if (!isContainer(completed))
    return completed !== given && isRealReading(completed) ? timeMs : completed;
  const entries = Object.entries(completed).map(
    ([key, value]) =>
      [key, withClockAt(timeMs, value, isContainer(given) ? given[key] : undefined)] as const,
  );
  return Array.isArray(completed) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}
