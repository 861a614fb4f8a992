/** The rule and the check of a forced update belong to its transaction (rule N10). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { HearsayError } from '../../../src/base/errors.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { BranchScene } from '../branches/branch-scene.js';
import type { World } from '../world.js';

const [shop, name] = [z.string(), z.string()];
const COPY = z.object({ shop, copy: z.int() });
const loans = { key: { shop, id: name }, columns: { copy: z.int() } };

const unlessIn = (table: string) => (db: Database, args: { copy: number }) =>
  db.get(`SELECT 1 FROM ${table} WHERE copy = ?`, [args.copy]) ? refuse('it is out') : undefined;

const lendingFrom = (table: string) =>
  ({
    ordering: 'forced',
    args: COPY,
    check: unlessIn(table),
    apply: (db: Database, loan: object, { id }: { id: string }) =>
      (db as MergedDatabase<Record<string, typeof loans>>).put(table, {
        ...(loan as z.output<typeof COPY>),
        id,
      }),
  }) as const;

const service = defineService({
  name: 'rental',
  tables: {
    forced_loans: { ...loans, ordering: 'forced' },
    causal_loans: loans,
    shop_loans: { ...loans, ordering: 'forced', home: 'shop' },
    banned: { ordering: 'forced', key: { name } },
    copies: { key: { copy: z.int() } },
  },
  schema: { forced: 'CREATE TABLE sql_loans (id PRIMARY KEY, copy) WITHOUT ROWID' },
  authorize: (db, { user }) =>
    db.get('SELECT 1 FROM banned WHERE name = ?', [user]) ? refuse('you are banned') : undefined,
  queries: {},
  updates: {
    forced: lendingFrom('forced_loans'),
    causal: lendingFrom('causal_loans'),
    quickly: { ...lendingFrom('causal_loans'), checkConsistency: 'causal' },
    atShop: { ...lendingFrom('shop_loans'), home: 'shop' },
    sql: {
      ...lendingFrom('sql_loans'),
      apply: (db, { copy }, { id }) =>
        void db.run('INSERT INTO sql_loans VALUES (?, ?)', [id, copy]),
    },
    buy: { ordering: 'causal', args: COPY, apply: (db, { copy }) => db.put('copies', { copy }) },
    ifBought: {
      ...lendingFrom('forced_loans'),
      check: (db, { copy }) =>
        db.get('SELECT 1 FROM copies WHERE copy = ?', [copy]) ? undefined : refuse('no such copy'),
    },
    ban: {
      ordering: 'forced',
      args: z.object({ name }),
      apply: (db, row) => db.put('banned', row),
    },
  },
});

describe("a forced update's check", function () {
  this.timeout(60_000);
  let scene: BranchScene;
  let world: World;
  afterEach(() => world.close());

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    scene = new BranchScene({ service, branches: 0, ...init });
    ({ world } = scene);
    await world.start();
    await world.run(3000);
  }

  const clientsAt = async (one: string, other: string): Promise<Client[]> => [
    await scene.clientAt(one, { user: 'ann' }),
    await scene.clientAt(other, { user: 'bob' }),
  ];

  async function outcomesOf(calls: readonly Promise<unknown>[]): Promise<string[]> {
    const failed = ({ code, message }: HearsayError) => `${code} ${message}`;
    const endings = calls.map((call) => call.then(() => 'done', failed));
    return (await world.until(Promise.all(endings))).sort();
  }

  async function expectOneLoanEach(tills: readonly Client[], operation: string): Promise<void> {
    for (let copy = 1; copy <= 5; copy++) {
      const calls = tills.map((till) => till.update(operation, { shop: 'br-1', copy }));
      expect(await outcomesOf(calls)).to.deep.equal(['REFUSED it is out', 'done']);
    }
  }

  for (const [operation, table] of [
    ['forced', 'a forced table'],
    ['causal', 'a causal table'],
    ['quickly', 'a causal table, at the level causal'],
    ['sql', 'an SQL table'],
  ] as const) {
    it(`lends one copy once if it reads ${table}`, async () => {
      await start();
      await expectOneLoanEach(await clientsAt('rm-1', 'rm-2'), operation);
    });
  }

  it('lends one copy once at a home without its link', async () => {
    await start({ replicas: 1, branches: 1 });
    const tills = await clientsAt('br-1', 'br-1');
    await scene.cutOff('br-1');
    await expectOneLoanEach(tills, 'atShop');
  });

  it('refuses nothing because the primary lacks a causal write', async () => {
    await start({ replicas: 5, tuning: { gossip: 'off' } });
    for (const [copy, { name: site }] of world.replicas.entries()) {
      const [buyer, lender] = (await clientsAt(site, site)) as [Client, Client];
      await world.until(buyer.update('buy', { shop: site, copy }));
      await world.until(lender.update('ifBought', { shop: site, copy }));
    }
  });

  it('includes the rule, so two users cannot ban each other', async () => {
    await start();
    const [ann, bob] = (await clientsAt('rm-1', 'rm-2')) as [Client, Client];
    const bans = [ann.update('ban', { name: 'bob' }), bob.update('ban', { name: 'ann' })];
    expect(await outcomesOf(bans)).to.deep.equal(['UNAUTHORIZED you are banned', 'done']);
  });
});
