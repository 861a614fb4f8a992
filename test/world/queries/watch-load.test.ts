/** Rule A23: if watched queries cannot keep up, screens lag and updates do not. */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { startWorld, type World } from '../world.js';

let runs = 0;
let slowness: (machine: string) => number;

const count = (db: Database): number => db.all('SELECT id FROM rows').length;

const service = defineService({
  name: 'load',
  version: 1,
  tables: { rows: { key: { id: z.string() } } },
  queries: {
    slow: {
      about: 'Follows the whole table, and takes its time',
      args: z.object({ ms: z.int(), page: z.int() }),
      run(db, { ms }) {
        runs++;
        spend((machine) => ms * slowness(machine));
        return count(db);
      },
    },
    quick: { about: 'Counts the rows', args: z.object({}), run: count },
  },
  updates: {
    add: {
      about: 'Adds a row',
      ordering: 'causal',
      args: z.object({}),
      apply: (db, _, { id }) => db.put('rows', { id }),
    },
  },
});

const USERS = 20;

interface Screen {
  value?: unknown;
}

describe('watches that cannot keep up', function () {
  this.timeout(60_000);
  let world: World;
  let writer: Client;
  let clients: Client[];
  let written: number;

  beforeEach(async () => {
    world = await startWorld({ service, frontends: 2, trace: false });
    for (const replica of world.replicas) replica.codeTakesTime = true;
    writer = await world.client(['fe-1'], { user: 'writer' });
    [clients, written, runs, slowness] = [[], 0, 0, () => 1];
  });

  afterEach(() => world.close());

  /** Starts a watch of the user with this number. */
  function watch(n: number, query: string, args = {}, timeoutMs = 60_000): Screen {
    const client = (clients[n] ??= world.newClient([`fe-${1 + (n % 2)}`], {
      user: `u${n}`,
      timeoutMs,
    }).client);
    const screen: Screen = {};
    const follow = async (): Promise<void> => {
      for await (const { value } of client.watchQuery(query, args)) screen.value = value;
    };
    follow().catch((error: Error) => (screen.value = error.message));
    return screen;
  }

  const crowdOf = (length: number, ms: number): Screen[] =>
    Array.from({ length }, (_, page) => watch(page % USERS, 'slow', { ms, page }));

  async function caughtUp(screens: readonly Screen[], withinMs: number): Promise<void> {
    const behind = (): unknown[] =>
      screens.map(({ value }) => value).filter((value) => value !== written);
    for (let waitedMs = 0; behind().length > 0 && waitedMs < withinMs; waitedMs += 100)
      await world.run(100);
    expect(behind(), `screens without ${written} rows after ${withinMs} ms`).to.deep.equal([]);
  }

  /** Returns the longest wait of so many updates. */
  async function slowestOf(updates: number): Promise<number> {
    let slowestMs = 0;
    for (let n = 0; n < updates; n++) {
      const beganMs = world.scheduler.monotonicMs();
      await world.until(writer.update('add'));
      written++;
      slowestMs = Math.max(slowestMs, world.scheduler.monotonicMs() - beganMs);
      await world.run(100);
    }
    return slowestMs;
  }

  it('delay no update, no other watch and no first answer for long', async () => {
    // One change costs these watches 5 s.
    const crowd = crowdOf(100, 50);
    const quick = watch(0, 'quick');
    await caughtUp(crowd, 40_000);
    expect(await slowestOf(10)).to.be.below(500);
    await caughtUp([quick, watch(0, 'slow', { ms: 50, page: -1 })], 2500);
    expect(crowd.some(({ value }) => value !== written)).to.equal(true);
    await caughtUp(crowd, 40_000);
  });

  it('serve every screen in turn while the updates go on', async () => {
    const crowd = crowdOf(20, 50);
    await caughtUp(crowd, 10_000);
    await slowestOf(40);
    expect(Math.min(...crowd.map(({ value }) => Number(value)))).to.be.above(10);
  });

  it('advance if two replicas race, and one always postpones what the other runs', async () => {
    const causal = { user: 'ann', consistency: 'causal' } as const;
    clients[0] = await world.client(['fe-1'], causal);
    slowness = (machine) => (machine === 'rm-1' ? 1 : machine === 'rm-2' ? 2 : 3);
    const crowd = Array.from({ length: 12 }, (_, page) => watch(0, 'slow', { ms: 40, page }));
    await caughtUp(crowd, 4000);
    expect(runs).to.be.at.most(2 * crowd.length);
  });

  it('let a crowd reconnect together', async () => {
    const crowd = crowdOf(80, 100);
    let losses = 0;
    await caughtUp(crowd, 30_000);
    for (const client of clients) client.on('disconnected', () => losses++);
    world.network.breakConnectionsOf('fe-2');
    expect(await slowestOf(10)).to.be.below(600);
    await caughtUp(crowd, 30_000);
    // No client has left a front end for its silence.
    expect(losses).to.equal(USERS / 2);
  });

  it('name the cause if a first answer cannot come in time', async () => {
    const crowd = Array.from({ length: 30 }, (_, page) =>
      watch(0, 'slow', { ms: 200, page }, 5000),
    );
    await world.run(7000);
    expect(crowd.at(-1)?.value).to.match(/too many watches of slow wait .* add an index/);
  });
});
