/** In editions 1 and 2, a rule may read through an undeclared plugin. Its verdict counts once that plugin has left the rows unchanged. */

import { assert } from '../../../base/assert.js';
import { isSame } from '../../../base/json/same-values.js';
import { conditionCollector } from '../../sql/running-calls.js';
import type { Row } from '../decode.js';
import { type ResultPlugins, UNDECLARED_PLUGIN } from '../plugins.js';

/** Compares the first `count` rows, which the rule gets. Throws InvariantError if the host cannot hold a verdict back. */
export function tryPluginsLater(
  { unknown, queryId }: ResultPlugins,
  rows: readonly Row[],
  count: number,
): void {
  const collect = conditionCollector();
  assert(collect !== undefined, UNDECLARED_PLUGIN);
  // The rule may change its rows.
  const read = structuredClone([...rows]);
  collect(async () => {
    let result = { rows: structuredClone(read) };
    for (const plugin of unknown) result = await plugin.transformResult({ queryId, result });
    assert(
      isSame(result.rows.slice(0, count), read.slice(0, count)),
      'a plugin changes the rows of a rule or check, which cannot wait for its transformResult: change the rows in the service',
    );
  });
}
