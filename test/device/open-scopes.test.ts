/** How a replica keeps many and large scopes (rule A46), with real engines and without a network. */

import { expect } from 'chai';
import { z } from 'zod';
import { MemorySpool, type Spool } from '../../src/base/byte-source.js';
import { digestOf } from '../../src/base/digest.js';
import { LIMITS } from '../../src/base/limits.js';
import { SeededRandom } from '../../src/base/random.js';
import { ID_DIGITS, RowSet } from '../../src/base/rows/row-set.js';
import { type Holdings, ROWS, type RowsAnswer } from '../../src/base/rows/rows-query.js';
import { defineService } from '../../src/engine/service/define.js';
import { Engine } from '../../src/engine/engine.js';
import { PageCache } from '../../src/engine/scopes/page-cache.js';
import { PagedRows } from '../../src/engine/scopes/paged-rows.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../src/log/record.js';

const [ws, n] = [z.int(), z.int()];

const CELLS = defineService({
  ...{ name: 'cells', version: 1, queries: {} },
  tables: { cells: { key: { ws, n }, columns: { value: z.int() } } },
  scopes: { workspace: { by: ['ws'], tables: ['cells'], queries: [], allow: () => true } },
  updates: {
    put: {
      ...{ about: '', ordering: 'causal', args: z.object({ ws, n }) },
      apply: (db, key) => db.put('cells', { ...key, value: 1 }),
    },
    remove: {
      ...{ about: '', ordering: 'causal', args: z.object({ ws, n }) },
      apply: (db, key) => db.remove('cells', key),
    },
  },
});

const ALL_IDS: Holdings = { held: { after: '', through: 'g', ids: '' } };

class Replica {
  readonly warnings: string[] = [];
  readonly engine: Engine;
  /** The rows that requests have read. */
  reads = 0;
  #updates = 0;

  /** `sizes` has the number of rows of each workspace. */
  static async with(sizes: readonly number[], newSpool?: () => Spool): Promise<Replica> {
    const database = await openSqlDatabase();
    CELLS.createTables(database);
    for (const [at, size] of sizes.entries())
      database.run(
        `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
         INSERT INTO cells SELECT ?, i, 0 FROM n`,
        [size, at],
      );
    return new Replica(database, newSpool);
  }

  private constructor(database: Engine['database'], newSpool?: () => Spool) {
    const arrays = (database.arrays as NonNullable<typeof database.arrays>).bind(database);
    database.arrays = (...statement) => {
      const rows = arrays(...statement);
      this.reads += rows.length;
      return rows;
    };
    const scopeHost = { newSpool, warn: (_: string, line: string) => this.warnings.push(line) };
    this.engine = new Engine({ service: CELLS, database, scopeHost });
  }

