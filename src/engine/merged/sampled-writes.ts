/** Runs an update's schemas and its `apply` on samples, without a database. */

import { z } from 'zod';
import type { ApplyContext, Arguments, Update } from '../contract/contract.js';
import type { AnySchema } from '../contract/schema-parts.js';
import { atTime } from '../environment/update-time.js';
import { sampleOf } from './samples.js';
import type { Logging } from './table-writer.js';

export const loggingOf = (update: Update): Logging => ('logs' in update && update.logs) || 'writes';

export const schemasOf = ({ args, lookup }: Update): AnySchema[] =>
  lookup === undefined ? [args] : [args, lookup.found];

const atFixedTime = <Result>(work: () => Result): Result => atTime(0, '', work);

/** Returns undefined if the schema rejects the value, or if the service's code throws. */
export function parse(schema: AnySchema, value: unknown): unknown {
  try {
    return atFixedTime(() => z.safeParse(schema, structuredClone(value)).data);
  } catch {
    return undefined;
  }
}

const CONTEXT: ApplyContext = {
  writeTimeMs: 0,
  user: 'user',
  stamp: '',
  id: 'session:1',
  timeMs: 0,
  random: () => 0,
};

/** Ends a loop such as `while (db.run(…) > 0)`. */
const STATEMENTS_MAX = 1000;

const METHODS = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll'] as const;

export interface SampledWrite {
  readonly method: (typeof METHODS)[number];
  readonly table: string;
  /** The key, row or changes, in the order of the method's parameters. */
  readonly fields: readonly (Arguments | undefined)[];
}

/** `fixed` gives the values of some schemas in the arguments. SQL finds a row in every second variant. */
export function writesOnSamples(
  update: Update,
  variant: number,
  fixed: ReadonlyMap<AnySchema, unknown>,
  onRun?: () => void,
): SampledWrite[] {
  const samples = schemasOf(update).map((each) => sampleOf(each, variant, fixed));
  const args = Object.assign({}, ...samples) as Arguments;
  const writes: SampledWrite[] = [];
  const writerOf =
    (method: SampledWrite['method']) =>
    (table: string, ...fields: Arguments[]): void =>
      void writes.push({ method, table, fields });
  let statements = 0;
  const rows = (): never[] => {
    if (++statements > STATEMENTS_MAX) throw new Error('too many statements');
    return variant % 2 === 0 ? [{} as never] : [];
  };
  const db = {
    all: rows,
    get: () => rows()[0],
    search: rows,
    run: (): number => {
      onRun?.();
      return rows().length;
    },
    ...Object.fromEntries(METHODS.map((method) => [method, writerOf(method)])),
  };
  try {
    atFixedTime(() => update.apply(db, args, CONTEXT));
  } catch {
    // The samples may not suit `apply`. Its writes so far still count.
  }
  return writes;
}
