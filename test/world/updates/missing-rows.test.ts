/** The cluster refuses the edit of a missing row (rule N9). */

import { expect } from 'chai';
import { z } from 'zod';
import type { HearsayError } from '../../../src/base/errors.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { World } from '../world.js';

const args = z.object({ id: z.string() });
const causal = { about: '', ordering: 'causal', args } as const;
const forced = { ...causal, ordering: 'forced' } as const;
const MISSING = 'REFUSED: the update edits a row of rows that was removed or never created';
const lateAt = (replica: string) =>
  MISSING.replace('that was', `that has not reached ${replica} yet, or was`);

const service = defineService({
  ...{ name: 'rows', version: 1 },
  schema: {
    forced: 'CREATE TABLE numbers (n INTEGER PRIMARY KEY) WITHOUT ROWID',
    causal: 'CREATE TABLE seen (id TEXT PRIMARY KEY) WITHOUT ROWID',
  },
  tables: {
    rows: { key: args.shape, counters: ['n'] },
    children: {
      key: { parent: z.string() },
      references: [{ columns: ['parent'], table: 'rows', onRemove: 'cascade' }],
    },
  },
  queries: {
    all: {
      about: '',
      args: z.object({}),
      run: (db) => db.all('SELECT id, n FROM rows ORDER BY id'),
    },
  },
  updates: {
    put: { ...causal, apply: (db, key) => db.put('rows', key) },
    remove: { ...causal, apply: (db, key) => db.remove('rows', key) },
    add: { ...causal, apply: (db, key) => db.add('rows', key, { n: 1 }) },
    skip: {
      ...causal,
      apply(db, key) {
        db.add('rows', key, { n: 1 }, { ifMissing: 'skip' });
        db.ensure('rows', { id: 'total' });
        db.add('rows', { id: 'total' }, { n: 1 });
      },
    },
    misspelt: {
      ...causal,
      apply: (db, key) => db.add('rows', key, { n: 1 }, { ifMissing: 'ignore' as 'skip' }),
    },
    barred: {
      ...causal,
      check: () => refuse('barred'),
      apply: (db, key) => db.add('rows', key, { n: 1 }),
    },
    called: {
      ...causal,
      logs: 'call',
      apply(db, key) {
        const { n } = db.get('SELECT 1 AS n') as { n: number };
        db.run('INSERT OR IGNORE INTO seen VALUES (?)', [key.id]);
        db.add('rows', key, { n });
      },
    },
    upsert: {
      ...causal,
      logs: 'call',
      apply(db, key) {
        if (db.run('DELETE FROM seen WHERE id = ?', [key.id]) === 0) db.put('rows', key);
        db.run('INSERT INTO seen VALUES (?)', [key.id]);
        db.add('rows', key, { n: 1 });
      },
    },
    number: {
      ...forced,
      apply(db, key) {
        const n = db.all('SELECT 1 FROM numbers').length + 1;
        db.run('INSERT INTO numbers VALUES (?)', [n]);
        db.add('rows', key, { n: 1 });
        return n;
      },
    },
    readAndAdd: {
      ...forced,
      apply: (db, key) => db.add('rows', key, { n: db.all('SELECT 1 FROM rows').length }),
    },
    adopt: { ...forced, apply: (db, { id }) => db.put('children', { parent: id }) },
  },
});

