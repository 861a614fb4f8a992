/** Lets some devices wait for SQLite, so that the cluster answers their local queries first (rule A53). */

import type { SqlJs } from '../../../src/engine/sqlite/sql-js.js';
import type { QueryState } from '../../../src/offline/api.js';
import type { World } from '../world.js';

const [LEAST_MS, SPAN_MS] = [2200, 1000];

export const HANDOVER = 'a handover from the cluster to the rows';

/** Returns a loader for `deviceOf`. Most loaders are slow, from their first call on. */
export function sqliteLoader(world: World, name: string, sqlite: SqlJs): () => Promise<SqlJs> {
  const random = world.random.child(`SQLite of ${name}`);
  if (random.chance(1, 4)) return async () => sqlite;
  let loaded: Promise<SqlJs> | undefined;
  return () => (loaded ??= world.pause(LEAST_MS + random.below(SPAN_MS)).then(() => sqlite));
}

export const isEarly = (state: QueryState | null | undefined): boolean =>
  state?.value !== undefined && typeof state.progress === 'number';

export const isHandover = (before: QueryState | null | undefined, after: QueryState): boolean =>
  isEarly(before) && after.value !== undefined && !isEarly(after);
