/**
 * What `db.removeAll` costs for 100,000 rows, and what `removeBy` adds to a write (docs/reference/sql.md).
 *
 *     node dist/bench/remove-all.js
 */

import { z } from 'zod';
import { MemoryStore } from '../lab/sim/hosts/memory-store.js';
import type { Arguments } from '../src/engine/contract/contract.js';
import { defineService } from '../src/engine/service/define.js';
import { defineTable } from '../src/engine/contract/table-definition.js';
import { openPagedDatabase } from '../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../src/engine/sqlite/sql-database.js';
import type { StateDatabase } from '../src/platform/ports/database.js';

const ROWS = 100_000;
const ROWS_A_TICKET = 10;
const ROWS_AN_UPDATE = 1000;
/** The first half only warms up. */
const PUTS = 20_000;
const TENANT = 'acme';

const plain = defineTable({
  key: { tenant: z.string(), ticket: z.int(), id: z.string() },
  columns: { author: z.string(), text: z.string() },
  indexes: [['author']],
});
const comments = defineTable({ ...plain, removeBy: [['tenant'], ['tenant', 'ticket']] });
const TABLE = z.enum(['plain', 'comments', 'counted']);

const service = defineService({
  name: 'desk',
  version: 1,
  tables: { plain, comments, counted: { ...comments, counters: ['likes'] } },
  queries: {},
  updates: {
    fill: {
      about: 'Writes rows',
      ordering: 'causal',
      args: z.object({ table: TABLE, from: z.int(), step: z.int() }),
      apply(db, { table, from, step }) {
        for (let n = from; n < from + ROWS_AN_UPDATE; n += step) {
          const key = { tenant: TENANT, ticket: Math.floor(n / ROWS_A_TICKET), id: `comment-${n}` };
          db.put(table, { ...key, author: `user-${n % 997}`, text: 'x'.repeat(200) });
        }
      },
    },
    drop: {
      about: 'Removes the tenant',
      ordering: 'causal',
      args: z.object({}),
      apply: (db) => db.removeAll('counted', { tenant: TENANT }),
    },
  },
});

type Table = z.output<typeof TABLE>;

/** Measures CPU time, which other processes on the machine disturb less than the clock. */
function cpuMsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

const contextAt = (time: number) => ({ user: '', id: '', stamp: String(time).padEnd(69, '0') });

function run(db: StateDatabase, operation: string, args: Arguments, time: number): void {
  db.atomically(() => service.apply(db, operation, args, contextAt(time)));
  db.commit();
}

function fill(db: StateDatabase, table: Table, time: number, step = 1): void {
  for (let from = 0; from < ROWS; from += ROWS_AN_UPDATE)
    run(db, 'fill', { table, from, step }, time);
}

const print = (line: string): unknown => process.stdout.write(`${line}\n`);

/** Alternates between the tables, so that both see the same machine. */
async function printPuts(): Promise<void> {
  const db = await openSqlDatabase();
  service.createTables(db);
  const totalMs = { plain: 0, comments: 0 };
  for (let from = 0; from < PUTS; from += ROWS_AN_UPDATE) {
    for (const table of ['plain', 'comments'] as const) {
      const ms = cpuMsOf(() => run(db, 'fill', { table, from, step: 1 }, 1));
      if (from >= PUTS / 2) totalMs[table] += ms;
    }
  }
  const [without, withPrefixes] = Object.values(totalMs).map((ms) =>
    ((2000 * ms) / PUTS).toFixed(1),
  );
  print(`a put: ${without} µs without removeBy, ${withPrefixes} µs with two prefixes`);
  db.close();
}

const drop = (db: StateDatabase): void => run(db, 'drop', {}, 2);

/** Each case starts from the rows of time 1, and removes at time 2. */
const CASES: Record<string, (db: StateDatabase) => number> = {
  'rows older than a day'(db) {
    service.forget(db, '2');
    return cpuMsOf(() => drop(db));
  },
  'rows of the last day': (db) => cpuMsOf(() => drop(db)),
  'the trial run at the quota': (db) =>
    cpuMsOf(() => db.growthBy(() => service.apply(db, 'drop', {}, contextAt(2)))),
  'after later puts to a tenth of the rows'(db) {
    fill(db, 'counted', 3, 10);
    return cpuMsOf(() => drop(db));
  },
};

const ENGINES: Record<string, (image: Uint8Array) => Promise<StateDatabase>> = {
  async memory(image) {
    const db = await openSqlDatabase();
    db.load(image);
    return db;
  },
  async pages(image) {
    const db = await openPagedDatabase(new MemoryStore());
    await db.kept?.replace(image, new Uint8Array(1));
    return db;
  },
};

const full = await openSqlDatabase();
service.createTables(full);
fill(full, 'counted', 1);
const image = full.export();
full.close();
for (const [name, measure] of Object.entries(CASES)) {
  for (const [engine, open] of Object.entries(ENGINES)) {
    const db = await open(image);
    print(`${name}, in ${engine}: ${measure(db).toFixed(0)} ms`);
    db.close();
  }
}
await printPuts();
