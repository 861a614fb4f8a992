/** The primary runs a forced `apply` once, and its entry carries the effect (rule N6). */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

describe('a recorded forced update', function () {
  this.timeout(60_000);
  let world: World;
  let runs = 0;

  const shop = defineService({
    ...{ name: 'shop', version: 1 },
    schema: { forced: 'CREATE TABLE seats (seat INTEGER PRIMARY KEY, code) WITHOUT ROWID' },
    tables: { totals: { key: { id: z.int() }, counters: ['sold'] } },
    queries: {
      seats: {
        ...{ about: '', args: z.object({}) },
        run: (db) =>
          db.all(
            'SELECT seat, quote(code) AS code, (SELECT sold FROM totals) AS sold FROM seats ORDER BY seat',
          ),
      },
    },
    updates: {
      book: {
        ...{ about: '', ordering: 'forced', args: z.object({ regrets: z.boolean() }) },
        apply(db, { regrets }) {
          const seat = db.all('SELECT 1 FROM seats').length;
          // Replicas that ran this code would each store another number.
          db.get('INSERT INTO seats VALUES (?, ?) RETURNING seat', [seat, ++runs]);
          db.ensure('totals', { id: 1 });
          db.add('totals', { id: 1 }, { sold: 1 });
          return regrets ? refuse('regretted') : seat;
        },
      },
      odd: {
        ...{ about: '', ordering: 'forced', args: z.object({}) },
        apply(db) {
          const values = [Uint8Array.of(0, 255), 5_000_000_000, null];
          const insert = 'INSERT OR FAIL INTO seats VALUES (1, ?), (2, ?), (2, ?)';
          expect(() => db.run(insert, values)).to.throw('UNIQUE');
          return null;
        },
      },
    },
  });

  beforeEach(async () => {
    runs = 0;
    world = new World({ seed: 1, service: shop, replicas: 3, frontends: 2, trace: false });
    await world.start();
  });
  afterEach(() => world.close());

  const connect = () => world.client(['fe-1'], { user: 'ann' });

  async function seats(): Promise<unknown[]> {
    await expectRest(world, 20_000);
    return (await world.until((await connect()).query('seats', {}))).value as unknown[];
  }

  it('runs once in a crowd, after the earlier updates and without those that refuse', async () => {
    const clients = [];
    while (clients.length < 30) clients.push(await connect());
    const calls = clients.map((client, at) =>
      client.update('book', { regrets: at % 10 === 4 }).then(
        ({ result }) => [result],
        () => [],
      ),
    );
    expect((await world.until(Promise.all(calls))).flat()).to.have.members([...Array(27).keys()]);
    await world.until(world.replica('rm-2').crash());
    await world.until(world.replica('rm-2').start());
    expect(await seats())
      .to.have.length(27)
      .and.nested.property('0.sold', 27);
    expect(runs).to.equal(30);
  });

  it('repeats bytes, large numbers, and what a failed statement has kept', async () => {
    await world.until((await connect()).update('odd', {}));
    expect(await seats()).to.deep.equal([
      { seat: 1, code: "X'00FF'", sold: null },
      { seat: 2, code: '5000000000', sold: null },
    ]);
  });
});
