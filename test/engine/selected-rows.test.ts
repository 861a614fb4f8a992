/** Scopes that select rows by statements, at one replica (rules A40, A43, A46). */

import { expect } from 'chai';
import { z } from 'zod';
import { drawWrites, rowsOfUser, USERS } from '../../lab/sim/releases/sharing/sharing-model.js';
import {
  FIRST_DAY,
  sharingService,
  type Write,
} from '../../lab/sim/releases/sharing/sharing-service.js';
import { SeededRandom } from '../../src/base/random.js';
import { ROWS, type RowsAnswer } from '../../src/base/rows/rows-query.js';
import type { Arguments, Query } from '../../src/engine/contract/contract.js';
import { Engine } from '../../src/engine/engine.js';
import { defineService, inputOfService, type Service } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../src/log/record.js';
import type { TableTracking } from '../../src/platform/ports/database.js';

const SHARING = sharingService(defineService);
const INPUT = inputOfService(SHARING);

const selecting = (tables: string[], by = ['user'], more: object = {}): Service =>
  defineService({
    ...INPUT,
    queries: {
      read: {
        ...(INPUT.queries['read'] as Query),
        needs: ({ key }) => [{ mine: key as Arguments }],
        args: z.object({ key: z.any(), sql: z.string() }),
      },
      ...more,
    },
    scopes: {
      mine: { by, tables, queries: [], allow: () => true },
      others: { by: [], tables: ['comments'], queries: [], allow: () => true },
    },
  } as typeof INPUT);

class Replica {
  readonly engine: Engine;
  readonly tracking: TableTracking;
  #updates = 0;

  static async of(service: Service): Promise<Replica> {
    const database = await openSqlDatabase();
    service.createTables(database);
    return new Replica(new Engine({ service, database }));
  }

  private constructor(engine: Engine) {
    this.engine = engine;
    this.tracking = engine.database.tracking as TableTracking;
  }

