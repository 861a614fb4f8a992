/** The service's state: checking arguments, executing updates in transactions of 64, answering reads. */

import { ServiceState } from '../src/server/replica/state/service-state.js';
import type { StateDatabase } from '../src/platform/ports/database.js';
import { kv } from '../src/services/kv/kv.js';
import { openSqlDatabase } from '../src/engine/sqlite/sql-database.js';
import { queryOf, timestampAfter, updateOf } from './samples.js';
import type { MicroCase } from './stopwatch.js';

const GROUP = 64;
const KEYS = 10_000;

/** On a database in memory, which goes away with the process. */
export const kvCases = async (): Promise<MicroCase[]> => casesOn(await openSqlDatabase());

/** On an empty database. */
export function casesOn(database: StateDatabase): MicroCase[] {
  kv.createTables(database);
  const state = new ServiceState(kv, database, { tellFault: () => {} });
  for (let number = 0; number < KEYS; number++) state.apply(state.engine.judge(updateOf(number)));
  state.commit();
  const updates = Array.from({ length: GROUP }, (_, number) => updateOf(number));
  // Enough for each write to be later than the one before it of its key, which it then replaces.
  let next = KEYS;
  const query = queryOf(0, timestampAfter(1));
  return [
    {
      name: 'check arguments of set, with digest',
      unit: 'update',
      round: () => {
        for (const update of updates) state.engine.judge(update);
        return GROUP;
      },
    },
    {
      name: `execute set, ${GROUP} a transaction`,
      unit: 'update',
      round: () => {
        for (const { session, n, stamp, operation, args, user } of updates) {
          const later = { physicalMs: stamp.physicalMs + next, logical: 0 };
          state.apply({ session, n, digest: '', stamp: later, operation, args, user });
        }
        next += GROUP;
        state.commit();
        return GROUP;
      },
    },
    {
      name: 'answer get',
      unit: 'query',
      round: () => {
        for (let count = 0; count < GROUP; count++) state.read(query);
        return GROUP;
      },
    },
  ];
}
