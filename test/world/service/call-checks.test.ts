/** What the `apply` of a logged call would get wrong stops the call before any replica logs it (rule N9). */

import { expect } from 'chai';
import * as z from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import type { Client } from '../../../src/client/api.js';
import { defineService, type HearsayError, refuse } from '../../../src/index.js';
import { withKysely } from '../../../src/kysely.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { openService } from '../../engine/support.js';
import { startWorld, type World } from '../world.js';

const { schema, kysely, all } = withKysely({
  schema: {
    causal: `CREATE TABLE runs (id TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TABLE seats (id TEXT PRIMARY KEY, is_free BOOLEAN, n INTEGER) WITHOUT ROWID`,
  },
});

type Apply = (db: Database, id: string) => unknown;

const note = (db: Database, id: string) => db.run('INSERT OR IGNORE INTO runs VALUES (?)', [id]);
const seat = (db: Database, id: string) =>
  db.run('INSERT INTO seats (id, n) VALUES (?, ?)', [id, id === 'taken' ? 1 : 7]);
const has = (db: Database, id: string) => db.get('SELECT 1 FROM seats WHERE id = ?', [id]);
const touch = (db: Database, id: string) => db.run('UPDATE seats SET n = n WHERE id = ?', [id]);

/** Each drops a refusal for the seat `taken`, and makes none for an id without a seat. */
const CARELESS: Record<string, Apply> = {
  byArgument: (db, id) => [id === 'taken' && refuse('no'), note(db, id)],
  afterWrite: (db, id) => [note(db, id), id === 'taken' && refuse('no')],
  byRead: (db, id) => [has(db, id) && refuse('no'), note(db, id)],
  byLateRead: (db, id) => [note(db, id), has(db, id) && refuse('no')],
  byNoRow: (db, id) => [
    note(db, id),
    db.run('INSERT OR IGNORE INTO seats (id) VALUES (?)', [id]) === 0 && refuse('no'),
  ],
  byManyRows: (db, id) => [
    note(db, id),
    db.run("UPDATE seats SET n = n WHERE ? = 'taken'", [id]) > 1 && refuse('no'),
  ],
  byOtherPath(db, id) {
    if (touch(db, 'nobody') === 0 && touch(db, id) === 1) refuse('no');
    note(db, id);
  },
  byError(db, id) {
    note(db, id);
    try {
      seat(db, id);
    } catch {
      refuse('no');
    }
  },
};

const APPLIES: Record<string, Apply> = {
  ...CARELESS,
  seat,
  returning: (db, id) => (touch(db, id) === 0 ? refuse('no') : note(db, id)),
  slow(db, id) {
    has(db, id);
    note(db, id);
    if (has(db, id) === undefined) spend(() => 3000);
  },
  draining(db, id) {
    while (db.run('DELETE FROM seats WHERE id = (SELECT min(id) FROM seats)') > 0) note(db, id);
  },
  misreading(db, id) {
    const row = kysely.selectFrom('seats').where('id', '=', id);
    const [found] = all(
      db,
      row.select((eb) => eb.fn.coalesce('is_free', 'n').as('v')),
    );
    note(db, String(found?.v));
  },
};

const serviceWith = (tables: Record<string, { key: { id: z.ZodString } }>) =>
  defineService({
    ...{ name: 'hall', schema, tables },
    queries: { runs: { args: z.object({}), run: (db) => db.all('SELECT id FROM runs') } },
    updates: Object.fromEntries(
      Object.entries(APPLIES).map(([name, apply]) => [
        name,
        {
          ...({ ordering: 'causal', logs: 'call', args: z.object({ id: z.string() }) } as const),
          apply(db: Database, { id }: { id: string }) {
            const returned = apply(db, id);
            return name === 'returning' && typeof returned === 'object'
              ? (returned as never)
              : undefined;
          },
        },
      ]),
    ),
  });

