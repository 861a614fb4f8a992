/** Members compare their states although the updates never pause (rule A17). */

import { expect } from 'chai';
import { z } from 'zod';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { World } from '../world.js';

const START_REST_MS = 3000;

let draws = 0;

/** No update is idempotent, so a copy that executes one too many or too few has another hash. */
const TILL = defineService({
  name: 'till',
  version: 1,
  schema: {
    causal: 'CREATE TABLE sums (item TEXT PRIMARY KEY, sum INTEGER) STRICT, WITHOUT ROWID',
    forced: 'CREATE TABLE seals (id INTEGER PRIMARY KEY, seal INTEGER) STRICT, WITHOUT ROWID',
  },
  queries: {},
  updates: {
    sell: {
      about: 'Adds to a sum; "draw" adds another amount at each replica, and "bug" fails',
      ordering: 'causal',
      logs: 'call',
      args: z.object({ item: z.string(), amount: z.number() }),
      apply: (db, { item, amount }) => {
        db.run(
          'INSERT INTO sums VALUES (?, ?) ON CONFLICT DO UPDATE SET sum = sum + excluded.sum',
          [item, item === 'draw' ? draws++ : amount],
        );
        if (item === 'bug') throw new Error('a bug');
      },
    },
    seal: {
      about: 'Mixes an amount into a seal that depends on the order',
      ordering: 'forced',
      args: z.object({ amount: z.number() }),
      apply: (db, { amount }) => {
        db.run(
          'INSERT INTO seals VALUES (1, ?) ON CONFLICT DO UPDATE SET seal = (seal * 31 + excluded.seal) % 1000003',
          [amount],
        );
        return null;
      },
    },
  },
});

const inMemory = (): Promise<StateDatabase> => openSqlDatabase();
const onPages = (): Promise<StateDatabase> => openPagedDatabase(new MemoryStore());

describe('members under steady load', function () {
  this.timeout(30_000);
  let world: World;
  let isDone: boolean;
  let writers: Promise<void>[];

  const comparisons = () =>
    world.replicas.flatMap(({ driver }) => driver?.figures.comparisons ?? []);
  const said = (words: string): string[] => world.said.filter((line) => line.includes(words));

  async function write(number: number): Promise<void> {
    const client = await world.client([`fe-${(number % 3) + 1}`], { user: 'ann' });
    const writing = async (): Promise<void> => {
      for (let amount = 1; ; amount++) {
        if (isDone) return;
        if (number === 0) await client.update('seal', { amount });
        else if (amount % 20 > 0) await client.update('sell', { item: `${amount % 7}`, amount });
        else await client.update('sell', { item: 'bug', amount }).catch(() => {});
      }
    };
    writers.push(writing());
  }

  async function start(open: () => Promise<StateDatabase>, distanceMs = 0): Promise<void> {
    // On a slow network, few updates suffice to keep one in flight at all times.
    const network = { minDelayMs: 10, maxDelayMs: 40 };
    const size = { replicas: 3, frontends: 3 };
    world = new World({ seed: 1, service: TILL, ...size, network, trace: false }, open);
    world.network.distanceMs = (from, to) =>
      (from === 'rm-3') === (to === 'rm-3') ? 0 : distanceMs;
    await world.start();
    isDone = false;
    writers = [];
    await world.run(START_REST_MS);
    for (let number = 0; number < 4; number++) await write(number);
    await world.run(2000);
  }

  async function expectCompared(seconds: number): Promise<void> {
    const { cuts } = world;
    for (let second = 0; second < seconds; second++) {
      await world.run(1000);
      for (const { uncomparedMs } of comparisons()) expect(uncomparedMs).to.be.below(3000);
    }
    expect(world.cuts, 'comparisons at a cut').to.be.above(cuts);
    expect(said('DIVERGED')).to.deep.equal([]);
  }

  afterEach(async () => {
    isDone = true;
    await world.until(Promise.all(writers));
    await world.close();
  });

  for (const [where, open, distanceMs] of [
    ['in memory', inMemory, 0],
    ['on pages', onPages, 0],
    ['with a distant member', inMemory, 80],
  ] as const) {
    it(`find equal states equal, and report a difference (${where})`, async () => {
      await start(open, distanceMs);
      await expectCompared(4);
      const client = await world.client(['fe-1'], { user: 'ann' });
      await world.until(client.update('sell', { item: 'draw', amount: 1 }));
      await world.run(3000);
      expect(comparisons().filter(({ differs }) => differs)).to.have.length(6);
      expect(said('DIVERGED')).to.have.length(6);
    });
  }

  it('go on without a member, and with its next start', async () => {
    await start(inMemory);
    await world.crash('rm-1');
    await world.run(4000);
    const second = world.replica('rm-2').driver?.figures.comparisons;
    expect(second?.map(({ uncomparedMs }) => uncomparedMs < 3000)).to.deep.equal([false, true]);
    await world.until(world.startReplica('rm-1'));
    await world.run(3000);
    await expectCompared(2);
  });

  it('warn and keep serving if a copy cannot be taken', async () => {
    await start(async () =>
      Object.assign(await inMemory(), {
        copy: () => {
          throw new RangeError('Array buffer allocation failed');
        },
      }),
    );
    expect(said('cannot compare a copy of the state: Array buffer')).to.have.length.within(1, 3);
    expect(world.halted).to.deep.equal([]);
  });
});
