/** Tables that were forced when their data were created, beside the same tables with merging (rule N17). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodyFrom } from '../../../src/wire/digest.js';
import { bodyOf, build, Replica, type Write } from '../spare/builds.js';

const causal = {
  key: { hall: z.int(), seat: z.int() },
  columns: { name: z.string().default('') },
  counters: ['sold'],
  removeBy: [['hall']],
};
const seats = { ...causal, ordering: 'forced' } as const;
const wider = { ...seats, columns: { ...seats.columns, note: z.string().default('') } };
const KEY = { hall: 1, seat: 1 };

function forcedBuild(tables: TableDefinitions, ...migrations: string[]): Service {
  return defineService({
    ...{ name: 'till', version: migrations.length + 1, tables, queries: {} },
    migrations: Object.fromEntries(migrations.map((sql, at) => [at + 2, sql])),
    updates: {
      call: {
        ordering: 'causal',
        logs: 'call',
        args: z.object({}),
        apply: (db) => db.put('seats', KEY),
      },
      force: {
        ordering: 'forced',
        args: z.object({ writes: z.array(z.any()) }),
        apply(db, { writes }) {
          for (const [method, ...given] of writes as Write[])
            Reflect.apply(Reflect.get(db, method) as () => void, db, given);
        },
      },
    },
  });
}

let n = 0;

/** The first replica decides, and all execute. */
function force(replicas: readonly Replica[], ...writes: Write[]): void {
  const stamp = { physicalMs: ++n, logical: 0 };
  const call = { session: 'session-1' as SessionId, n, operation: 'force', user: 'ann', stamp };
  const body = bodyFrom(call, { writes });
  const [tried] = replicas[0]?.engine.tryForced([body], stamp, () => true) ?? [];
  if (tried?.kind !== 'done') throw new Error(JSON.stringify(tried));
  for (const { engine } of replicas) engine.applyForced({ ...body, decision: tried.decision });
}

const small = fc.integer({ min: 0, max: 1 });
const keys = fc.record({ hall: small, seat: small }, { noNullPrototype: true });
const anyWrite = fc
  .tuple(fc.constantFrom('put', 'ensure', 'patch', 'add', 'remove', 'removeAll'), keys, fc.nat(9))
  .map(([method, key, value]): Write => {
    const row = value < 3 ? { name: `n${value}` } : { note: `n${value}` };
    if (method === 'removeAll') return [method, 'seats', { hall: key.hall }];
    if (method === 'remove') return [method, 'seats', key];
    if (method === 'put' || method === 'ensure') return [method, 'seats', { ...key, ...row }];
    return [method, 'seats', key, method === 'add' ? { sold: value } : row, { ifMissing: 'skip' }];
  });

describe('a table that was forced from the start', () => {
  let databases: [SqlDatabase, SqlDatabase, SqlDatabase];
  before(async () => {
    const open = () => openSqlDatabase();
    databases = [await open(), await open(), await open()];
  });
  after(() => databases.forEach((database) => database.close()));

  const recentWrites = ({ database }: Replica) =>
    database.get('SELECT count(*) AS n FROM hearsay_writes')?.['n'];

  it('gets the rows that merging gives, also in a build that lacks a column, and keeps no write times', async () => {
    const [first, second] = [forcedBuild({ seats }), forcedBuild({ seats: wider }, '')];
    await fc.assert(
      fc.property(fc.array(fc.array(anyWrite, { maxLength: 4 }), { maxLength: 12 }), (updates) => {
        const plain = new Replica(databases[0], first).start(second);
        const narrow = new Replica(databases[1], first);
        const merged = new Replica(databases[2], build({ seats: causal })).start(second);
        for (const writes of updates) force([plain, narrow, merged], ...writes);
        expect(plain.rows).to.deep.equal(merged.rows);
        expect(narrow.start(second).rows).to.deep.equal(merged.rows);
        expect([plain, narrow].map(recentWrites)).to.deep.equal([0, 0]);
      }),
      { numRuns: 30 },
    );
  });

  it('wraps a counter at 64 bits', () => {
    const replica = new Replica(databases[0], forcedBuild({ seats }));
    force([replica], ['put', 'seats', KEY]);
    replica.database.run('UPDATE seats SET sold = 9223372036854775807');
    force([replica], ['add', 'seats', KEY, { sold: 2 }]);
    expect(replica.database.get('SELECT CAST(sold AS TEXT) AS sold FROM seats')).to.deep.equal({
      sold: '-9223372036854775807',
    });
  });

  it('stays plain under a new name, while a table of a later release merges', () => {
    const replica = new Replica(databases[0], forcedBuild({ seats }));
    replica.start(
      forcedBuild({ chairs: seats, stools: seats }, 'ALTER TABLE seats RENAME TO chairs'),
    );
    force([replica], ['put', 'chairs', KEY]);
    expect(recentWrites(replica)).to.equal(0);
    force([replica], ['put', 'stools', KEY]);
    expect(recentWrites(replica)).to.be.above(0);
  });

  it('fails a logged call that writes it', () => {
    const replica = new Replica(databases[0], forcedBuild({ seats }));
    const stamp = { physicalMs: ++n, logical: 0 };
    const call = { session: 'session-1' as SessionId, n, operation: 'call', user: 'ann', stamp };
    const body = bodyFrom(call, {});
    replica.engine.apply(body);
    expect(replica.engine.failed.errorOf(body)).to.include('only a forced update may write');
    expect(replica.rows).to.deep.equal([[]]);
  });

  it('refuses a start without its ordering, and fails the write of a front end with that build', () => {
    const [replica, loose] = [
      new Replica(databases[0], forcedBuild({ seats })),
      build({ seats: causal }),
    ];
    expect(() => replica.start(loose)).to.throw("restore its `ordering: 'forced'`");
    const body = bodyOf(loose, 1, ['put', 'seats', KEY]);
    replica.engine.apply(body);
    expect(replica.engine.failed.errorOf(body)).to.include('only forced updates can write seats');
    expect(replica.rows).to.deep.equal([[]]);
  });
});
