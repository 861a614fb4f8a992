import { expect } from 'chai';
import { z } from 'zod';
import { defineService, defineUpdate, refuse } from '../../../src/index.js';
import { checkConvergence, simulate } from '../../../src/testing.js';

const args = z.object({ n: z.int() });

const service = defineService({
  name: 'careless',
  schema: { causal: 'CREATE TABLE rows (n INTEGER PRIMARY KEY) WITHOUT ROWID' },
  queries: {},
  updates: {
    add: {
      ordering: 'causal',
      logs: 'call',
      args,
      check: (_db, { n }) => (n === 0 ? refuse('not zero') : undefined),
      apply(db, { n }) {
        db.run('INSERT OR IGNORE INTO rows VALUES (?)', [n]);
        // No run before the log tries this count.
        if (db.run('UPDATE rows SET n = n') === 2) refuse('not two');
      },
    },
    find: defineUpdate({
      about: 'Compiles with a refusal in its lookup',
      ordering: 'causal',
      args,
      lookup: {
        found: z.object({ m: z.int() }),
        look: async ({ n }) => (n > 0 ? { m: n } : refuse('unknown')),
      },
      apply: (_db, { m }) => void m.toFixed(),
    }),
  },
});

const makeUpdate = (random: { below(limit: number): number }) => ({
  operation: 'add' as const,
  args: { n: random.below(3) },
  user: 'ann',
});

describe('a refusal that a logged call drops only in its execution, in the test kit', () => {
  it('fails checkConvergence', async () => {
    const failure = await checkConvergence(service, { makeUpdate, histories: 3 }).catch(String);
    expect(failure).to.include('not two');
  });

  it('fails simulate', async () => {
    expect(await simulate(service, { makeUpdate }, { seed: 1 }).catch(String)).to.include(
      'not two',
    );
  });
});
