/** Spare values merge like declared values, through upgrades, rollbacks and sweeps (rules N14, N15). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { Service } from '../../../src/engine/service/define.js';
import type {
  TableDefinition,
  TableDefinitions,
} from '../../../src/engine/contract/table-definition.js';
import { spareReportOf } from '../../../src/engine/spare/summary.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import { bodyOf, build, Replica, type Write } from './builds.js';

const key = { shop: z.string(), id: z.number() };
const [cents, unitPrice, tip] = [z.int(), z.int().nullable().default(1), z.int().optional()];
const removeBy = [['shop']];

const LAYOUTS: TableDefinitions[] = [
  { plain: { key, columns: { cents } }, counted: { key, columns: { cents }, counters: ['sold'] } },
  {
    plain: { key, columns: { unitPrice, cents }, removeBy },
    counted: { key, columns: { cents, unitPrice }, counters: ['sold', 'seen'] },
    newPlain: { key, columns: { cents, unitPrice } },
    newCounted: { key, columns: { cents }, counters: ['sold'], removeBy },
  },
  {
    plain: { key, columns: { unitPrice, cents, tip }, removeBy },
    counted: { key, columns: { cents, unitPrice, tip }, counters: ['sold', 'seen'], removeBy },
    newPlain: { key, columns: { cents, unitPrice, tip }, removeBy },
    newCounted: { key, columns: { cents, tip }, counters: ['sold', 'seen'], removeBy },
  },
];
const BUILDS = LAYOUTS.map((tables, at) => build(tables, ...Array<string>(at).fill('')));
const [FIRST, , LAST] = BUILDS as [Service, Service, Service];

const small = (max: number) => fc.noBias(fc.nat(max));
const aStep = fc.record({
  method: fc.constantFrom('put', 'ensure', 'patch', 'patch', 'add', 'add', 'remove', 'removeAll'),
  author: small(2),
  id: fc.constantFrom(1, 1, 1, 2.5),
  values: fc.array(fc.constantFrom(undefined, null, 1, 2, 5e12), { minLength: 3, maxLength: 3 }),
  // Equal numbers make second bodies.
  n: small(40),
  // Most numbers name no build, and cause no restart.
  restart: small(7),
  isCall: fc.boolean(),
  sweeps: fc.boolean(),
});
type Step = typeof aStep extends fc.Arbitrary<infer Value> ? Value : never;

function writeOf(name: string, table: TableDefinition, { method, id, values, n }: Step): Write {
  const row = { shop: 'é"', id };
  const cells = Object.keys(table.columns ?? {}).flatMap((column, at) => {
    const value =
      column === 'cents' ? n : column === 'tip' ? (values[at] ?? undefined) : values[at];
    return value === undefined ? [] : [[column, value] as const];
  });
  if (method === 'put' || method === 'ensure')
    return [method, name, { ...row, ...Object.fromEntries(cells) }];
  if (method === 'add' && table.counters)
    return [method, name, row, Object.fromEntries(table.counters.map((each) => [each, n]))];
  if (method === 'removeAll' && table.removeBy) return [method, name, { shop: row.shop }];
  return method === 'remove'
    ? [method, name, row]
    : ['patch', name, row, Object.fromEntries(cells)];
}

describe('a replica that changes its build at random', () => {
  for (const name of Object.keys(LAYOUTS[2] ?? {})) {
    it(`ends with the rows of the last build in stamp order, in the table ${name}`, async () => {
      const database = await openSqlDatabase();
      const property = fc.property(fc.array(aStep, { minLength: 8, maxLength: 14 }), (drawn) => {
        const all = drawn.map((step) => {
          const author = LAYOUTS[step.author]?.[name] ? step.author : 1;
          const write = writeOf(name, LAYOUTS[author]?.[name] as TableDefinition, step);
          const service = author === 0 && step.isCall ? null : (BUILDS[author] as Service);
          return { ...step, body: bodyOf(service, step.n + 1, write) };
        });
        const steps = [...new Map(all.map((step) => [step.body.digest, step])).values()];
        const reference = new Replica(database, LAST);
        for (const { body } of steps.toSorted((one, other) => one.n - other.n))
          reference.engine.apply(body);
        const wanted = reference.rows;
        const replica = new Replica(database, FIRST);
        for (const [at, { body, restart, sweeps }] of steps.entries()) {
          if (BUILDS[restart]) replica.start(BUILDS[restart]);
          if (sweeps)
            replica.engine.forget(
              stampTextFrom(Math.min(...steps.slice(at).map(({ n }) => n + 1))),
            );
          replica.engine.apply(body);
          expect(replica.engine.failures).to.equal(0);
        }
        expect(replica.start(LAST).rows).to.deep.equal(wanted);
        expect(spareReportOf(database)).to.equal(null);
      });
      await fc.assert(property, { numRuns: 15 });
      database.close();
    });
  }
});
