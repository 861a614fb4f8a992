/** The kit on an application whose updates need the ids and results of earlier updates. */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import { checkConvergence, simulate, type Workload } from '../../../src/testing.js';

const text = z.string();
const service = defineService({
  ...{ name: 'flats' },
  tables: {
    groups: { key: { group: text }, columns: { code: text } },
    expenses: {
      key: { group: text, id: text },
      columns: { cents: z.int() },
      references: [{ columns: ['group'], table: 'groups', onRemove: 'cascade' }],
    },
  },
  queries: {
    lowest: {
      args: z.object({}),
      run: (db) => Number(db.get('SELECT min(cents) AS n FROM expenses')?.['n']),
    },
  },
  updates: {
    create: {
      ordering: 'forced',
      args: z.object({}),
      apply: (db, _, { id }) => (db.put('groups', { group: id, code: `${id}!` }), `${id}!`),
    },
    join: {
      ordering: 'forced',
      args: z.object({ code: text }),
      apply: (db, { code }) =>
        db.get('SELECT 1 FROM groups WHERE code = ?', [code]) ? null : refuse('no such code'),
    },
    add: {
      ordering: 'causal',
      args: z.object({ group: text, cents: z.int() }),
      apply: (db, row, { id }) => db.put('expenses', { ...row, id }),
    },
    close: {
      ordering: 'causal',
      args: z.object({ group: text }),
      apply: (db, key) => db.remove('groups', key),
    },
  },
});

type Flats = Workload<typeof service>;
const user = 'ann';
const create = { operation: 'create', args: {}, user } as const;
const promises: NonNullable<Flats['promises']> = {
  'no expense is negative': (ask) => ask('lowest', {}, user) >= 0,
};

const KITS = {
  checkConvergence: (workload: Flats) =>
    checkConvergence(service, { ...workload, histories: 3, orders: 1 }),
  simulate: (workload: Flats) => simulate(service, workload, { seeds: 2 }),
};

for (const [name, run] of Object.entries(KITS)) {
  describe(`${name} with members`, function () {
    this.timeout(120_000);
    const emit = process.emitWarning.bind(process);
    before(() => void (process.emitWarning = () => {}));
    after(() => void (process.emitWarning = emit));

    it('warns of an operation that has never succeeded', async () => {
      const add = { operation: 'add', args: { group: 'flat', cents: -5 }, user } as const;
      const { warnings } = await run({
        makeUpdate: (random) => random.pick([create, add]),
        promises,
      });
      expect(warnings?.join('\n')).to.match(/^add has never succeeded[^\n]*$/);
    });

    it('gives the ids and results of the first updates', async () => {
      const workload = (cents: number): Flats => ({
        begin: [
          create,
          (done) => ({ operation: 'join', args: { code: done('create')[0]?.result ?? '' }, user }),
        ],
        makeUpdate: (random, done) => ({
          operation: 'add',
          args: { group: random.pick(done('create')).id, cents },
          user,
        }),
        promises,
      });
      expect(await run(workload(5)))
        .to.include({ denied: 0 })
        .and.not.to.have.property('warnings');
      expect(await run(workload(-5)).catch(String)).to.include('no expense is negative');
    });

    it('names a first update that fails', async () => {
      const begin = [{ operation: 'join', args: { code: '' }, user } as const];
      expect(await run({ begin, makeUpdate: () => create }).catch(String)).to.include(
        'the update join in `begin` has not succeeded: no such code',
      );
      const makeUpdate: Flats['makeUpdate'] = (random, done) => ({
        operation: 'join',
        args: random.pick(done('join')).args,
      });
      expect(await run({ begin, makeUpdate }).catch(String)).to.include('join in `begin`');
    });

    it('passes the second argument also to a workload without begin', async () => {
      const makeUpdate: Flats['makeUpdate'] = (_, done) => (done('create'), create);
      expect((await run({ makeUpdate })).updates).to.be.above(0);
    });
  });
}

describe('checkConvergence with references', () => {
  it('warns of the orphans that concurrent updates leave, unless the workload allows them', async () => {
    const workload: Flats = {
      begin: [create, create, create],
      makeUpdate(random, done) {
        const { id: group } = random.pick(done('create'));
        return random.chance(1, 5)
          ? { operation: 'close', args: { group }, user }
          : { operation: 'add', args: { group, cents: 1 }, user };
      },
    };
    const { warnings } = await KITS.checkConvergence(workload);
    expect(warnings?.join()).to.include('of expenses refers to a missing row of groups');
    expect(await KITS.checkConvergence({ ...workload, allowOrphans: true })).not.to.have.property(
      'warnings',
    );
  });
});