for (const [title, service] of [
  ['without declared tables', serviceWith({})],
  ['with a declared table', serviceWith({ others: { key: { id: z.string() } } })],
] as const)
  describe(`a logged call of a service ${title}`, () => {
    let world: World;
    let client: Client;

    const outcomeOf = (name: string, id: string): Promise<string> =>
      client.update(name, { id }).then(
        () => 'done',
        (error: HearsayError) => `${error.definite && error.code}: ${error.message}`,
      );
    const send = (name: string, id: string) => world.until(outcomeOf(name, id));
    const runs = async () =>
      ((await world.until(client.query('runs'))).value as { id: string }[]).map(({ id }) => id);

    beforeEach(async () => {
      world = await startWorld({ service, frontends: 1 });
      client = await world.client([], { user: 'ann' });
      for (const id of ['taken', 'second']) await send('seat', id);
    });

    afterEach(() => world.close());

    it('writes only if its apply makes no refusal', async () => {
      const names = Object.keys(CARELESS);
      const outcomes: Record<string, string[]> = {};
      for (const name of names)
        outcomes[name] = [await send(name, 'taken'), await send(name, name)];
      expect(outcomes).to.deep.equal(
        Object.fromEntries(names.map((name) => [name, ['REFUSED: no', 'done']])),
      );
      expect(await runs()).to.have.members(names);
    });

    it('is judged after the earlier updates of its burst', async () => {
      const burst = [
        outcomeOf('seat', 'a'),
        outcomeOf('byRead', 'a'),
        outcomeOf('byError', 'b'),
        outcomeOf('byError', 'b'),
        outcomeOf('byLateRead', 'c'),
      ];
      const [done, refused] = ['done', 'REFUSED: no'];
      const outcomes = await world.until(Promise.all(burst));
      expect(outcomes).to.deep.equal([done, refused, done, refused, done]);
      expect(await runs()).to.deep.equal(['b', 'c']);
    });

    it('may repeat a statement until no row changes', async () => {
      expect(await send('draining', 'a')).to.equal('done');
      expect(await runs()).to.deep.equal(['a']);
    });

    it('may take longer than a check', async () => {
      const burst = [outcomeOf('slow', 'a'), outcomeOf('byRead', 'taken')];
      expect(await world.until(Promise.all(burst))).to.deep.equal(['done', 'REFUSED: no']);
      expect(await runs()).to.deep.equal(['a']);
    });

    it('is refused for a typed value with two meanings, and only for that value', async () => {
      expect(await send('misreading', 'taken')).to.match(/^REFUSED: .*mixes booleans and numbers/);
      expect(await send('misreading', 'second')).to.equal('done');
      expect(await runs()).to.deep.equal(['7']);
    });
  });

describe('a logged call with a datetime beyond the limit', () => {
  const row = z.object({ id: z.int(), at: z.iso.datetime() });
  const call = { ordering: 'causal', logs: 'call', args: row } as const;
  const service = defineService({
    name: 'visits',
    tables: { visits: { key: { id: z.int() }, columns: { at: row.shape.at } } },
    queries: {},
    updates: {
      put: { ...call, apply: (db, visit) => db.put('visits', visit) },
      move: { ...call, apply: (db, { id, at }) => db.patch('visits', { id }, { at }) },
    },
  });
  const long = { id: 1, at: `2026-02-03T11:00:00.${'1'.repeat(100_000)}Z` };

  it('is refused', async () => {
    const world = await startWorld({ service, frontends: 1 });
    try {
      const client = await world.client([], { user: 'ann' });
      await world.until(client.update('put', { id: 1, at: '2026-02-03T11:00:00Z' }));
      for (const name of ['put', 'move'])
        expect(await world.until(client.update(name, long).catch(String))).to.include(
          'visits.at has a datetime of more than 64 characters',
        );
    } finally {
      await world.close();
    }
  });

  it('replays if an earlier release has logged it', async () => {
    const open = await openService(service);
    open.update('put', long, 'ann');
    expect(open.db.get('SELECT * FROM visits')).to.deep.equal(long);
  });
});

describe('the apply of a logged call', () => {
  it('needs no check if it only writes, or returns its refusal', () => {
    const context = { user: 'ann', id: 's:1', stamp: '000000000001' };
    const { recording } = serviceWith({});
    for (const name of ['seat', 'returning', 'byArgument'])
      expect(recording.mayDropRefusal(name, { id: 'a' }, context), name).to.equal(false);
  });
});
