/** In editions 1 and 2, a rule may read through an undeclared plugin. Its verdict counts once that plugin has left the rows unchanged. */

import type { KyselyPlugin, QueryId, QueryResult } from 'kysely';
import { assert } from '../../../base/assert.js';
import { HearsayError } from '../../../base/errors.js';
import { isSame } from '../../../base/json/same-values.js';
import { conditionCollector } from '../../sql/running-calls.js';
import type { Row } from '../decode.js';
import { type ResultPlugins, UNDECLARED_PLUGIN } from '../plugins.js';

/** Whether each `transformResult` has ever touched its rows. A function is missing until its first run has ended. */
const hasTouchedRows = new WeakMap<object, boolean>();

// oxlint-disable-next-line typescript/unbound-method -- a service may make a new plugin for each statement
const codeOf = (plugin: KyselyPlugin): object => plugin.transformResult;

/** A plugin that touches its rows may put another row first, so it needs all of them. */
export const mayNeedAllRows = ({ unknown }: ResultPlugins): boolean =>
  unknown.some((plugin) => hasTouchedRows.get(codeOf(plugin)) !== false);

/** Runs a plugin on a result that notices each access to its rows. */
async function transformed(
  plugin: KyselyPlugin,
  queryId: QueryId,
  given: QueryResult<Row>,
): Promise<QueryResult<Row>> {
  const code = codeOf(plugin);
  // Unlike a Proxy, an object with accessors can be cloned.
  let { rows } = given;
  const get = (): Row[] => (hasTouchedRows.set(code, true), rows);
  const set = (others: Row[]): void => void (rows = others);
  const result = Object.defineProperty({ ...given }, 'rows', { get, set, enumerable: true });
  const returned = await plugin.transformResult({ queryId, result });
  const isPassedOn = Object.getOwnPropertyDescriptor(returned, 'rows')?.get === get;
  hasTouchedRows.set(code, hasTouchedRows.get(code) === true || !isPassedOn);
  return isPassedOn ? { ...given, rows } : returned;
}

/**
 * Compares the first `count` rows, which the rule gets. Unless `rows` are whole, the verdict counts only if no plugin touches them.
 * Throws InvariantError if the host cannot hold a verdict back.
 */
export function tryPluginsLater(
  plugins: ResultPlugins,
  rows: readonly Row[],
  count: number,
  areWhole: boolean,
): void {
  const collect = conditionCollector();
  assert(collect !== undefined, UNDECLARED_PLUGIN);
  // The rule may change its rows.
  const read = structuredClone(rows.slice(0, count));
  const further = rows.slice(count);
  collect(async () => {
    let result: QueryResult<Row> = { rows: [...structuredClone(read), ...further] };
    for (const plugin of plugins.unknown)
      result = await transformed(plugin, plugins.queryId, result);
    if (!areWhole && mayNeedAllRows(plugins))
      throw new HearsayError('OVERLOADED', 'a plugin needs all rows of a rule or check; try again');
    assert(
      isSame(result.rows.slice(0, count), read),
      'a plugin changes the rows of a rule or check, which cannot wait for its transformResult: change the rows in the service',
    );
  });
}
