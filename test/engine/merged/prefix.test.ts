import { expect } from 'chai';
import { z } from 'zod';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { type Random, SeededRandom } from '../../../src/base/random.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { TableDefinition } from '../../../src/engine/contract/table-definition.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { Quota } from '../../../src/server/replica/state/quota.js';
import { checkConvergence } from '../../../src/testing.js';
import { OpenService, openService, sourceOf } from '../support.js';
import {
  COMMENTS,
  deskService,
  PLAIN_COMMENTS,
  randomDeskWrites,
  specifiedDesk,
  VOTES,
} from './desk.js';
import { randomOrder, type Row, type Write } from './tasks.js';

const DESK = deskService();
const TICKET = { tenant: 'a', ticket: 1 };
const KEY = { ...TICKET, id: 'x' };
const DROP: Write = ['removeAll', 'comments', TICKET];

const put = (key: Row, table = 'comments'): Write => ['put', table, key, { title: 'text' }];
const stampOf = (number: number): string => String(number).padStart(3, '0');
const entriesOf = ({ db }: OpenService): unknown[] => db.all('SELECT * FROM hearsay_writes');

const write = (open: OpenService, time: number, ...writes: Write[]): unknown =>
  open.update('write', { writes }, '', stampOf(time));

const withComments = (comments: TableDefinition, version = 1): Service =>
  deskService({ tables: { comments }, version, migrations: version === 1 ? {} : { 2: '' } });

const ENGINES = {
  'in memory': () => openSqlDatabase(),
  'in pages': () => openPagedDatabase(new MemoryStore()),
};

/** Renames a table, a column of the prefixes and a counter. */
const RENAMED = deskService(
  {
    version: 2,
    migrations: {
      2: `ALTER TABLE votes RENAME TO polls; ALTER TABLE polls RENAME tenant TO firm;
          ALTER TABLE polls RENAME likes TO hits`,
    },
    tables: {
      polls: {
        ...PLAIN_COMMENTS,
        key: { firm: z.string(), ticket: z.int(), id: z.string() },
        counters: ['hits'],
        removeBy: [[], ['firm'], ['firm', 'ticket']],
      },
      comments: COMMENTS,
    },
  },
  (given) => {
    const [method, table, key, values = {}] = given;
    return [table === 'votes' ? [method, 'polls', renamed(key), renamed(values)] : given];
  },
);

const renamed = (row: Row): Row =>
  JSON.parse(JSON.stringify(row).replace('tenant', 'firm').replace('likes', 'hits')) as Row;

const historyOf = (random: Random): Write[][] =>
  Array.from({ length: 14 }, () => randomDeskWrites(random));

/** Executes the updates in a random order, and forgets as early as is allowed. Checks the rows after each update. */
function expectSpecified(first: OpenService, random: Random, migratesAt = Infinity): void {
  const updates = historyOf(random);
  const order = randomOrder(random, updates.length);
  // Forced updates run in their total order, which here is that of their stamps.
  let lastForced = -1;
  let open = first;
  for (const [position, number] of order.entries()) {
    if (position === migratesAt) {
      RENAMED.bringForward(open.db);
      open = new OpenService(RENAMED, open.db);
    }
    const isForced = number > lastForced && random.chance(1, 2);
    if (isForced) lastForced = number;
    open.update(
      isForced ? 'writeForced' : 'write',
      { writes: updates[number] },
      '',
      stampOf(number),
    );
    open.service.forget(open.db, stampOf(Math.min(999, ...order.slice(position + 1))));
    const arrived = updates.filter((_, each) => order.indexOf(each) <= position).flat();
    const [votes = [], comments] = specifiedDesk(arrived);
    expect(
      open.service.visibleState(open.db),
      JSON.stringify({ updates, order, position }),
    ).to.deep.equal([position < migratesAt ? votes : votes.map(renamed), comments]);
  }
  expect(entriesOf(open)).to.deep.equal([]);
}

