/** Runs a typed statement on a service's database, as the service's edition defines it. */

import type { Compilable } from 'kysely';
import { assert } from '../../base/assert.js';
import { runningDecider, runningWriter } from '../sql/running-calls.js';
import type { Caller } from '../sql/statement.js';
import type { Row } from './decode.js';
import { type Compiled, storedValuesOf } from './dialect.js';
import type { TableColumns } from './encodings.js';
import {
  knownPluginsChange,
  resultPluginsOf,
  SKIPPED_PLUGIN,
  UNDECLARED_PLUGIN,
} from './plugins.js';
import { type Decoder, type Guarded, TYPED, warn } from './typed-rows.js';
import { mayNeedAllRows, tryPluginsLater } from './compat/plugin-trials.js';
import { AS_RELEASED } from './compat/released-writers.js';

const isOfEarlierEdition = ({ db }: Partial<Caller>): boolean => (db?.edition ?? 1) <= 2;

function currentDecoder(): Decoder {
  const writer = runningWriter();
  return writer !== undefined && isOfEarlierEdition(writer) ? AS_RELEASED : TYPED;
}

export function changeRows(db: Guarded, statement: Compilable): number {
  const { sql, parameters } = currentDecoder().corrected(db, compile(db, statement));
  return db.run(sql, storedValuesOf(parameters));
}

/** With `wanted: 'first'`, further rows may be missing. */
export function readRows(
  db: Guarded,
  statement: Compilable,
  tables: TableColumns,
  wanted: 'all' | 'first',
): Row[] {
  const decoder = currentDecoder();
  const compiled = decoder.corrected(db, compile(db, statement));
  const read = (isWhole: boolean): Row[] =>
    decoder.rows(db, compiled, tables, (sql, values) => {
      if (isWhole) return db.all(sql, values);
      const row = db.get(sql, values);
      return row === undefined ? [] : [row];
    });
  const plugins = resultPluginsOf(compiled.query);
  if (plugins === undefined) return read(wanted === 'all');
  const [decider, hasUnknown] = [runningDecider(), plugins.unknown.length > 0];
  assert(!hasUnknown || isOfEarlierEdition(runningWriter() ?? decider ?? db), UNDECLARED_PLUGIN);
  if (plugins.known.length > 0) warn(db, compiled, [SKIPPED_PLUGIN]);
  if (hasUnknown) warn(db, compiled, [UNDECLARED_PLUGIN]);
  if (decider === undefined) return read(wanted === 'all');
  const areWhole = wanted === 'all' || mayNeedAllRows(plugins);
  const rows = read(areWhole);
  assert(!knownPluginsChange(plugins, rows), SKIPPED_PLUGIN);
  if (hasUnknown) tryPluginsLater(plugins, rows, wanted === 'all' ? Infinity : 1, areWhole);
  return rows;
}

function compile(db: Guarded, statement: Compilable): Compiled {
  assert(
    typeof db?.all === 'function' && typeof statement?.compile === 'function',
    'pass the database and a statement of Kysely, as in all(db, kysely.selectFrom(…).select(…))',
  );
  return statement.compile();
}
