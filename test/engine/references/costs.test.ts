/** Searches and removals read only the rows of their job (rule N20). */

import { expect } from 'chai';
import { z } from 'zod';
import { countOrphans } from '../../../src/engine/merged/references/orphans.js';
import type { Reference } from '../../../src/engine/merged/table.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { OneReplica, serviceOf } from './one-replica.js';

const text = z.string();
const serviceWith = (onRemove: 'cascade' | 'refuse') =>
  serviceOf({
    customers: { key: { tenant: text, id: text } },
    orders: {
      key: { tenant: text, id: text },
      columns: { customer: text, day: z.int().default(0) },
      indexes: [['tenant', 'customer', 'day']],
      removeBy: [[]],
      references: [{ columns: ['tenant', 'customer'], table: 'customers', onRemove }],
    },
    lines: {
      key: { tenant: text, sale: text, no: z.int() },
      references: [{ columns: ['tenant', 'sale'], table: 'orders', onRemove: 'cascade' }],
    },
  });

describe('the cost of a reference', () => {
  let db: SqlDatabase;
  beforeEach(async () => void (db = await openSqlDatabase()));
  afterEach(() => db.close());

  function begin(onRemove: 'cascade' | 'refuse', orders: number) {
    const service = serviceWith(onRemove);
    const replica = new OneReplica(db, service);
    db.exec(`INSERT INTO customers VALUES ('acme', 'ann'), ('acme', 'bob');
      WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${orders})
      INSERT INTO orders SELECT 'acme', printf('%08x-0000-4000-8000-000000000000', i), 'ann', 0 FROM n;
      INSERT INTO lines SELECT tenant, id, 1 FROM orders;
      INSERT INTO orders VALUES ('acme', 'last', 'bob', 0)`);
    return { service, replica };
  }

  /** Returns how the statements of `work` search the orders. */
  function searchesIn(work: () => void): string[] {
    const statements = new Map<string, readonly unknown[]>();
    const execute = Reflect.get(db, 'execute') as (...call: unknown[]) => unknown;
    Reflect.set(db, 'execute', (sql: string, params: unknown[], ...rest: unknown[]) => {
      if (/FROM ["[]orders/.test(sql) && !sql.startsWith('EXPLAIN')) statements.set(sql, params);
      return execute.call(db, sql, params, ...rest);
    });
    work();
    Reflect.deleteProperty(db, 'execute');
    return [...statements].map(([sql, params]) => {
      const step = db.get(`EXPLAIN QUERY PLAN ${sql}`, params as string[]);
      return /\(.*\)/.exec(String(step?.['detail']))?.[0] ?? 'all rows';
    });
  }

  it('reads one slice of keys for each step of the search for orphans', () => {
    const { service } = begin('refuse', 11_000);
    const reference = service.recording.references[0] as Reference;
    const searches = searchesIn(() => void [...countOrphans(db, reference)]);
    expect(searches).to.include('((tenant,id)>(?,?) AND (tenant,id)<(?,?))');
    expect(searches.join()).not.to.match(/tenant[<>]/);
  });

  for (const onRemove of ['cascade', 'refuse'] as const)
    it(`reads only the children of a removed row, with ${onRemove}`, () => {
      const { replica } = begin(onRemove, 10);
      const remove = () =>
        replica.forced((tried) => tried.remove('customers', { tenant: 'acme', id: 'bob' }));
      expect(searchesIn(remove)[0]).to.equal('(tenant=? AND customer=?)');
    });

  it('deletes by ranges of the key around the rows that survive a removal', () => {
    const orders = begin('refuse', 10).service.recording.tables.get('orders');
    const kept = [
      ['acme', '1'],
      ['acme', 'last'],
    ];
    expect(searchesIn(() => orders?.deleteUnder(db, [], kept)).join()).not.to.match(/tenant[<>]/);
    expect(db.all('SELECT id FROM orders')).to.deep.equal([{ id: 'last' }]);
  });

  it('removes a customer with 5,000 orders in one update', () => {
    const { replica } = begin('cascade', 5000);
    const remove = () =>
      replica.forced((tried) => tried.remove('customers', { tenant: 'acme', id: 'ann' }))[0];
    expect(remove()).to.deep.equal({ kind: 'value', value: null });
    expect(['customers', 'orders', 'lines'].map((table) => replica.rows(table))).to.deep.equal([
      'acme:bob',
      'acme:last:bob:0',
      '',
    ]);
  }).timeout(20_000);
});
