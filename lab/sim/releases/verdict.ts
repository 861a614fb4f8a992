/** Judges the final states by the ledger: each call takes effect once or is refused, the states are equal, and the past is unchanged. */

import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../src/base/assert.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { World } from '../world.js';
import { isRecordedBy } from '../../../src/engine/execution/record-call.js';
import { CENTS_PER_EURO, isStockUpdate, MOST_EUROS } from './back-office.js';
import { type Call, isRefusalOfSeat, type Ledger, outcomeOf } from './ledger.js';
import { anomaliesIn } from './reservations.js';
import { addedValuesOf, type Effect, effectsIn, itemSchemaOf, surplusIn } from './till-service.js';

/** Whether the values are equal that both have. */
const agree = (one: object, other: object): boolean =>
  Object.entries(one).every(
    ([name, value]) => !(name in other) || isDeepStrictEqual(value, Reflect.get(other, name)),
  );

export class Verdict {
  readonly violations: string[] = [];
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #states = new Map<string, ReadonlyMap<string, Effect>>();

  constructor(world: World, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
    for (const site of world.sites) this.#judgeSite(site);
    this.#judgePast();
    this.#judgeEquality();
    this.#judgeLogs();
    for (const call of ledger.calls) if (call.operation === 'charge') this.#judgeFee(call);
    for (const { id, isOrdinary, errors } of ledger.calls)
      if (isOrdinary && errors[0] && !isRefusalOfSeat(errors[0]))
        this.violations.push(`FAILED CALL: ${id}: ${errors[0].message}`);
  }

  isExecutedEverywhere({ id }: Call): boolean {
    return [...this.#states.values()].every((effects) => effects.has(id));
  }

  #judgeLogs(): void {
    const { book, sites } = this.#world;
    for (const operation of book.loggedCalls)
      if (sites.every(({ service }) => isRecordedBy(service, operation)))
        this.violations.push(`I31: a replica has logged a call of ${operation} without its writes`);
  }

  /** Every build has the same limit, so no release excuses another verdict. */
  #judgeFee(call: Call): void {
    const { id, cents = 0, errors } = call;
    const isAllowed = cents <= MOST_EUROS * CENTS_PER_EURO;
    const refusal = errors.find(({ code }) => code === 'REFUSED' || code === 'VERSION');
    if (isAllowed && refusal) this.violations.push(`FAILED CALL: ${id}: ${refusal.message}`);
    if (!isAllowed && [...this.#states.values()].some((effects) => effects.has(id)))
      this.violations.push(`UNCHECKED: ${id} has charged ${cents} cents`);
  }

  #judgeSite(site: ReplicaHost): void {
    const { name, database } = site;
    assert(database !== null, `${name} does not run`);
    const build = this.#ledger.buildAt(name);
    const effects = effectsIn(database, build);
    for (const rows of anomaliesIn(database, build))
      this.violations.push(`NOT SERIAL: ${name} has rows in ${rows}`);
    this.#states.set(name, effects);
    for (const call of this.#ledger.calls) {
      const effect = effects.get(call.id);
      this.#judgeCount(name, call, effect?.runs ?? 0);
      if (effect?.runs === 1 && !this.#isRight(call, effect))
        this.violations.push(`WRONG: ${name} has ${JSON.stringify(effect)}`);
    }
    const surplus = surplusIn(database);
    if (surplus !== 0) this.violations.push(`WRONG: the totals of ${name} are off by ${surplus}`);
  }

  #judgeCount(site: string, call: Call, runs: number): void {
    const outcome = outcomeOf(call);
    const text = `${site} counts the ${outcome} call ${call.id} ${runs} times`;
    if (runs > 1) this.violations.push(`DOUBLED: ${text}`);
    if (runs === 0 && outcome === 'done') this.violations.push(`LOST: ${text}`);
    if (runs > 0 && outcome === 'refused')
      this.violations.push(`NOT REFUSED: ${text}, after "${call.errors.at(-1)?.message}"`);
  }

  /** Whether the values are those of one build that the call has met, or those that the caller was told. */
  #isRight({ operation, item, cents, builds, results }: Call, effect: Effect): boolean {
    if (cents !== undefined) return effect.cents === cents;
    if (operation === 'reserve')
      return results.every((told) => agree(Object(told) as object, effect));
    if (operation === 'book')
      return results.every((told) => told === null || told === effect.cents);
    const possible = [...builds];
    return possible.some((build) => {
      const values = { cents: build.priceBy('price'), ...addedValuesOf(build) };
      // The row of a second body stays, if the winning body does not write that key (rule N3).
      if (effect.points)
        values.points = Math.max(...possible.map((each) => addedValuesOf(each).points));
      // So does its value of a column that the winning body's build lacks (rule N24).
      if (effect.tax && !build.has('filled-column'))
        values.tax = Math.max(...possible.map((each) => addedValuesOf(each).tax));
      return effect.item === itemSchemaOf(build).parse(item) && agree(values, effect);
    });
  }

  #judgePast(): void {
    for (const { site, effects } of this.#ledger.past) {
      for (const { id, operation, builds } of this.#ledger.calls) {
        const [before, now] = [effects.get(id), this.#states.get(site)?.get(id)];
        if (before === undefined || (now !== undefined && agree(before, now))) continue;
        // A second body may have arrived since.
        const mayBeCausal = operation === 'sell' || isStockUpdate(operation);
        if (now !== undefined && mayBeCausal && builds.size > 1) continue;
        this.violations.push(
          `PAST CHANGED: ${site} had ${JSON.stringify(before)}, and has ${JSON.stringify(now)}`,
        );
      }
    }
  }

  #judgeEquality(): void {
    const { sites } = this.#world;
    // A refused start may have left two versions, whose hashes no replica can compare.
    const isMixed = new Set(sites.map(({ service }) => service.version)).size > 1;
    const states = sites.map((site) =>
      isMixed
        ? JSON.stringify(
            [...(this.#states.get(site.name)?.values() ?? [])],
            ['call', 'runs', 'cents', 'item'],
          )
        : site.stateHash(),
    );
    const other = sites.find((_, index) => states[index] !== states[0]);
    if (other !== undefined)
      this.violations.push(`SPLIT: ${other.name} has another state than ${sites[0]?.name}`);
  }
}
