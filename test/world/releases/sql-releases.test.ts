/** Releases that change `schema.forced`, while earlier builds still run (rules N6 and N7). */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

const TO_CENTS = 'UPDATE payments SET amount = 100 * amount';
const INDEX = 'CREATE INDEX by_amount ON payments (amount)';

const bank = ({ factor = 1, index = '', migration = null as string | null }): Service =>
  defineService({
    ...{
      name: 'bank',
      ...(migration !== null && { version: 2, migrations: { 2: migration } }),
    },
    schema: {
      forced: `CREATE TABLE payments (id TEXT PRIMARY KEY, amount INTEGER) WITHOUT ROWID; ${index}`,
    },
    queries: {
      euros: {
        args: z.object({}),
        run: (db) => db.all(`SELECT amount / ${factor} AS euros FROM payments`),
      },
      name: { args: z.object({}), run: () => 'bank' },
    },
    updates: {
      pay: {
        ordering: 'forced',
        args: z.object({ count: z.int().default(1), ms: z.int().default(0) }),
        apply(db, { count, ms }, { id }) {
          spend(() => ms);
          const sql = `INSERT INTO payments /* ${'long '.repeat(200)} */ VALUES (?, ?)`;
          for (let n = 0; n < count; n++) db.run(sql, [`${id} ${n}`, 5 * factor]);
          return null;
        },
      },
    },
  });

describe('a release with forced SQL', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(service: Service, branches = 0): Promise<void> {
    world = new World({
      seed: 1,
      service,
      replicas: 3,
      frontends: 1,
      branches,
      members: 'founded',
      trace: false,
    });
    await world.start();
    await world.run(3000);
  }

  async function release(service: Service, names: string): Promise<void> {
    for (const host of names.split(' ').map((name) => world.replica(name))) {
      if (host.isUp) await world.until(host.crash());
      host.service = service;
      await world.until(host.start());
      await world.run(5000);
    }
  }

  const pay = async (args = {}) =>
    world.until(
      (await world.client([], { user: 'ann' }))
        .update('pay', args)
        .catch((error: unknown) => error),
    );
  const ask = async (query: string) =>
    world.until(
      (await world.client([], { user: 'ann' })).query(query, {}).then(({ value }) => value, String),
    );
  async function valuesOf(sql: string): Promise<unknown[]> {
    await world.run(2000);
    return world.replicas.map(({ database }) => Object.values(database?.get(sql) ?? {})[0]);
  }
  const amounts = () => valuesOf('SELECT group_concat(amount) FROM payments');
  const indexes = () => valuesOf("SELECT count(*) FROM sqlite_schema WHERE name = 'by_amount'");

  it('moves the primary to an upgraded member once rows are converted', async () => {
    await begin(bank({}));
    await pay();
    const converting = bank({ factor: 100, migration: TO_CENTS });
    await release(converting, 'rm-3');
    expect(await pay()).to.include({ result: null });
    expect(await amounts()).to.deep.equal(Array(3).fill('500,500'));
    await world.until(world.replica('rm-3').crash());
    await world.run(5000);
    expect(await pay())
      .to.have.property('message')
      .that.includes('migration 2 has changed rows');
  });

  it('lets no earlier build read converted rows', async () => {
    await begin(bank({}));
    await pay();
    await release(bank({ factor: 100, migration: TO_CENTS }), 'rm-3');
    for (let count = 0; count < 6; count++)
      expect(await ask('euros')).to.deep.equal([{ euros: 5 }]);
    await world.until(world.replica('rm-3').crash());
    await world.run(5000);
    expect(await ask('euros')).to.include('migration 2 has changed the rows of payments');
    expect(await ask('name')).to.equal('bank');
  });

  it('lets a branch read no rows that the members have yet to convert', async () => {
    await begin(bank({}), 1);
    const [branch] = world.branches;
    if (branch === undefined) return expect.fail();
    const converting = bank({ factor: 100, migration: TO_CENTS });
    await world.until(branch.shutDown());
    branch.service = converting;
    await world.until(branch.start());
    const read = () => converting.query(branch.database as never, 'euros', {}, 'ann');
    expect(read).to.throw('would misread payments');
    await release(converting, 'rm-3');
    expect(read()).to.deep.equal([]);
  });

  it('submits no migration with quoted text', async () => {
    await begin(bank({}));
    await pay();
    const host = world.replica('rm-3');
    await world.until(host.crash());
    host.service = bank({ migration: 'UPDATE payments SET amount = "amuont"' });
    expect(await world.until(host.start().catch(String))).to.include('"amuont" is no column');
    host.service = bank({});
    await world.until(host.start());
    expect(await amounts()).to.deep.equal(Array(3).fill('5'));
  });

  it('changes the indexes of all members at once, also back', async () => {
    await begin(bank({}));
    await release(bank({ index: INDEX }), 'rm-3');
    expect(await indexes()).to.deep.equal([1, 1, 1]);
    await release(bank({}), 'rm-3');
    expect(await indexes()).to.deep.equal([0, 0, 0]);
  });

  it('keeps the indexes of a later version while one of its members runs', async () => {
    await begin(bank({}));
    await release(bank({ index: INDEX, migration: '' }), 'rm-3 rm-2');
    await release(bank({}), 'rm-1');
    expect(await indexes()).to.deep.equal([1, 1, 1]);
    await release(bank({}), 'rm-3 rm-2');
    expect(await indexes()).to.deep.equal([0, 0, 0]);
  });

  for (const [what, migration] of [
    ['needs', 'UPDATE payments INDEXED BY by_amount SET amount = 0 WHERE amount < 0'],
    ['is blocked by', 'ALTER TABLE payments DROP amount; ALTER TABLE payments ADD amount INTEGER'],
  ]) {
    it(`runs a migration that ${what} an index`, async () => {
      await begin(bank({ index: INDEX }));
      await release(bank({ index: INDEX, migration }), 'rm-3 rm-2 rm-1');
      expect(await pay()).to.include({ result: null });
      expect(await indexes()).to.deep.equal([1, 1, 1]);
    });
  }

  for (const [what, first, edited] of [
    ['another factor', TO_CENTS, TO_CENTS.replace('100', '10')],
    ['a statement in place of none', '', TO_CENTS],
    ['no statement in place of one', TO_CENTS, ''],
  ] as const)
    it(`refuses a migration that has got ${what}, unless a comment names the earlier text`, async () => {
      await begin(bank({}));
      await release(bank({ migration: first }), 'rm-3');
      await release(bank({ migration: `-- Euros so far\n${first}` }), 'rm-3');
      await pay();
      await world.run(2000);
      await world.until(world.replica('rm-3').shutDown());
      const error = await release(bank({ migration: edited }), 'rm-3').catch(String);
      const [, comment] = /EDITED MIGRATION.*"(-- replaces \w+)"/.exec(error ?? '') ?? [];
      expect(comment, String(error)).to.be.a('string');
      await release(bank({ migration: `${comment}\n${edited}` }), 'rm-3');
      expect(await pay()).to.include({ result: null });
    });

  it('logs a repeated statement once', async () => {
    await begin(bank({}));
    await pay({ count: 500 });
    expect(await valuesOf('SELECT count(*) FROM payments')).to.deep.equal([500, 500, 500]);
  });

  it('does not blame `applyMs` for the limit of a trial', async () => {
    await begin(bank({}));
    for (const host of world.replicas) host.codeTakesTime = true;
    expect(await pay({ ms: 3000 }))
      .to.have.property('message')
      .that.includes('2000 ms for a forced update, which applyMs cannot raise');
  });
});
