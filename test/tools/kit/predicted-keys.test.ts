/** The kit warns of a predicted key that may differ at the cluster, and checks `creates` (rule N12). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Random } from '../../../src/base/random.js';
import { defineService } from '../../../src/engine/service/define.js';
import { checkConvergence } from '../../../src/tools/kit/check-convergence.js';
import { COUNTER } from '../../device/counter-service.js';

type Call = readonly [operation: string, args?: object];

async function warningsFor(
  service: Parameters<typeof checkConvergence>[0],
  calls: (random: Random) => Call[],
) {
  const makeUpdate = (random: Random) => {
    const [operation, args] = random.pick(calls(random));
    return { operation, args: { ws: 'w', ...args }, user: random.pick(['ann', 'bob']) };
  };
  const { warnings = [] } = await checkConvergence(service, {
    makeUpdate,
    histories: 2,
    orders: 1,
  });
  return warnings.filter((warning) => warning.includes('another key'));
}

const [ws, text] = [z.string(), z.string()];
const predicted = { ordering: 'forced', predict: true } as const;

const DIARY = defineService({
  ...{ name: 'diary', version: 1 },
  tables: {
    periods: { key: { ws }, columns: { name: text } },
    entries: { key: { ws, name: text } },
  },
  scopes: { ofWs: { by: ['ws'], tables: ['periods', 'entries'], queries: [], allow: () => true } },
  queries: {},
  updates: {
    begin: {
      ordering: 'causal',
      args: z.object({ ws, name: text }),
      apply: (db, row) => db.put('periods', row),
    },
    enter: {
      ...predicted,
      args: z.object({ ws }),
      apply(db, key) {
        const period = db.get<{ name: string }>('SELECT name FROM periods WHERE ws = ?', [key.ws]);
        db.put('entries', { ...key, name: period?.name ?? '' });
      },
    },
    generate: {
      ...predicted,
      args: z.object({ ws, name: text.default(() => crypto.randomUUID()) }),
      apply: (db, row) => db.put('entries', row),
    },
  },
});

describe('checkConvergence with predictions', function () {
  this.timeout(60_000);

  it('warns only of the update whose key is the next number', async () => {
    const warnings = await warningsFor(COUNTER, (random) => [
      ['open'],
      ['book', { seat: random.below(3) }],
      ['sell', { seat: 9, item: random.pick(['tea', 'jam']) }],
      ['priceLatest', { cents: 1 }],
      ['rate', { rate: random.below(3) }],
      ['pay'],
      ['create'],
    ]);
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.match(
      /^open may give its new row of orders .* take the key from the update's id/,
    );
  });

  it('warns of a key that another operation changes, and not of a generated default', async () => {
    const warnings = await warningsFor(DIARY, (random) => [
      ['begin', { name: random.pick(['May', 'June']) }],
      ['enter'],
      ['generate'],
    ]);
    expect(warnings.map((warning) => warning.split(' ')[0])).to.deep.equal(['enter']);
  });

  it('fails if `creates` names no scope', async () => {
    expect(
      await warningsFor(COUNTER, () => [['createWrongly'], ['open']]).catch(String),
    ).to.include('`creates` of the update createWrongly is wrong');
  });
});
