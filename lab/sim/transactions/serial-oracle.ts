/**
 * Replays the office's forced updates one after another, on plain lists, and compares each result (rules N10, N11). Replicas
 * execute only committed entries, each after all earlier entries. So the first executions anywhere are in log order.
 */

import { isDeepStrictEqual } from 'node:util';
import { missingRowText } from '../../../src/base/text/missing-row.js';
import type { Service } from '../../../src/engine/service/define.js';
import { refusalOfDuplicate } from '../../../src/engine/merged/unique.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { type Execution, observeExecutions } from '../audit/executions.js';
import {
  DECLINED,
  FORCED_TABLES,
  hoursIn,
  ODD,
  type Place,
  placesIn,
  type Step,
  type Transaction,
  TRANSACTIONS,
} from './office-service.js';

type Tables = Readonly<Record<Step['table'], readonly Place[]>>;

/** An update's result, or the text of its refusal. */
export type Outcome = { readonly value: unknown } | { readonly refusal: string };

const isAt = (place: Place, { floor, number }: Step): boolean =>
  place.floor === floor && place.number === number;

function after(step: Step, places: readonly Place[]): readonly Place[] {
  const { method, table, floor, number, owner } = step;
  const changed = (change: (place: Place) => Partial<Place>): Place[] =>
    places.map((place) => (isAt(place, step) ? { ...place, ...change(place) } : place));
  if (method === 'read') return places;
  if (method === 'removeAll') return places.filter((place) => place.floor !== floor);
  if (method === 'remove') return places.filter((place) => !isAt(place, step));
  if (method === 'add') return changed(({ uses = 0 }) => ({ uses: uses + 1 }));
  if (method === 'patch' || places.some((place) => isAt(place, step)))
    return method === 'ensure' ? places : changed(() => ({ owner }));
  return [...places, { floor, number, owner, ...(table === 'desks' && { uses: 0 }) }].sort(
    (one, other) => one.floor - other.floor || one.number - other.number,
  );
}

/** Whether a step has written a row whose final owner has another row too. */
function hasDuplicated(step: Step, places: readonly Place[]): boolean {
  const owner = places.find((place) => isAt(place, step))?.owner ?? null;
  const writesOwner = ['put', 'ensure', 'patch'].includes(step.method) && owner !== null;
  return writesOwner && places.filter((place) => place.owner === owner).length > 1;
}

export class SerialOracle {
  readonly problems: string[] = [];
  /** By tag, in log order. */
  readonly outcomes = new Map<string, Outcome>();
  /** The tag of each hour's bill. */
  readonly bills = new Map<string, string>();
  #tables: Tables = { desks: [], lockers: [] };
  #isOver = false;

  observe(service: Service): Service {
    return observeExecutions(service, (execution) => this.#onExecuted(execution));
  }

  /** Compares the final tables. A later restore or recovery may fork the log, so the oracle stops here. */
  finish(databases: ReadonlyMap<string, Database>): void {
    this.#isOver = true;
    for (const [name, db] of databases)
      for (const table of FORCED_TABLES)
        this.expectEqual(`${table} at ${name}`, placesIn(db, table), this.#tables[table]);
  }

  expectEqual(subject: string, actual: unknown, expected: unknown): void {
    const [seen, serial] = [JSON.stringify(actual), JSON.stringify(expected)];
    if (!isDeepStrictEqual(JSON.parse(seen), serial && JSON.parse(serial)))
      this.problems.push(`transactions: ${subject} is ${seen}, but serially ${serial}`);
  }

  #onExecuted({ db, operation, args, result }: Execution): void {
    if (this.#isOver || result === undefined) return;
    const isBill = operation === 'billHours';
    if (!isBill && !TRANSACTIONS.includes(operation)) return;
    const tag = args['tag'] as string;
    const outcome =
      result.kind === 'refused' ? { refusal: result.message } : { value: result.value };
    const hours = isBill ? ((outcome.value ?? []) as string[]) : [];
    if (!this.outcomes.has(tag)) {
      this.outcomes.set(tag, isBill ? outcome : this.#run(operation, args as Transaction));
      for (const hour of hours) this.#bill(hour, tag);
    }
    this.expectEqual(`the outcome of ${tag}`, outcome, this.outcomes.get(tag));
    if (hours.length === 0) return;
    const billed = new Set(hoursIn(db, true));
    for (const hour of hours.filter((each) => !billed.has(each)))
      this.problems.push(`transactions: a replica lacks the billed ${hour} after ${tag}`);
  }

  #bill(hour: string, tag: string): void {
    const earlier = this.bills.get(hour);
    if (earlier === undefined) this.bills.set(hour, tag);
    else this.problems.push(`transactions: ${earlier} and ${tag} have both billed ${hour}`);
  }

  #run(operation: string, { steps, isDeclined }: Transaction): Outcome {
    const isOdd = this.#tables[(steps[0] as Step).table].length % 2 === 1;
    if (operation === 'transactIfEven' && isOdd) return { refusal: ODD };
    if (isDeclined) return { refusal: DECLINED };
    const reads: (readonly Place[])[] = [];
    let tables = this.#tables;
    for (const step of steps) {
      const { method, table, ifMissing } = step;
      const needsRow = (method === 'patch' || method === 'add') && ifMissing === 'refuse';
      if (needsRow && !tables[table].some((place) => isAt(place, step)))
        return { refusal: missingRowText(table) };
      if (method === 'read') reads.push(tables[table]);
      tables = { ...tables, [table]: after(step, tables[table]) };
    }
    const table = steps.find((step) => hasDuplicated(step, tables[step.table]))?.table;
    if (table !== undefined)
      return { refusal: refusalOfDuplicate({ table, columns: ['owner'] }).message };
    this.#tables = tables;
    return { value: reads };
  }
}
