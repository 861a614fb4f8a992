/** Rule A27: a replica checks the updates of a burst together, and each check sees the earlier updates. */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import { inWorlds, type World } from '../world.js';

const causal = { about: 'An update', ordering: 'causal' } as const;
const NONE = z.object({});

const shop = defineService({
  ...{ name: 'shop', version: 1 },
  tables: {
    rights: { key: { user: z.string(), n: z.int() }, removeBy: [['user']] },
    sales: { key: { user: z.string() }, counters: ['count'] },
  },
  authorize: (db, { operation, user }) =>
    operation !== 'sell' || db.get('SELECT 1 FROM rights WHERE user = ?', [user])
      ? undefined
      : refuse('no right'),
  queries: {
    sold: {
      about: 'All sales',
      args: NONE,
      run: (db) => Number(db.get('SELECT count FROM sales')?.['count'] ?? 0),
    },
  },
  updates: {
    grant: {
      ...causal,
      args: z.object({ throws: z.boolean().optional(), ms: z.int().optional() }),
      apply(db, { throws, ms }, { user }) {
        for (let n = 0; n < 300; n++) db.put('rights', { user, n });
        if (ms !== undefined) spend(() => ms);
        if (throws === true) throw new Error('a bug');
      },
    },
    revoke: { ...causal, args: NONE, apply: (db, _, { user }) => db.removeAll('rights', { user }) },
    sell: {
      ...causal,
      args: NONE,
      apply(db, _, { user }) {
        db.ensure('sales', { user });
        db.add('sales', { user }, { count: 1 });
      },
    },
  },
});

type Call = readonly [operation: string, args?: Record<string, unknown>];
const sales = (count: number): Call[] => Array.from({ length: count }, () => ['sell']);

async function send(world: World, calls: readonly Call[]) {
  const client = await world.client([], { user: 'ann', timeoutMs: 60_000 });
  const sent = calls.map((call) =>
    client.update(...call).then(
      () => 'done',
      ({ code }: { code: string }) => code,
    ),
  );
  const outcomes = await world.until(Promise.all(sent));
  const { value: sold, timestamp } = await world.until(client.query('sold'));
  return { outcomes: outcomes.join(' '), sold, records: Math.max(...Object.values(timestamp)) };
}

describe('a burst under a rule', () => {
  const inShop = (test: (world: World) => Promise<void>) => inWorlds([1], { service: shop }, test);

  it('is stored in a few records, and each update counts once', () =>
    inShop(async (world) => {
      const { sold, records } = await send(world, [['grant'], ...sales(1000)]);
      expect(sold).to.equal(1000);
      expect(records).to.be.below(30);
    }));

  it('loses and gains a right at the exact update', () =>
    inShop(async (world) => {
      expect(
        await send(world, [
          ['grant'],
          ...sales(3),
          ['revoke'],
          ...sales(2),
          ['grant'],
          ...sales(2),
        ]),
      ).to.include({
        outcomes: 'done done done done done UNAUTHORIZED UNAUTHORIZED done done done',
        sold: 5,
      });
    }));

  it('loses a right to an update whose own check reads no table', () =>
    inShop(async (world) => {
      const calls: Call[] = [['grant'], ['grant'], ['grant'], ['revoke'], ...sales(2)];
      expect(await send(world, calls)).to.include({
        outcomes: 'done done done done UNAUTHORIZED UNAUTHORIZED',
        sold: 0,
      });
    }));

  it('gains no right from an update that throws', () =>
    inShop(async (world) => {
      expect(
        await send(world, [['revoke'], ['revoke'], ['grant', { throws: true }], ...sales(2)]),
      ).to.include({
        outcomes: 'done done REFUSED UNAUTHORIZED UNAUTHORIZED',
        sold: 0,
      });
    }));

  it('completes although an update is too slow for a trial', () =>
    inShop(async (world) => {
      expect(
        await send(world, [['grant'], ...sales(3), ['grant', { ms: 1500 }], ...sales(5)]),
      ).to.include({ sold: 8 });
    }));
});