describe('removal by prefix', function () {
  this.timeout(120_000);

  for (const [engine, openDatabase] of Object.entries(ENGINES)) {
    const opened = async (service: Service): Promise<OpenService> => {
      const db = await openDatabase();
      service.createTables(db);
      db.begin();
      return new OpenService(service, db);
    };

    it(`gives the rows of the order of write times, in every order, ${engine}`, async () => {
      const open = await opened(DESK);
      const random = new SeededRandom(1).child(engine);
      for (let round = 0; round < 100; round++) {
        expectSpecified(open, random);
        for (const table of ['votes', 'comments']) open.db.run(`DELETE FROM ${table}`);
      }
      open.db.close();
    });

    it(`follows renames, wherever in its order a replica migrates, ${engine}`, async () => {
      const random = new SeededRandom(2).child(engine);
      for (let round = 0; round < 15; round++) {
        const open = await opened(DESK);
        expectSpecified(open, random, random.below(14));
        open.db.close();
      }
    });

    it(`tells all keys apart, in the prefix and among later rows, ${engine}`, async () => {
      const texts = ['', 'a', 'a\0b', 'a",', 'a\\', '\ufeffa', '\uffff', '😀', '\ud800', '10', '9'];
      const numbers = [0, 1, -1, 1.5, 10, 0.1 + 0.2, 0.3, 1e21, 5e-324, 2 ** 53 - 1, 2 ** 53 - 2];
      for (const [column, values] of [
        [z.string(), texts],
        [z.number(), numbers],
        [z.boolean(), [false, true]],
      ] as const) {
        const table = { ...COMMENTS, key: { group: column, id: column }, removeBy: [['group']] };
        const [early, late] = [
          await opened(withComments(table)),
          await opened(withComments(table)),
        ];
        const all = values.flatMap((group) => values.map((id) => put({ group, id })));
        const removals = values.map((group): Write => ['removeAll', 'comments', { group }]);
        const isOdd = (_: unknown, index: number): boolean => index % 2 === 1;
        const updates = [all, removals.filter(isOdd), all.filter(isOdd)];
        for (const time of [0, 1, 2]) write(early, time, ...(updates[time] ?? []));
        for (const time of [0, 2, 1]) write(late, time, ...(updates[time] ?? []));
        const kept = all.filter(
          (each, at) => isOdd(each, at) || !isOdd(each, Math.floor(at / values.length)),
        );
        expect(late.service.visibleState(late.db)[0]).to.have.length(kept.length);
        expect(late.hash()).to.equal(early.hash());
        for (const { db } of [early, late]) db.close();
      }
    });

    it(`works at the quota, also if a ticket has no comments, ${engine}`, async () => {
      const open = await opened(DESK);
      write(open, 1, put(KEY, 'votes'));
      open.service.forget(open.db, '~');
      let writes: Write[] = [];
      const growthBy = () =>
        open.db.growthBy(() => open.update('write', { writes }, '', 'z'.repeat(69)));
      const service = { usedBytes: 10_000, growthBy };
      const quota = new Quota({ name: 'rm-1', bytes: 1, service, sink: { say() {} } });
      const isRefused = (...given: Write[]): boolean => {
        writes = given;
        return quota.objectionTo({ operation: 'write' } as UpdateBody) !== undefined;
      };
      expect(isRefused(['removeAll', 'votes', TICKET])).to.equal(false);
      expect(isRefused(['remove', 'votes', KEY], DROP)).to.equal(false);
      expect(isRefused(DROP, put(KEY))).to.equal(true);
      expect(
        Array.from({ length: 10 }, () => isRefused(DROP)),
        'tombstones have a limit',
      ).to.include(true);
      open.db.close();
    });
  }

  it('is tried at the quota on a part of its rows, and then removes them all', async () => {
    const open = await openService(DESK);
    write(open, 1, ...Array.from({ length: 1500 }, (_, id) => put({ ...KEY, id: String(id) })));
    expect(open.db.growthBy(() => write(open, 2, DROP))).to.include({ rows: -1000 });
    write(open, 2, DROP);
    expect(open.db.all('SELECT * FROM comments')).to.deep.equal([]);
  });

  it('adds no statement to a put in a table without counters', async () => {
    const open = await openService(DESK);
    write(open, 1, put(KEY), DROP);
    const { db } = open;
    const run = db.run.bind(db);
    let statements = 0;
    db.run = (sql, params) => (statements++, run(sql, params));
    db.get = db.all = () => expect.fail('a put has read');
    write(open, 2, put(KEY));
    expect(statements).to.equal(2);
  });

  it('passes the test for convergence of the kit', () =>
    checkConvergence(RENAMED, {
      makeUpdate: (random) => ({ operation: 'write', args: { writes: randomDeskWrites(random) } }),
      earlier: DESK,
      histories: 2,
    }));

  it('keeps one entry and no value, also of writes that arrive late', async () => {
    const open = await openService(DESK);
    const writes = (id: string): Write[] => [
      ['ensure', 'votes', { ...KEY, id }, { title: 'secret' }],
      ['patch', 'votes', { ...KEY, id }, { title: 'secret' }],
      ['add', 'votes', { ...KEY, id }, { likes: 1 }],
      ['removeAll', 'votes', { tenant: 'a', ticket: id.length }],
    ];
    write(open, 1, ...writes('first'));
    for (const time of [3, 4]) write(open, time, ['removeAll', 'votes', { tenant: 'a' }]);
    write(open, 2, ...writes('late'));
    expect(open.db.all('SELECT row_key, stamp FROM hearsay_writes')).to.deep.equal([
      { row_key: '["a"]', stamp: '004 00000' },
    ]);
  });

  it('takes the same statements for any number of rows, and seeks them in the key', async () => {
    const open = await openService(DESK);
    write(open, 1, ...Array.from({ length: 2000 }, (_, id) => put({ ...KEY, id: String(id) })));
    write(open, 3, put({ ...KEY, id: '5' }), put({ ...KEY, id: '7' }));
    const { db } = open;
    const run = db.run.bind(db);
    const plans: string[] = [];
    db.run = (sql, params) => {
      if (sql.startsWith('DELETE'))
        plans.push(String(db.get(`EXPLAIN QUERY PLAN ${sql}`, params)?.['detail']));
      return run(sql, params);
    };
    write(open, 2, ['removeAll', 'comments', { tenant: 'a' }]);
    expect(plans.map((plan) => /PRIMARY KEY (.*)/.exec(plan)?.[1])).to.deep.equal([
      '(table_name=? AND row_key>? AND row_key<?)',
      '(table_name=? AND row_key=? AND kind=? AND column_name=?)',
      '(tenant=? AND (ticket,id)<(?,?))',
      '(tenant=? AND (ticket,id)>(?,?) AND (ticket,id)<(?,?))',
      '(tenant=? AND (ticket,id)>(?,?))',
    ]);
  });

  it('works in `seed`, and removes initial data', async () => {
    const service = deskService({
      seed(db) {
        for (const ticket of [1, 2, 3]) db.put('comments', { ...KEY, ticket, title: '' });
        db.removeAll('comments', { tenant: 'a', ticket: 2 } as never);
      },
    });
    const open = await openService(service, sourceOf({}));
    expect(entriesOf(open)).to.deep.equal([]);
    write(open, 1, DROP);
    expect(open.db.all('SELECT ticket FROM comments')).to.deep.equal([{ ticket: 3 }]);
  });

  it('rejects a wrong prefix with the remedy, before it changes anything', async () => {
    const tables = {
      comments: { ...COMMENTS, removeBy: [['tenant', 'ticket']] },
      plain: PLAIN_COMMENTS,
    };
    const open = await openService(deskService({ tables }));
    const mistakes: [string, unknown, string][] = [
      ['comments', { tenant: 'a', ticket: undefined }, 'comments.ticket cannot be undefined'],
      ['comments', { tenant: 'a', ticket: '1' }, 'comments.ticket cannot be "1"'],
      ['comments', { tenant: 'a' }, "takes { tenant, ticket }, not { tenant }: add ['tenant'] to"],
      ['comments', { ticket: 1 }, 'give only leading columns of the key { tenant, ticket, id }'],
      ['comments', { ...KEY, title: '' }, 'give only leading columns'],
      ['comments', KEY, 'for one row, use db.remove'],
      ['comments', undefined, 'not undefined: give only leading columns'],
      ['plain', TICKET, "needs `removeBy`: add ['tenant', 'ticket'] to the table's `removeBy`"],
    ];
    for (const [table, prefix, message] of mistakes)
      expect(() => write(open, 1, ['removeAll', table, prefix as Row])).to.throw(message);
    expect(entriesOf(open)).to.deep.equal([]);
  });

  it('takes no empty list or other object for the prefix of all rows', async () => {
    const open = await openService(DESK);
    for (const prefix of [[], new Map([['tenant', 'a']]), new Date(), Object.create(TICKET)])
      expect(() => write(open, 1, ['removeAll', 'comments', prefix as never])).to.throw('takes {');
  });

  it('is declared by leading columns of the key', () => {
    for (const removeBy of [
      ['tenant'],
      [['ticket']],
      [['ticket', 'tenant']],
      [Object.keys(KEY)],
      true,
    ]) {
      expect(() => withComments({ ...COMMENTS, removeBy: removeBy as never })).to.throw(
        "must list leading columns of the key, as in [['tenant', 'ticket']]",
      );
    }
  });

  it('has types that allow only the declared prefixes', () => {
    const service = defineService({
      ...{ name: 'typed', version: 1, queries: {} },
      tables: {
        votes: { ...VOTES, removeBy: [['tenant'], ['tenant', 'ticket']] },
        plain: PLAIN_COMMENTS,
      },
      updates: {
        drop: {
          ...{ about: '', ordering: 'causal', args: z.object({ ticket: z.int().optional() }) },
          apply(db, { ticket }) {
            db.removeAll('votes', { tenant: 'a' });
            db.removeAll('votes', TICKET);
            // @ts-expect-error: the ticket may be undefined
            expect(() => db.removeAll('votes', { tenant: 'a', ticket })).to.throw();
            // @ts-expect-error: the ticket alone is no prefix
            expect(() => db.removeAll('votes', { ticket: 1 })).to.throw();
            // @ts-expect-error: the whole key is no prefix
            expect(() => db.removeAll('votes', KEY)).to.throw();
            // @ts-expect-error: the table does not allow the empty prefix
            expect(() => db.removeAll('votes', {})).to.throw();
            // @ts-expect-error: the table has no removeBy
            expect(() => db.removeAll('plain', TICKET)).to.throw();
          },
        },
      },
    });
    return openService(service).then((open) => open.update('drop', {}, 'ann'));
  });

  describe('in an existing table', () => {
    it('takes a new version, and meets the writes from before the migration', async () => {
      const before = await openService(withComments(PLAIN_COMMENTS));
      write(before, 1, put(KEY));
      write(before, 4, put({ ...KEY, id: 'later' }));
      expect(withComments(COMMENTS).schemaHash).not.to.equal(before.service.schemaHash);
      expect(() => withComments(COMMENTS).bringForward(before.db)).to.throw(
        'requires `version: 2`\n',
      );
      const open = new OpenService(withComments(COMMENTS, 2), before.db);
      open.service.bringForward(open.db);
      write(open, 3, DROP);
      write(open, 2, put({ ...KEY, id: 'earlier' }));
      expect(open.db.all('SELECT id FROM comments')).to.deep.equal([{ id: 'later' }]);
    });

    it('cannot be withdrawn', async () => {
      const { db } = await openService(withComments(COMMENTS));
      const next = withComments({ ...COMMENTS, removeBy: [[], ['tenant', 'ticket']] }, 2);
      expect(() => next.bringForward(db)).to.throw("`removeBy` of comments must keep ['tenant']");
    });
  });
});
