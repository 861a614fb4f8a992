/** Forced tables migrate at one position of the log (rule N7). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

const UNIQUE = 'CREATE UNIQUE INDEX emails ON people (email)';
const people = (more = ''): string =>
  `CREATE TABLE people (name TEXT PRIMARY KEY, email TEXT${more}) WITHOUT ROWID`;

const club = (forced: string, more: object = {}): Service =>
  defineService({
    ...{ name: 'club', version: 1, schema: { forced } },
    tables: { visits: { key: { id: z.string() } } },
    queries: {
      all: { about: '', args: z.object({}), run: (db) => db.all('SELECT * FROM people') },
    },
    updates: {
      leave: {
        ordering: 'forced',
        args: z.object({ name: z.string() }),
        apply: (db, { name }) => db.run('DELETE FROM people WHERE name = ?', [name]),
      },
      join: {
        ...{
          about: '',
          ordering: 'forced',
          args: z.object({ name: z.string(), email: z.string() }),
        },
        apply: (db, { name, email }) =>
          db.run('INSERT INTO people (name, email) VALUES (?, ?)', [name, email]),
      },
    },
    ...more,
  });

const LOG_LIMIT = 16;

const first = club(people());
const second = club(`${people(', host TEXT')}; ${UNIQUE}`, {
  version: 2,
  tables: { calls: { key: { id: z.string() } } },
  migrations: {
    2: `ALTER TABLE people ADD COLUMN host TEXT; ALTER TABLE visits RENAME TO calls;
      UPDATE people SET host = substr(email, instr(email, '@') + 1); ${UNIQUE}`,
  },
});

describe('a migration of forced tables', function () {
  this.timeout(60_000);
  let world: World;
  beforeEach(async () => {
    world = new World({
      seed: 1,
      service: first,
      replicas: 3,
      frontends: 1,
      trace: false,
      tuning: { logLimit: LOG_LIMIT },
    });
    await world.start();
    await join('ann', 'ann@a');
  });
  afterEach(() => world.close());

  const connect = () => world.client(['fe-1'], { user: 'ann' });
  const join = async (name: string, email: string) =>
    world.until((await connect()).update('join', { name, email }).then(() => 'done', String));

  async function restart(name: string, service: Service, how: 'shutDown' | 'crash' = 'shutDown') {
    const replica = world.replica(name);
    await world.until(replica[how]());
    replica.service = service;
    await world.until(replica.start());
    await world.run(8000);
  }

  it('refuses the start over a duplicate, and leaves the data to the earlier build', async () => {
    await join('annie', 'ann@a');
    await restart('rm-2', second);
    expect(world.halted.splice(0).join()).to.match(
      /^rm-2: .*"email":"ann@a".*UNIQUE.*the data are unchanged/,
    );
    await restart('rm-2', first, 'crash');
    expect(await join('anna', 'ann@a')).to.equal('done');
    await expectRest(world, 20_000);
  });

  it('saves nothing while it lacks a majority', async () => {
    for (const name of ['rm-1', 'rm-3']) await world.until(world.replica(name).shutDown());
    await restart('rm-2', second, 'crash');
    expect(world.replica('rm-2').driver?.waitsFor).to.contain('the migration of the forced tables');
    await restart('rm-2', first);
    for (const name of ['rm-1', 'rm-3']) await world.until(world.replica(name).start());
    await world.run(8000);
    expect(await join('annie', 'ann@a')).to.equal('done');
  });

  async function returnFarBehind(): Promise<void> {
    await world.until(world.replica('rm-3').shutDown());
    for (let count = 0; count < 4 * LOG_LIMIT; count++)
      expect(await join(`guest ${count}`, `${count}@g`)).to.equal('done');
    await restart('rm-3', second);
  }

  it('reaches a member that lacks more updates than its log holds', async () => {
    await returnFarBehind();
    expect(world.replica('rm-3').driver?.waitsFor).to.equal(null);
    for (const name of ['rm-1', 'rm-2']) await restart(name, second);
    await expectRest(world, 20_000);
  });

  it('starts such a member again after a refusal and a correction', async () => {
    await join('annie', 'ann@a');
    await returnFarBehind();
    expect(world.halted.splice(0).join()).to.match(/^rm-3: .*UNIQUE.*start that version again/);
    await world.until((await connect()).update('leave', { name: 'annie' }));
    for (const name of ['rm-3', 'rm-1', 'rm-2']) await restart(name, second);
    await expectRest(world, 20_000);
  });

  it('binds the earlier builds too, which restart on the new tables', async () => {
    await restart('rm-2', second);
    expect(await join('annie', 'ann@a')).to.contain('UNIQUE');
    await restart('rm-1', first);
    expect(await join('bob', 'bob@b')).to.equal('done');
    await restart('rm-1', second);
    await restart('rm-3', second, 'crash');
    await expectRest(world, 20_000);
    expect((await world.until((await connect()).query('all', {}))).value).to.deep.equal([
      { name: 'ann', email: 'ann@a', host: 'a' },
      { name: 'bob', email: 'bob@b', host: null },
    ]);
  });
});