  write(operation: 'put' | 'remove', args: { ws: number; n: number }): void {
    const stamp = { physicalMs: ++this.#updates, logical: 0 };
    const body = { session: 's', n: this.#updates, digest: 'd', user: 'bob', operation };
    this.engine.apply({ ...body, args, stamp } as unknown as UpdateBody);
  }

  ask(workspace: number, holdings: Holdings = {}): RowsAnswer {
    const args = { scope: 'workspace', prefix: [workspace], layouts: {}, ...holdings };
    const call = { operation: ROWS.name, args, user: 'ann', precondition: null };
    return (this.engine.read(call) as { value: unknown }).value as RowsAnswer;
  }

  askUntilReady(workspace: number): RowsAnswer {
    let answer = this.ask(workspace);
    while (answer.kind === 'preparing') answer = this.ask(workspace);
    return answer;
  }

  readsOf(work: () => unknown): number {
    const before = this.reads;
    work();
    return this.reads - before;
  }
}

describe('the open scopes of a replica', function () {
  this.timeout(60_000);

  const large = LIMITS.cachedRowIds / 2 + 1000;

  it('read one row for an edit, also beyond the ids in memory and after a flood of small scopes', async () => {
    const spool = new MemorySpool();
    const replica = await Replica.with([large, large], () => spool);
    for (const workspace of [0, 1]) replica.askUntilReady(workspace);
    expect(spool.length).to.be.above(0);
    for (let empty = 2; empty < LIMITS.indexedScopes + 10; empty++) replica.ask(empty);
    for (const workspace of [0, 1, 0, 1]) {
      replica.write('put', { ws: workspace, n: -replica.reads });
      expect(replica.readsOf(() => replica.askUntilReady(workspace))).to.equal(1);
    }
    expect(replica.ask(0)).to.include({ count: large + 2 });
  });

  it('move finished scopes out of memory only while several scans wait', async () => {
    let spools = 0;
    const replica = await Replica.with([12_000, 5000, 5000], () => {
      spools++;
      return new MemorySpool();
    });
    replica.askUntilReady(0);
    replica.ask(1);
    expect(spools).to.equal(0);
    replica.ask(2);
    expect(spools).to.equal(1);
  });

  it('still answer if the temporary file cannot be written', async () => {
    const full = Object.assign(new MemorySpool(), {
      append() {
        throw new Error('the disk is full');
      },
    });
    const replica = await Replica.with([large, large], () => full);
    const [first, , again] = [0, 1, 0].map((workspace) => replica.askUntilReady(workspace));
    expect(again).to.deep.equal(first).and.include({ count: large });
    expect(replica.warnings[0]).to.include('the disk is full');
  });

  it('share a bounded slice of each turn, smallest scope first, and keep no edit waiting', async () => {
    const replica = await Replica.with([9000, 9000, 9000, 9000, 3000, 50]);
    const turn = (work: () => unknown): number => {
      replica.engine.scopes?.onTurnEnded();
      return replica.readsOf(work);
    };
    const askAll = (): RowsAnswer[] => [0, 1, 2, 3, 4].map((workspace) => replica.ask(workspace));
    expect(turn(askAll)).to.be.within(1, 6500);
    expect(replica.ask(0)).to.have.property('pauseMs');
    expect(replica.ask(5)).to.include({ count: 50 });
    replica.write('put', { ws: 5, n: 0 });
    expect(replica.ask(5)).to.include({ count: 51 });
    expect(replica.ask(5, ALL_IDS)).to.include({ kind: 'preparing' });
    turn(() => [replica.ask(0), replica.ask(1)]);
    expect(replica.ask(4)).to.include({ count: 3000 });
    for (let turns = 0; turns < 10; turns++) expect(turn(askAll)).to.be.below(6500);
    expect(replica.ask(3)).to.include({ count: 9000 });
    expect(replica.reads).to.be.below(39_100);
  });

  it("fail only a scope's own requests for a row that cannot be sent", async () => {
    const replica = await Replica.with([2500, 5000]);
    replica.engine.database.run('UPDATE cells SET value = 1e999 WHERE ws = 0 AND n = 2400');
    replica.ask(0);
    expect(replica.askUntilReady(1)).to.include({ count: 5000 });
    expect(() => replica.ask(0)).to.throw('no device can hold');
  });

  it('warn before a scope is too large, read no row of such a scope, and serve it once it fits', async () => {
    const replica = await Replica.with([0.8 * LIMITS.scopeRows + 1, LIMITS.scopeRows + 1]);
    const fill = (): unknown => replica.engine.scopes?.fills.get('workspace');
    expect(fill()).to.equal(0);
    for (const _ of [1, 2]) replica.ask(0);
    expect(fill()).to.be.closeTo(0.8, 0.001);
    const reads = replica.readsOf(() => replica.ask(1));
    expect([reads, replica.ask(1)]).to.deep.equal([
      0,
      { kind: 'foreign', tooLarge: replica.warnings[1] },
    ]);
    expect(replica.warnings.map((line) => line.split(':')[0])).to.deep.equal([
      'the scope workspace [0] has 80% of the 100000 rows or 64 MiB that a device may hold',
      'the scope workspace [1] has more than 100000 rows or 64 MiB, so its queries need the network',
    ]);
    expect(fill()).to.be.above(1);
    replica.write('remove', { ws: 1, n: 1 });
    expect(replica.ask(1)).to.include({ kind: 'preparing' });
  });
});

describe('rows in pages', () => {
  it("equal a device's rows, while pages leave memory and outdated spools are closed", () => {
    const random = new SeededRandom(3);
    const spools: MemorySpool[] = [];
    const cache = new PageCache(() => spools[spools.push(new MemorySpool()) - 1] as Spool);
    const [paged, plain] = [
      new PagedRows({ cache, expectedSize: 0, onLost: (cause) => expect.fail(String(cause)) }),
      new RowSet(),
    ];
    for (let round = 0; round < 120; round++) {
      for (let writes = 0; writes < 20; writes++) {
        const key = JSON.stringify([0, `é\n${random.below(900)}`.padEnd(100)]);
        const id = digestOf(`${round} ${writes}`).slice(0, ID_DIGITS);
        const row = random.chance(1, 5) ? undefined : { key, id, heading: '', text: 'abc' };
        expect(paged.set(key, row)).to.equal(plain.set(key, row?.id));
      }
      const cells = random.pick([24, 384, 500]);
      expect([paged.digest, paged.length]).to.deep.equal([plain.digest, 3 * plain.size]);
      expect(paged.sketch(cells).join()).to.equal(plain.sketch(cells).join());
      cache.trim(300);
    }
    const after = '8'.repeat(ID_DIGITS);
    const ids = [...plain.idsAfter(after)];
    expect([...paged.idsAfter(after)]).to.deep.equal(ids);
    expect(ids.map((id) => paged.keyOf(id))).to.deep.equal(ids.map((id) => plain.keyOf(id)));
    expect(spools.length).to.be.above(1);
    expect(spools[0]?.subarray(0, 1)).to.have.length(0);
  });
});
