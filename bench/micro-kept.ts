/** The same as micro-kv, with the state in PostgreSQL; and with more of it there than is kept in memory. */

import type { StateDatabase } from '../src/platform/ports/database.js';
import { kv } from '../src/services/kv/kv.js';
import { openPostgresDatabase } from '../src/engine/sqlite/pages/postgres-database.js';
import { LonePostgres } from './beside/lone-postgres.js';
import { casesOn } from './micro-kv.js';
import type { MicroCase } from './stopwatch.js';

/** With values of this length some 170 MB, of which a hundred are kept in memory. */
const KEYS = 500_000;
const VALUE_LENGTH = 300;
const ROUND = 64;
/** Prime, so that all keys have their turn, far from each other. */
const STRIDE = 611_953;

export interface KeptKv {
  readonly cases: readonly MicroCase[];
  close(): Promise<void>;
}

/** Null where PostgreSQL is not installed. */
export async function openKeptKv(): Promise<KeptKv | null> {
  const server = await LonePostgres.start();
  if (server === null) return null;
  const [small, large] = [
    await openPostgresDatabase({ url: server.url, schema: 'small' }),
    await openPostgresDatabase({ url: server.url, schema: 'large' }),
  ];
  await fill(large);
  return {
    cases: [...casesOn(small), ...largeCases(large)],
    close: async () => {
      small.close();
      large.close();
      await server.close();
    },
  };
}

async function fill(database: StateDatabase): Promise<void> {
  kv.createTables(database);
  database.run(
    `INSERT INTO entries (key, value, stamp)
     WITH RECURSIVE number (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM number WHERE n < ?)
     SELECT printf('key-%07d', n), printf('"%*d"', ?, n), '' FROM number`,
    [KEYS - 1, VALUE_LENGTH],
  );
  await database.kept?.freeze()(new Uint8Array());
}

function largeCases(database: StateDatabase): MicroCase[] {
  let next = 0;
  const nextKey = (): string => {
    next = (next + STRIDE) % KEYS;
    return `key-${String(next).padStart(7, '0')}`;
  };
  return [
    {
      name: `answer get, one of ${KEYS} keys`,
      unit: 'query',
      round: () => {
        for (let count = 0; count < ROUND; count++) {
          kv.query(database, 'get', { key: nextKey() }, '');
        }
        return ROUND;
      },
    },
  ];
}
