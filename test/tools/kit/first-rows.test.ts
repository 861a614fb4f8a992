/** Tests begin with plain rows, try a conversion, and see one clock. */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { checkConvergence, type Random, simulate } from '../../../src/testing.js';

const id = z.int();
const clockReadings: number[] = [];

const tillOf = (amount: z.ZodType, migration?: string): Service =>
  defineService({
    name: 'till',
    ...(migration !== undefined && { version: 2, migrations: { 2: migration } }),
    tables: { payments: { key: { id }, columns: { amount }, counters: ['views'] } },
    schema: { forced: 'CREATE TABLE shops (name TEXT PRIMARY KEY) WITHOUT ROWID' },
    queries: {
      all: {
        args: z.object({}),
        anonymous: true,
        run: (db) => db.all('SELECT * FROM payments, shops ORDER BY id'),
      },
    },
    updates: {
      correct: {
        ordering: 'causal',
        args: z.object({ amount: z.string() }),
        check: () => void clockReadings.push(Date.now()),
        apply(db, given, { writeTimeMs }) {
          clockReadings.push(writeTimeMs);
          db.patch(
            'payments',
            { id: 1 },
            { amount: migration ? Number(given.amount) : given.amount },
          );
        },
      },
    },
  });

const EARLIER = tillOf(z.string());
const LATER = tillOf(z.number(), 'ALTER TABLE payments CONVERT amount FROM TEXT TO REAL ELSE 0');
const rowsWith = (amount: string) => ({
  payments: [
    { id: 1, amount: '1' },
    { id: 2, amount, views: 7 },
  ],
  shops: [{ name: 'north' }],
});
const makeUpdate = (random: Random) => ({
  operation: 'correct',
  args: { amount: random.pick(['2', '3.5']) },
  user: 'ann',
});

describe('a test with rows', function () {
  this.timeout(60_000);
  const few = { makeUpdate, histories: 2, updates: 4, earlier: EARLIER };

  it('converts them, and the late writes of the earlier version', async () => {
    const seen = new Set<string>();
    const promises = {
      note: (ask: (query: string) => unknown) =>
        seen.add(JSON.stringify((ask('all') as object[])[1])).size > 0,
    };
    const summary = await checkConvergence(LATER, { ...few, rows: rowsWith('12.50'), promises });
    expect(summary).to.include({ denied: 0 }).and.not.to.have.property('warnings');
    expect([...seen]).to.deep.equal(['{"id":2,"amount":12.5,"views":7,"name":"north"}']);
  });

  it('warns of a value that the conversion would lose', async () => {
    const { warnings } = await checkConvergence(LATER, { ...few, rows: rowsWith('12,50') });
    expect(warnings?.join()).to.include('cannot convert "12,50" of payments.amount');
  });

  it('simulates them, with one clock for check and apply', async () => {
    clockReadings.length = 0;
    await simulate(EARLIER, { makeUpdate, rows: rowsWith('5') }, { seeds: 1 });
    expect(Math.max(...clockReadings) - Math.min(...clockReadings)).to.be.below(100 * 86_400_000);
  });
});
