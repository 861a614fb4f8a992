/** Runs SQL as the operations of a service. */

import { z } from 'zod';
import type { Database, StateDatabase } from '../../src/platform/ports/database.js';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

/** Returns a call of each function of the database, for each number of arguments up to 3. */
export function callsOf(db: StateDatabase): { name: string; count: number; over: string }[] {
  return db
    .all<{ name: string; narg: number; type: string }>('SELECT * FROM pragma_function_list')
    .flatMap(({ name, narg, type }) =>
      (narg < 0 ? [1, 2, 3] : [narg]).map((count) => ({
        name,
        count,
        over: type === 'w' ? 'OVER ()' : '',
      })),
    );
}

type Use = <Result>(work: (db: Database) => Result) => Result;

export interface Bench {
  readonly db: StateDatabase;
  readonly query: Use;
  readonly apply: Use;
}

export async function openBench(forced: string): Promise<Bench> {
  let next: (db: Database) => null = () => null;
  const operation = { about: 'Runs the work', anonymous: true, args: z.object({}) };
  const service = defineService({
    name: 'bench',
    version: 1,
    schema: { forced },
    queries: { read: { ...operation, run: (db) => next(db) } },
    updates: { write: { ...operation, ordering: 'forced', apply: (db) => next(db) } },
  });
  const db = await openSqlDatabase();
  service.createTables(db);
  const using =
    (call: () => unknown): Use =>
    <Result>(work: (db: Database) => Result) => {
      let result: Result | undefined;
      next = (guarded) => {
        result = work(guarded);
        return null;
      };
      call();
      return result as Result;
    };
  const context = { user: '', id: 'test:1', stamp: '1' };
  return {
    db,
    query: using(() => service.query(db, 'read', {}, '')),
    apply: using(() => db.atomically(() => service.applyForced(db, 'write', {}, context))),
  };
}