describe('the edit of a missing row', function () {
  this.timeout(60_000);
  let world: World;
  let ann: Client;

  beforeEach(async () => {
    world = new World({ seed: 1, service, replicas: 5, frontends: 2, trace: false });
    await world.start();
    ann = await world.client(['fe-1'], { user: 'ann' });
  });
  afterEach(() => world.close());

  const start = (operation: string, id: string, client = ann): Promise<unknown> =>
    client.update(operation, { id }).then(
      ({ result }) => result ?? 'done',
      ({ code, message }: HearsayError) => `${code}: ${message.split(';')[0]}`,
    );
  const call: typeof start = (...given) => world.until(start(...given));
  const all = async (): Promise<unknown> => (await world.until(ann.query('all', {}))).value;

  for (const [operation, result] of Object.entries({ add: 'done', called: 'done', number: 1 })) {
    it(`is refused without an effect (${operation})`, async () => {
      expect(await call(operation, 'a')).to.equal(MISSING);
      await call('put', 'a');
      expect(await call(operation, 'a')).to.equal(result);
      expect(await all()).to.deep.equal([{ id: 'a', n: 1 }]);
      await call('remove', 'a');
      expect(await call(operation, 'a')).to.equal(MISSING);
      await expectRest(world, 20_000);
    });

    it(`is not mistaken for the edit of a row that only some replicas have (${operation})`, async () => {
      for (let round = 0; round < 8; round++) {
        const bob = await world.client(['fe-2'], { user: 'bob' });
        const eve = await world.client(['fe-1'], { user: 'eve' });
        // The primary must be able to fetch the row, and gossip is slow enough for a forced update.
        const links =
          operation === 'number' ? [] : between(['fe-1', 'rm-4', 'rm-5'], ['rm-1', 'rm-2', 'rm-3']);
        cut(world, links, 0);
        await call('put', `r${round}`, eve);
        expect(await call(operation, `r${round}`, bob)).to.be.oneOf(['done', round + 1]);
        mend(world, links);
        await expectRest(world, 20_000);
      }
    });
  }

  it('follows the real count of a statement before it refuses a logged call', async () => {
    expect([await call('upsert', 'a'), await call('upsert', 'a')]).to.deep.equal(['done', 'done']);
    expect(await all()).to.deep.equal([{ id: 'a', n: 2 }]);
    await call('remove', 'a');
    expect([await call('upsert', 'a'), await call('upsert', 'a')]).to.deep.equal([
      MISSING,
      MISSING,
    ]);
    await expectRest(world, 20_000);
  });

  it('is judged by another replica, if the asked one has just been cut off', async () => {
    await call('put', 'a');
    for (const replica of ['rm-1', 'rm-2', 'rm-3', 'rm-4', 'rm-5']) {
      await expectRest(world, 20_000);
      const links = between(['fe-1'], [replica]);
      cut(world, links, 0);
      expect(await call('add', 'a')).to.equal('done');
      mend(world, links);
    }
    expect(await all()).to.deep.equal([{ id: 'a', n: 5 }]);
  });

  it('is judged by one replica, if no other answers', async () => {
    await call('put', 'a');
    await expectRest(world, 20_000);
    cut(world, between(['fe-1', 'rm-1'], ['rm-2', 'rm-3', 'rm-4', 'rm-5']), 0);
    expect([await call('add', 'a'), await call('add', 'b')]).to.deep.equal([
      'done',
      lateAt('rm-1'),
    ]);
  });

  for (const only of ['rm-1', 'rm-2'])
    it(`is refused if it is forced, and only ${only} can pass it to the primary`, async () => {
      await expectRest(world, 20_000);
      const others = world.replicas.map(({ name }) => name).filter((name) => name !== only);
      cut(world, between(['fe-1'], others), 0);
      expect(await call('number', 'a')).to.equal(lateAt('the primary'));
    });

  for (const [operation, refusal] of Object.entries({
    number: lateAt('the primary'),
    readAndAdd: lateAt('the primary'),
    adopt: lateAt('the primary').replace('the update edits', 'children (parent) refers to'),
  }))
    it(`is not called removed, if only a minority that is cut off has the row (${operation})`, async () => {
      await expectRest(world, 20_000);
      const bob = await world.client(['fe-2'], { user: 'bob' });
      const links = between(['fe-1', 'rm-4', 'rm-5'], ['fe-2', 'rm-1', 'rm-2', 'rm-3']);
      cut(world, links, 0);
      expect(await call('put', 'a')).to.equal('done');
      expect(await call(operation, 'a', bob)).to.equal(refusal);
      mend(world, links);
      await expectRest(world, 20_000);
      expect(await call(operation, 'a', bob)).to.be.oneOf(['done', 1]);
    });

  it('sees the earlier updates of its burst', async () => {
    const burst = ['put', 'add', 'add', 'called', 'add', 'remove', 'add', 'put', 'add'];
    const ends = await world.until(Promise.all(burst.map((operation) => start(operation, 'a'))));
    expect(ends).to.deep.equal(burst.map((_, at) => (at === 6 ? MISSING : 'done')));
  });

  it('is skipped on request, and needs no row that the update creates', async () => {
    expect(await call('skip', 'a')).to.equal('done');
    expect(await all()).to.deep.equal([{ id: 'total', n: 1 }]);
    expect(await call('misspelt', 'a')).to.include("ifMissing must be 'refuse' or 'skip'");
  });

  it("gets the service's own refusal first", async () => {
    expect(await call('barred', 'a')).to.equal('REFUSED: barred');
  });
});
