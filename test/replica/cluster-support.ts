/** Helpers for tests on a `FormedCluster`. */

import type { Name } from '../../src/base/ids.js';
import type { FormedCluster } from '../../lab/cores/formed-cluster.js';

export const pairsOf = <Item>(items: readonly Item[]): [Item, Item][] =>
  items.flatMap((a, i) => items.slice(i + 1).map((b): [Item, Item] => [a, b]));

export const othersThan = (cluster: FormedCluster, ...names: readonly string[]): Name[] =>
  cluster.nodes.map(({ name }) => name).filter((name) => !names.includes(name));

/** Whether every replica runs and has executed all committed entries. */
export const allExecuted = (cluster: FormedCluster): boolean =>
  cluster.nodes.every(
    ({ state }) => state !== null && state.forced.executed === cluster.audit.committed,
  );

/** Counts a trace event over all cores. */
export const countOf = ({ nodes }: FormedCluster, event: string): number =>
  nodes.flatMap(({ trace }) => trace).filter((each) => each.event === event).length;
