/** The testing kit runs forced updates that read, as the primary does (rule N10). */

import { expect } from 'chai';
import { playService } from '../../../lab/own-service/play.js';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Random } from '../../../src/base/random.js';
import { checkConvergence } from '../../../src/tools/kit/check-convergence.js';
import { library } from '../../engine/recorded/library-service.js';

function makeUpdate(random: Random) {
  const book = random.below(3);
  const [operation, args] = random.pick([
    ['price', { book, cents: 1 }],
    ['lend', { book }],
    ['double', {}],
    ['register', { members: [{ id: String(book), email: random.pick(['a', 'b']) }] }],
  ] as const);
  return { operation, args, user: 'ann' };
}

describe('simulate with transactions', () => {
  it('does not blame the service for a run that the primary discards', async () => {
    expect((await playService(library, { makeUpdate }, 1)).updates).to.be.above(10);
  }).timeout(60_000);

  it('names the promise that a reading update breaks', async () => {
    const promises = {
      'nothing is lent': (ask: (query: string, args: object, user: string) => unknown) =>
        (ask('loans', {}, 'ann') as unknown[]).length === 0,
    };
    expect(await playService(library, { makeUpdate, promises }, 1).catch(String)).to.match(
      /nothing is lent\n\n +#1 +price .*\n +#2 +lend .*\n\n/,
    );
  }).timeout(60_000);
});

describe('checkConvergence with transactions', function () {
  this.timeout(60_000);

  it('executes one decision in every order', async () => {
    const { forced, reorderings } = await checkConvergence(library, { histories: 4, makeUpdate });
    expect(Math.min(forced, reorderings)).to.be.above(10);
  });

  for (const ordering of ['forced', 'causal'] as const) {
    it(`${ordering === 'forced' ? 'trusts' : 'distrusts'} the check of a ${ordering} update`, async () => {
      const desk = defineService({
        name: 'desk',
        tables: { loans: { key: { id: z.string() } } },
        queries: { loans: { args: z.object({}), run: (db) => db.all('SELECT id FROM loans') } },
        updates: {
          lend: {
            ordering: ordering as 'forced',
            args: z.object({}),
            check: (db) => (db.get('SELECT 1 FROM loans') ? refuse('it is out') : undefined),
            apply: (db, _args, { id }) => db.put('loans', { id }),
          },
        },
      });
      const outcome = await checkConvergence(desk, {
        histories: 4,
        makeUpdate: () => ({ operation: 'lend', args: {}, user: 'ann' }),
        promises: { 'one loan': (ask) => ask('loans', {}, 'ann').length <= 1 },
      }).then(() => 'no failure', String);
      expect(outcome).to.include(ordering === 'forced' ? 'no failure' : 'one loan');
    });
  }

  it('shrinks a broken promise to the updates that the transaction has read', async () => {
    const error = await checkConvergence(library, {
      makeUpdate,
      promises: {
        'no fee is doubled': (ask) => ask('loans', {}, 'ann').every(({ cents }) => cents === 1),
      },
    }).then(() => 'no failure', String);
    expect(
      error
        .match(/\b(price|double|lend|register)\b/g)
        ?.slice(0, 4)
        .join(),
      error,
    ).to.equal('price,double,lend');
  });
});