  write(...writes: Write[]): void {
    const stamp = { physicalMs: ++this.#updates, logical: 0 };
    const body = { session: 's', n: this.#updates, digest: 'd', user: 'bob', operation: 'write' };
    this.engine.apply({ ...body, args: { writes }, stamp } as unknown as UpdateBody);
  }

  query(operation: string, args: Arguments): unknown {
    const outcome = this.engine.read({ operation, args, user: 'auditor', precondition: null });
    return (outcome as { value: unknown }).value;
  }

  rows(prefix: unknown[], takesWholeKeys = true): RowsAnswer {
    const args = { scope: 'mine', prefix, layouts: {}, takesWholeKeys } as Arguments;
    const answer = this.query(ROWS.name, args) as RowsAnswer;
    return answer.kind === 'preparing' ? this.rows(prefix) : answer;
  }

  /** Returns the statements that `work` has run, and the rows that it has read for devices. */
  costOf(work: () => unknown): { statements: number; plans: string[] } {
    const { database } = this.engine;
    const all = database.all.bind(database);
    const cost = { statements: 0, plans: [] as string[] };
    database.onParameters = () => cost.statements++;
    database.all = <Row>(
      sql: string,
      params?: readonly (string | number | null | Uint8Array)[],
    ) => {
      if (sql.startsWith('WITH'))
        cost.plans.push(
          all<{ detail: string }>(`EXPLAIN QUERY PLAN ${sql}`, params)
            .map(({ detail }) => detail)
            .join(),
        );
      return all<Row>(sql, params);
    };
    work();
    database.all = all;
    return cost;
  }
}

const doc = (id: number, owner: string, more: object = {}): Write => [
  'put',
  'docs',
  { id, owner, title: `title ${id}`, due: FIRST_DAY, price: 'secret', ...more },
];

describe('a scope with statements', () => {
  it('has the rows of a model after any writes, and reports each change to its followers', async () => {
    for (const version of [1, 3]) {
      const replica = await Replica.of(sharingService(defineService, version));
      const random = new SeededRandom(version);
      replica.tracking.follow('!mine/user', true);
      const modelOf = (user: string): string[] =>
        rowsOfUser(replica.engine.database, user, version);
      for (let round = 0; round < 250; round++) {
        const before = USERS.map(modelOf);
        replica.write(...drawWrites(random));
        const changed = replica.tracking.takeChanged();
        for (const [at, user] of USERS.entries()) {
          const rows = modelOf(user);
          if (String(rows) !== String(before[at])) expect(changed).to.include(`!mine/user/${user}`);
          if (random.chance(2, 3)) continue;
          expect(replica.rows([user]), `round ${round}`).to.include({ count: rows.length });
          expect(replica.query('all', { user })).to.deep.equal(rows);
        }
      }
    }
  });

  it('costs the same for an edit and a share, whatever its size and the number of open scopes', async () => {
    const costs = [];
    for (const size of [20, 600]) {
      const replica = await Replica.of(
        selecting([
          'shares',
          'SELECT * FROM docs WHERE id IN (SELECT doc FROM shares)',
          'SELECT * FROM comments WHERE doc = 0 OR doc IN (SELECT id FROM docs)',
        ]),
      );
      for (let id = 1; id <= size; id++) {
        replica.write(
          doc(id, 'cy'),
          ['put', 'shares', { user: 'ann', doc: id }],
          ['put', 'shares', { user: `u${id}`, doc: id }],
        );
        replica.rows([`u${id}`]);
      }
      replica.rows(['ann']);
      for (const grouping of ['!mine/user', '!mine/-']) replica.tracking.follow(grouping, true);
      const change = (title: string): void => {
        replica.write(
          ['patch', 'docs', { id: 1 }, { title }],
          ['remove', 'shares', { user: 'ann', doc: title.length }],
        );
        expect(replica.tracking.takeChanged()).to.have.members(['!mine/user/ann', '!mine/user/u1']);
        replica.rows(['ann']);
      };
      change('ab');
      costs.push(replica.costOf(() => change('abc')).statements);
    }
    expect(costs[1]).to.equal(costs[0]).and.be.within(1, 40);
  });

  it('lists no parents for a lookup by key, and scans no table for a list', async () => {
    const replica = await Replica.of(SHARING);
    const planOf = (sql: string): string =>
      replica.costOf(() => replica.query('read', { user: 'ann', sql })).plans.at(-1) ?? '';
    for (const where of ['id = 1', 'doc = 1'])
      expect(planOf(`SELECT * FROM comments WHERE ${where}`)).to.match(
        /^SEARCH(?!.*(?:LIST|SCAN (?!CONSTANT)))/,
      );
    expect(planOf('SELECT * FROM comments')).to.match(/^SEARCH(?!.*SCAN (?!CONSTANT))/);
  });

  it('compares a range of datetimes by instants, and refuses a bound that is no time', async () => {
    const replica = await Replica.of(
      selecting(
        ['SELECT * FROM docs WHERE docs.owner = :user AND due >= :first AND :end > due'],
        ['user', 'first', 'end'],
      ),
    );
    const dues = [
      '01T23:00:00-02:00',
      '02T01:00:00+03:00',
      '03T01:00:00+02:00',
      '02T23:30:00-01:00',
    ];
    replica.write(...dues.map((due, id) => doc(id, 'ann', { due: `2027-01-${due}` })));
    const key = { user: 'ann', first: '2027-01-02', end: '2027-01-03T09:00:00+09:00[Asia/Tokyo]' };
    expect(replica.query('read', { key, sql: 'SELECT id FROM docs ORDER BY id' })).to.deep.equal([
      { id: 0 },
      { id: 2 },
    ]);
    expect(replica.rows(Object.values(key))).to.include({ count: 2 });
    expect(() => replica.rows(['ann', 'today', key.end])).to.throw(
      '"today" in :first, which is no time',
    );
    expect(() => replica.rows(['ann', 5, key.end])).to.throw('first as text');
  });

  it('shows a query no other row, column or table, also not in an error', async () => {
    const replica = await Replica.of(SHARING);
    replica.write(doc(1, 'ann', { title: '$.a' }), doc(2, 'bob', { title: 'secret' }));
    const read = (sql: string, ...params: number[]) =>
      replica.query('read', { user: 'ann', sql, params });
    for (const sql of [
      'SELECT id FROM main.docs NOT INDEXED',
      'SELECT main.docs.id FROM (main."docs")',
      'WITH docs AS (SELECT docs.id FROM main.docs) SELECT id FROM docs',
      'SELECT id FROM docs main WHERE main.id > 0',
      "SELECT id FROM docs WHERE json_extract('{}', title) IS NULL",
    ])
      expect(read(sql), sql).to.deep.equal([{ id: 1 }]);
    expect(read('SELECT id + ?1 FROM docs', 2)).to.deep.equal([{ 'id + ?1': 3 }]);
    expect(read('SELECT ? + id AS a, ?1 AS b FROM docs', 2)).to.deep.equal([{ a: 3, b: 2 }]);
    expect(read('SELECT DISTINCT * FROM docs'))
      .to.have.nested.property('0')
      .that.has.keys('id', 'owner', 'title', 'due');
    for (const column of ['price', '"price"'])
      expect(() => read(`SELECT ${column} FROM docs`)).to.throw('price');
    expect(() => read('SELECT ? FROM docs')).to.throw(
      'expected 1 parameters, got 0, in SQL: SELECT ?',
    );
  });

  it('quotes no foreign row if its own condition fails', async () => {
    const replica = await Replica.of(
      selecting(["SELECT * FROM docs WHERE json_extract('{}', title) AND owner >= :user"]),
    );
    replica.write(doc(1, 'bob', { title: 'secret' }));
    for (const ask of [
      () => replica.rows(['ann']),
      () => replica.query('read', { key: { user: 'ann' }, sql: 'SELECT 1 FROM docs' }),
    ])
      expect(ask).to.throw(/^(?!.*secret).*fails for a row of docs, with "bad JSON path"/);
  });

  it('tells an empty list of scopes from a forgotten scope, and takes a long list', async () => {
    const count: Query = {
      about: '',
      args: z.object({
        users: z.array(z.string()),
        labels: z.array(z.string()).default([]),
        table: z.string(),
      }),
      needs: ({ users }) => (users as string[]).map((user) => ({ mine: { user } })),
      run: (db, { table }) => db.all(`SELECT 1 FROM ${table as string}`).length,
    };
    const replica = await Replica.of(selecting(['shares'], ['user'], { count }));
    replica.write(
      ['put', 'shares', { user: 'u1100', doc: 1 }],
      ['put', 'shares', { user: 'ann', doc: 1 }],
    );
    const many = Array.from({ length: 1101 }, (_, at) => `u${at}`);
    for (const [users, rows] of [
      [[], 0],
      [many, 1],
    ] as const)
      expect(replica.query('count', { users, table: 'shares' })).to.equal(rows);
    for (const users of [[], ['ann']])
      expect(() => replica.query('count', { users, table: 'comments' })).to.throw(
        'reads comments, which none of its scopes lists',
      );
  });

  it("shares no watch's run between users whose `needs` differ", async () => {
    const own: Query = {
      about: '',
      args: z.object({}),
      needs: (_args, { user }) => [{ mine: { user } }],
      run: (db) => db.all('SELECT doc FROM shares'),
    };
    const replica = await Replica.of(selecting(['shares'], ['user'], { own }));
    replica.write(
      ['put', 'shares', { user: 'ann', doc: 1 }],
      ['put', 'shares', { user: 'bob', doc: 2 }],
    );
    const watch = (user: string): unknown =>
      replica.tracking.recordReads(new Set(), () =>
        replica.engine.read({ operation: 'own', args: {}, user, precondition: null }),
      );
    expect(['ann', 'bob'].map(watch)).to.deep.equal(
      [1, 2].map((doc) => ({ kind: 'value', value: [{ doc }] })),
    );
  });

  it('leaves a page that cannot place whole keys to the cluster', async () => {
    expect((await Replica.of(SHARING)).rows(['ann'], false)).to.deep.equal({ kind: 'foreign' });
    expect((await Replica.of(selecting(['shares']))).rows(['ann'], false)).to.include({
      kind: 'rows',
    });
  });
});

describe('a wrong statement of a scope', () => {
  const own = 'SELECT * FROM docs WHERE owner = :user';
  for (const [sql, message] of [
    ['SELECT * FROM docs JOIN shares ON doc = id', 'has a join or an alias'],
    [`${own} LIMIT 5`, 'has LIMIT'],
    [`${own} AND (id = 1`, 'has unbalanced parentheses'],
    [`${own} AND id BETWEEN 1`, 'has a syntax error'],
    [`${own} AND id NOT IN (SELECT doc FROM shares)`, 'has NOT before a subquery'],
    [`${own} AND due > date('now')`, 'uses date with a value that changes without a write'],
    [`${own} AND due > 'soon'`, 'fails: a datetime is compared with "soon"'],
    [`${own} AND "titel" = 'a'`, 'has titel, which is no column of docs'],
    [`${own} AND id = :doc`, 'has :doc, but `by` gives :user'],
    [`${own} AND id > :user`, 'compares :user with both text and numbers'],
    ['SELECT owner FROM docs WHERE owner = :user', 'must select the key column id'],
    ['SELECT id FROM docs WHERE owner = :user', 'has a condition on docs.owner'],
    ['SELECT * FROM docs WHERE lower(owner) = :user', 'would read all rows for each device'],
    ['SELECT * FROM docs WHERE id IN (SELECT doc FROM comments)', 'has a subquery on comments'],
    [
      'SELECT * FROM docs WHERE title IN (SELECT doc FROM shares)',
      'compares title with doc of shares',
    ],
    [
      `${own}${' AND (id = 1 OR owner = :user)'.repeat(30)}`,
      'gives the scope over 256 alternatives',
    ],
  ] as const)
    it(`stops the start with: ${message}`, () =>
      void expect(() => selecting(['shares', sql])).to.throw(
        `tables[1] of the scope mine ${message}`,
      ));

  it('stops the start if only SQLite knows the mistake', async () => {
    const failure = await Replica.of(selecting([`${own} AND lenght(title) > 1`])).catch(String);
    expect(failure).to.include('tables[0] of the scope mine fails: no such function: lenght');
  });
});
