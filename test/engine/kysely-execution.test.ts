/** Compares typed statements with Kysely's own execution on SQLite, and with the values that were written. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import {
  CamelCasePlugin,
  type Compilable,
  DeduplicateJoinsPlugin,
  type Expression,
  expressionBuilder,
  Kysely,
  type KyselyPlugin,
  ParseJSONResultsPlugin,
  type QueryCreator,
  sql,
  SqliteDialect,
} from 'kysely';
import { jsonArrayFrom, jsonBuildObject, jsonObjectFrom } from 'kysely/helpers/sqlite';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { keepsRows, withKysely } from '../../src/kysely.js';
import type { Database, SqlValue } from '../../src/platform/ports/database.js';

const tree = z.object({
  open: z.boolean(),
  get children() {
    return z.array(tree);
  },
});
const card = z.object({
  home: z.object({ city: z.string(), main: z.boolean() }).meta({ id: 'places/Home' }),
  tree,
  both: z.object({ a: z.boolean() }).and(z.record(z.string(), z.boolean())),
  pair: z.tuple([z.string(), z.boolean()]),
  any: z.json(),
  own: z.custom<unknown[] | boolean | string>(),
  size: z.number(),
  on: z.unknown().transform(Boolean),
});
const typed = withKysely({
  tables: {
    people: {
      key: { id: z.string() },
      columns: {
        is_on: z.boolean().nullable(),
        n: z.int().nullable(),
        word: z.string().nullable(),
        tags: z.array(z.string()).nullable(),
        card,
      },
    },
  },
  schema: {
    forced: `CREATE TABLE seats (id TEXT PRIMARY KEY, is_on BOOLEAN, n INT) WITHOUT ROWID;
      CREATE TABLE options (id INT PRIMARY KEY, is_on BOOLEAN, v JSON, word TEXT) WITHOUT ROWID`,
  },
});
const { tables, schema, all } = typed;

const cardOf = (
  city: string,
  on: boolean,
  any: z.infer<typeof card>['any'],
): z.infer<typeof card> => ({
  ...{ home: { city, main: on }, tree: { open: on, children: [{ open: !on, children: [] }] } },
  ...{ both: { a: on }, pair: [city, on], any },
  ...{ own: on ? [city] : city === '7' || '[]', size: on ? 10 : 9, on },
});
const PEOPLE = [
  { id: '1', is_on: true, n: 15, word: '7', tags: null, card: cardOf('York', true, 1) },
  { id: '2', is_on: null, n: 1, word: '[]', tags: ['a'], card: cardOf('7', false, true) },
  { id: '3', is_on: false, n: null, word: null, tags: [], card: cardOf('{}', true, '[]') },
  { id: '4', is_on: null, n: 0, word: 'tea', tags: null, card: cardOf('true', false, [0]) },
];
type Person = (typeof PEOPLE)[number];

/** Generated statements have no static types. */
type Untyped = Record<
  'people' | 'seats' | 'options' | 'own',
  Record<'id' | 'is_on' | 'n' | 'word' | 'tags' | 'card' | 'v', unknown>
>;
type Builder = QueryCreator<Untyped>;
const kysely = typed.kysely as unknown as Builder;
const eb = expressionBuilder<Untyped, 'people'>();

interface Path extends Expression<unknown> {
  key(name: string): Path;
  at(index: number | string): Path;
}

const pathOf = (
  column: 'card' | 'v' | 'n',
  operator: '->' | '->>' | '->>$',
  steps: readonly (string | number)[],
): Path =>
  steps.reduce(
    (path, step) => (typeof step === 'number' || step === '#-1' ? path.at(step) : path.key(step)),
    eb.ref(column, operator) as unknown as Path,
  );

/** An expression, with its value in JavaScript. */
interface Term {
  readonly sql: Expression<unknown>;
  readonly of: (person: Person) => unknown;
}

const column = (name: keyof Person): Term => ({ sql: eb.ref(name), of: (person) => person[name] });
const constant = (value: unknown): Term => ({ sql: eb.val(value), of: () => value });
const paths = (of: (value: Person['card']) => unknown, ...steps: (string | number)[]): Term[] =>
  (['->', '->>', '->>$'] as const).map((operator) => ({
    sql: pathOf('card', operator, steps),
    of: (person) => of(person.card),
  }));

const LEAVES: readonly Term[] = [
  ...(['is_on', 'n', 'word', 'tags'] as const).map(column),
  ...[false, 15, 'none', ['b'], null].map(constant),
  ...paths(({ home }) => home, 'home'),
  ...paths(({ home }) => home.city, 'home', 'city'),
  ...paths(({ home }) => home.main, 'home', 'main'),
  ...paths((value) => !value.tree.open, 'tree', 'children', 0, 'open'),
  ...paths(({ both }) => both.a, 'both', 'a'),
  ...paths(({ any }) => any, 'any'),
  { sql: pathOf('card', '->>$', ['pair', '#-1']), of: (person) => person.card.pair[1] },
  { sql: eb.fn('length', ['id']), of: () => 1 },
  { sql: eb.fn('nullif', ['n', eb.lit(false)]), of: ({ n }) => n || null },
  { sql: eb('id', 'in', [1, 2]), of: ({ id }) => id <= '2' },
  { sql: eb(sql<string | number>`id`, 'not in', [1, '2']), of: ({ id }) => id > '2' },
  { sql: eb('n', 'in', ['15']), of: ({ n }) => (n === null ? null : n === 15) },
];

const named = (value: Expression<unknown>) => sql`${value}`.as('v');
const isEarly = eb('id', '<=', '2');

const COMBINATIONS: readonly ((a: Term, b: Term) => Term)[] = [
  (a) => a,
  (a, b) => ({ sql: eb.fn('coalesce', [a.sql, b.sql]), of: (row) => a.of(row) ?? b.of(row) }),
  (a, b) => ({
    sql: eb.case().when(isEarly).then(a.sql).else(b.sql).end(),
    of: (row) => (row.id <= '2' ? a : b).of(row),
  }),
  (a, b) => ({
    sql: eb.fn('iif', [eb.lit(false), b.sql, isEarly, a.sql, b.sql]),
    of: (row) => (row.id <= '2' ? a : b).of(row),
  }),
  (a) => ({ sql: kysely.selectNoFrom(named(a.sql)), of: a.of }),
  (a) => ({ sql: jsonBuildObject({ v: a.sql }), of: (row) => ({ v: a.of(row) }) }),
  (a) => ({
    sql: jsonObjectFrom(kysely.selectNoFrom(named(a.sql))),
    of: (row) => ({ v: a.of(row) }),
  }),
  (a) => ({
    sql: jsonArrayFrom(kysely.selectNoFrom(named(a.sql))),
    of: (row) => [{ v: a.of(row) }],
  }),
];

const terms = (depth: number): fc.Arbitrary<Term> =>
  depth === 0
    ? fc.constantFrom(...LEAVES)
    : fc
        .tuple(fc.constantFrom(...COMBINATIONS), terms(depth - 1), terms(depth - 1))
        .map(([combine, a, b]) => combine(a, b));

const select = (builder: Builder, term: Term, id: string) =>
  builder.selectFrom('people').select(named(term.sql)).where('id', '=', id);

/** Each statement returns the value of `a` for one person. */
const STATEMENTS: readonly ((builder: Builder, a: Term, id: string, b: Term) => Compilable)[] = [
  select,
  (builder, a, id) => builder.selectFrom(select(builder, a, id).as('inner')).selectAll(),
  (builder, a, id, b) => select(builder, b, 'nobody').unionAll(select(builder, a, id)),
  (builder, a, id, b) => select(builder, a, id).except(select(builder, b, 'nobody')),
];

const stored = (value: unknown): SqlValue => {
  if (typeof value === 'boolean') return Number(value);
  return Array.isArray(value) ? JSON.stringify(value) : (value as SqlValue);
};

/** Has only public methods, like a service's own wrapper for logging. */
const wrapped = (db: Database): Database => ({ all: db.all.bind(db) }) as Database;

describe('the rows of typed statements', () => {
  let db: SqlDatabase;
  let warnings: string[];
  let work: (guarded: Database) => void = () => {};

  const perform = (guarded: Database): null => {
    work(guarded);
    return null;
  };
  const operation = { about: 'Runs a statement', args: z.object({}) };
  const service = defineService({
    ...{ name: 'typed', version: 1, tables, schema },
    seed(guarded) {
      for (const person of PEOPLE) guarded.put('people', person);
      guarded.run("INSERT INTO seats VALUES ('1', 'false', 15)");
      work(guarded);
    },
    queries: { read: { ...operation, run: perform } },
    updates: {
      write: { ...operation, ordering: 'forced', apply: perform },
      checked: {
        ...operation,
        ordering: 'causal',
        check(guarded) {
          work(guarded);
          return undefined;
        },
        apply() {},
      },
    },
  });

  const applyWork = () =>
    service.applyForced(db, 'write', {}, { user: 'ann', id: 's:1', stamp: '000000000001' });

  function rowsOf(statement: Compilable, part: 'query' | 'check' | 'apply' = 'query'): unknown[] {
    let rows: unknown[] = [];
    warnings = [];
    work = (guarded) => {
      rows = all(part === 'apply' ? wrapped(guarded) : guarded, statement);
    };
    if (part === 'query') service.query(db, 'read', {}, 'ann');
    else if (part === 'check') service.check(db, 'checked', {}, 'ann');
    else applyWork();
    return rows;
  }

  before(async () => {
    db = Object.assign(await openSqlDatabase(), {
      onMistake: (warning: string) => warnings.push(warning),
    });
    service.createTables(db);
    service.seed(db, { label: 'nothing', rows: () => [] }, () => {});
  });

  after(() => db.close());

  const original = new Kysely<Untyped>({
    dialect: new SqliteDialect({
      database: {
        close() {},
        prepare: (text) => ({
          reader: true,
          all: (values) => db.all(text, values.map(stored)),
          run: () => expect.fail('only reads are compared'),
          iterate: () => expect.fail('nothing is streamed'),
        }),
      },
    }),
  });

  it("are those of Kysely's own execution, with the written values or an error", async () => {
    const outcomes = { decoded: 0, rejected: 0 };
    const property = fc.property(
      fc.constantFrom(...STATEMENTS),
      terms(2),
      terms(1),
      fc.constantFrom(...PEOPLE),
      async (build, a, b, person) => {
        const plain = build(original, a, person.id, b).compile();
        const { rows } = await original.executeQuery(plain);
        const comparing: Database = Object.assign(Object.create(null) as Database, {
          all(text: string, values: SqlValue[]) {
            const undecoded = db.all(text, values);
            expect(undecoded, text).to.deep.equal(rows);
            return undecoded;
          },
        });
        try {
          expect(all(comparing, build(kysely, a, person.id, b)), plain.sql).to.deep.equal([
            { v: a.of(person) },
          ]);
          outcomes.decoded++;
        } catch (error) {
          if (!String(error).includes('which SQLite stores alike')) throw error;
          outcomes.rejected++;
        }
      },
    );
    await fc.assert(property, { numRuns: 200 });
    expect(outcomes.rejected).to.be.within(1, outcomes.decoded / 2);
  });

  const people = kysely.selectFrom('people').orderBy('id');
  const first = people.limit(1);
  const seats = kysely.selectFrom('seats');
  const orFalse = eb.fn.coalesce('n', eb.lit(false)).as('v');

  it('have the value of each selected column and path, without a warning', () => {
    for (const leaf of LEAVES) {
      const statement = people.select((leaf.sql as ReturnType<typeof sql>).as('v'));
      expect(rowsOf(statement), statement.compile().sql).to.deep.equal(
        PEOPLE.map((person) => ({ v: leaf.of(person) })),
      );
      expect(warnings).to.deep.equal([]);
    }
  });

  it('keep text that looks like JSON through any two expressions', () => {
    for (const leaf of paths(({ home }) => home.city, 'home', 'city').slice(0, 2))
      for (const inner of COMBINATIONS.map((combine) => combine(leaf, leaf)))
        for (const term of COMBINATIONS.map((combine) => combine(inner, inner))) {
          const statement = people.select(named(term.sql));
          expect(all(db, statement), statement.compile().sql).to.deep.equal(
            PEOPLE.map((person) => ({ v: term.of(person) })),
          );
        }
  });

  it('warn of mixed alternatives at once, and fail only on a value with two meanings', () => {
    expect(rowsOf(first.select(orFalse))).to.deep.equal([{ v: 15 }]);
    expect(warnings.join()).to.contain('in typed.read, the column v mixes booleans and numbers');
    expect(() => rowsOf(people.select(orFalse))).to.throw('give all alternatives one type');
  });

  it('accept a fallback in its stored form', () => {
    const fallbacks = [
      eb.fn.coalesce('is_on', eb.lit(0)).as('a'),
      eb.fn.coalesce('tags', sql`'[]'`).as('b'),
    ];
    expect(rowsOf(people.where('id', '=', '4').select(fallbacks))).to.deep.equal([
      { a: false, b: [] },
    ]);
    expect(warnings).to.deep.equal([]);
  });

  it('follow a path into nested rows, and a value through a recursion', () => {
    const nested = kysely.selectNoFrom(jsonArrayFrom(first.select('is_on')).as('v')).as('inner');
    for (const operator of ['->', '->>'] as const)
      expect(
        rowsOf(kysely.selectFrom(nested).select(named(pathOf('v', operator, [0, 'is_on'])))),
      ).to.deep.equal([{ v: true }]);
    const start = kysely
      .selectFrom('people')
      .select(['is_on', named(eb.lit(null))])
      .where('id', '=', '1');
    const step = kysely.selectFrom('own').select(['v as is_on', 'is_on as v']);
    const recursion = kysely.withRecursive('own', () => start.union(step)).selectFrom('own');
    expect(rowsOf(recursion.select('v'))).to.deep.equal([{ v: null }, { v: true }]);
  });

  it('reject a plugin that renames a column, at any depth', () => {
    const camel = first.withPlugin(new CamelCasePlugin()).select('is_on as isOn');
    for (const statement of [camel, first.select(jsonArrayFrom(camel).as('v'))])
      expect(() => rowsOf(statement)).to.throw('a plugin renames the column isOn');
  });

  it('warn only of a plugin that expects to change them', () => {
    for (const [plugin, count] of [
      [new CamelCasePlugin(), 1],
      [new ParseJSONResultsPlugin(), 1],
      [new DeduplicateJoinsPlugin(), 0],
    ] as const) {
      const statement = kysely
        .withPlugin(plugin)
        .withSchema('main')
        .selectFrom('people')
        .select('is_on')
        .limit(1);
      expect(rowsOf(statement)).to.deep.equal([{ is_on: true }]);
      expect(warnings).to.have.length(count);
    }
  });

  it('fail if a plugin would change them, except in a logged call', () => {
    const words = people.select('word');
    const parsed = words.withPlugin(new ParseJSONResultsPlugin());
    for (const kind of ['query', 'check'] as const)
      expect(() => rowsOf(parsed, kind)).to.throw('change the rows in the service');
    db.run('DELETE FROM options');
    db.run("INSERT INTO options (id, word) VALUES (1, '[]')");
    const stored = kysely.selectFrom('options').select('word');
    expect(rowsOf(stored.withPlugin(new ParseJSONResultsPlugin()), 'apply')).to.deep.equal([
      { word: '[]' },
    ]);
    expect(rowsOf(parsed.where('id', '=', ''), 'check')).to.deep.equal([]);
  });

  it('need a declaration that an unknown plugin keeps them', () => {
    const words = people.select('word');
    const logger = (): KyselyPlugin => ({
      transformQuery: ({ node }) => node,
      transformResult: async ({ result }) => result,
    });
    for (const kind of ['query', 'check'] as const) {
      expect(() => rowsOf(words.withPlugin(logger()), kind)).to.throw('keepsRows');
      expect(rowsOf(words.withPlugin(keepsRows(logger())), kind)).to.deep.equal(rowsOf(words));
    }
  });

  const city = pathOf('card', '->', ['home', 'city']);
  const size = pathOf('card', '->', ['size']);

  it('match the value of a path with ->, and still its JSON text', () => {
    const cases: [Expression<unknown>, string][] = [
      [eb(city, '=', 'York'), '1'],
      [eb(city, '=', '7'), '2'],
      [eb(city, '<>', 'York'), '234'],
      [eb(city, 'in', ['York', 'true']), '14'],
      [eb(city, 'like', 'Yo%'), '1'],
      [eb(size, '>', 9), '13'],
      [eb(pathOf('card', '->', ['home', 'main']), '=', false), '24'],
      [eb(eb.fn('lower', ['id']), '<', city), '1234'],
      [eb(city, '=', '"York"'), '1'],
      [eb.and([eb(city, '>=', '"Y'), eb(city, '<', '"Z')]), '1'],
      [eb(city, '=', eb(eb(eb.val('"'), '||', 'York'), '||', '"')), '1'],
      [eb(city, 'like', '"Yo%'), '1'],
      [eb(size, '=', '9'), '24'],
      [eb(pathOf('card', '->', ['pair']), '=', ['York', true]), '1'],
    ];
    const bySize = kysely.selectFrom('people').select('id').orderBy(size).orderBy('id').limit(1);
    expect(all(db, bySize)).to.deep.equal([{ id: '2' }]);
    const sizes = kysely.selectFrom('people').select(sql`${size}`.as('size'));
    expect(all(db, sizes.union(sizes).orderBy(size))).to.have.length(
      all(db, sizes.distinct()).length,
    );
    for (const [test, ids] of cases) {
      const statement = people.select('id').where(test as Expression<boolean>);
      expect(
        all(db, statement).map(({ id }) => id),
        statement.compile().sql,
      ).to.deep.equal(ids.split(''));
    }
  });

  it('store the value of a path with ->, and its JSON text only in a JSON column', () => {
    const first = kysely.selectFrom('people').where('id', '=', '1');
    const [id, inner] = [eb.val(99), first.select(sql`${city}`.as('city'))];
    const row = first.select([id.as('id'), sql`${city}`.as('word'), sql`${city}`.as('v')]);
    const into = kysely.insertInto('options');
    const changes = { word: inner, v: inner };
    for (const statements of [
      [into.values({ id: 99, ...changes })],
      [into.columns(['id', 'word', 'v']).expression(row)],
      [into.columns(['id', 'word', 'v']).expression(row.union(row))],
      [into.values({ id: 99 }), kysely.updateTable('options').set(changes).where('id', '=', 99)],
      [
        into.values({ id: 99 }),
        into.values({ id: 99 }).onConflict((conflict) => conflict.doUpdateSet(changes)),
      ],
    ]) {
      for (const statement of statements) typed.run(db, statement);
      const stored = db.all('DELETE FROM options WHERE id = 99 RETURNING word, v');
      expect(stored, statements.at(-1)?.compile().sql).to.deep.equal([
        { word: 'York', v: '"York"' },
      ]);
    }
  });

  it('give the same rows with -> as with ->>, wherever the path stands', () => {
    const statementsWith = (arrow: '->' | '->>'): Compilable[] => {
      const at = (...steps: string[]) => sql<never>`${pathOf('card', arrow, steps)}`;
      const [number, text, flag] = [at('size'), at('home', 'city'), at('home', 'main')];
      const from = kysely.selectFrom('people');
      const ids = people.select('id');
      const sizes = from.select(['id', number.as('n')]);
      const inner = kysely.selectFrom(
        from.select(['id', number.as('n'), text.as('word')]).as('own'),
      );
      const orZero = eb.fn<number>('coalesce', [number, eb.val(0)]);
      return [
        ids.where(eb.between(pathOf('card', arrow, ['size']), 5, 9)),
        ids.where(eb.between(eb.val(9), number, 20)),
        ids.where(flag),
        ids.where(eb.not(flag)),
        ids.where(eb.fn('lower', [text]), '=', 'york'),
        ids.where(text, '=', eb.fn<never>('char', [eb.val(55)])),
        ids.where(orZero, '>', 9),
        ids.where('word', 'in', from.select(text.as('v'))),
        ids.where(eb(eb.refTuple(text, number), '=', eb.tuple('York', 10) as never)),
        people.select(eb(text, '||', arrow === '->' ? text : eb.parens(text)).as('v')),
        people.select(eb.fn('length', [text]).as('v')),
        people.select(eb.fn('nullif', [text, eb.val('York')]).as('v')),
        people.select(eb.case(text.$castTo<string>()).when('York').then(1).else(2).end().as('v')),
        people.select(eb.case().when(flag).then(text).end().as('v')),
        people.select(
          eb.fn
            .agg('rank')
            .over((over) => over.orderBy(number))
            .as('v'),
        ),
        from.select([number, text, flag].map((each, n) => eb.fn.agg('max', [each]).as(`v${n}`))),
        from.select(eb.fn.agg('sum', [flag]).as('v')),
        sizes.orderBy('n').orderBy('id'),
        sizes.unionAll(sizes).orderBy('n').orderBy('id').limit(3),
        from.select('word').intersect(from.select(text.as('word'))),
        from.select(text.as('word')).intersect(from.select(sql<never>`word`.as('word'))),
        inner.selectAll().orderBy('n').orderBy('id'),
        inner.select('id').where(sql.ref('word'), '=', 'York'),
        kysely
          .with('own', () => from.select(orZero.as('n')))
          .selectFrom('own')
          .select('n')
          .where('n', '>', 9),
      ];
    };
    const expected = statementsWith('->>');
    for (const [at, statement] of statementsWith('->').entries()) {
      const rows = rowsOf(expected[at] as Compilable);
      expect(rows).to.not.have.length(0);
      expect(rowsOf(statement, 'check'), statement.compile().sql).to.deep.equal(rows);
    }
    const words = kysely.selectFrom('people').select('word');
    const cities = kysely.selectFrom('people').select(sql`${city}`.as('word'));
    expect(() => rowsOf(words.union(cities).orderBy('word'))).to.throw('the path with ->>');
  });

  it('decode a part that z.custom or a transform declares, or fail', () => {
    const own = (pathOf('card', '->>', ['own']) as unknown as ReturnType<typeof sql>).as('v');
    expect(rowsOf(people.select(own))).to.deep.equal(PEOPLE.map(({ card }) => ({ v: card.own })));
    expect(warnings).to.deep.equal([]);
    const on = (pathOf('card', '->>', ['on']) as unknown as ReturnType<typeof sql>).as('v');
    expect(rowsOf(first.select(on))).to.deep.equal([{ v: true }]);
    const outer = kysely.selectFrom(first.select(own).as('inner')).select('v');
    for (const kind of ['query', 'check'] as const)
      expect(() => rowsOf(outer, kind)).to.throw('read its JSON path with ->');
    const withArrow = first.select(named(pathOf('card', '->', ['own']))).as('inner');
    expect(rowsOf(kysely.selectFrom(withArrow).select('v'))).to.deep.equal([{ v: ['York'] }]);
  });

  it('read 0 and 1 of such a part through a subquery, but fail for a boolean', () => {
    const own = (pathOf('card', '->>', ['own']) as unknown as ReturnType<typeof sql>).as('v');
    const inner = first.select(own);
    const statements = [
      kysely.selectFrom(inner.as('inner')).select('v'),
      kysely
        .with('common', () => inner)
        .selectFrom('common')
        .selectAll(),
      first.select(eb.fn.coalesce(own.expression, sql.lit(7)).as('v')),
    ];
    for (const value of [0, 1, true, false]) {
      db.run(`UPDATE people SET card = json_set(card, '$.own', json(?))`, [String(value)]);
      for (const statement of statements)
        if (typeof value === 'number') expect(rowsOf(statement)).to.deep.equal([{ v: value }]);
        else expect(() => rowsOf(statement)).to.throw('may hold a boolean as 0 or 1');
    }
    expect(warnings).to.deep.equal([]);
  });

  it('guess no boolean or list in an INTEGER or TEXT column, except in a logged call', () => {
    db.run('DELETE FROM options');
    db.run(`INSERT INTO options (id, word) VALUES (1, '["a"]'), (7, 'tea')`);
    const options = kysely.selectFrom('options');
    const [one, seven] = [options.where('id', '=', 1), options.where('id', '=', 7)];
    const [flag, json] = ["eb(column, '<>', 0)", "eb.fn('json', [column])"];
    const comparedOrId = eb
      .case()
      .when('id', '<', 0)
      .then(eb('id', '>', 5))
      .else(eb.ref('id'));
    for (const [term, remedy, logged, plain] of [
      [eb.fn.coalesce('is_on', 'id'), flag, true, 7],
      [comparedOrId.end(), flag, true, 7],
      [jsonBuildObject({ v: eb.fn.coalesce('is_on', 'id') }), flag, { v: true }, { v: 7 }],
      [eb.fn.coalesce('v', 'word'), json, ['a'], 'tea'],
    ] as const) {
      for (const kind of ['query', 'check'] as const)
        expect(() => rowsOf(one.select(named(term)), kind)).to.throw(remedy);
      expect(rowsOf(one.select(named(term)), 'apply')).to.deep.equal([{ v: logged }]);
      expect(rowsOf(seven.select(named(term)))).to.deep.equal([{ v: plain }]);
    }
    const corrected = one.select([
      eb.fn.coalesce('is_on', eb('id', '<>', 0)).as('on'),
      eb.fn.coalesce('v', eb.fn('json', ['word'])).as('tags'),
    ]);
    expect(rowsOf(corrected)).to.deep.equal([{ on: true, tags: ['a'] }]);
    expect(warnings).to.deep.equal([]);
    const orNo = options.select(eb.fn.coalesce('id', eb.lit(false)).as('v'));
    expect(() => rowsOf(orNo)).to.throw('one type');
  });

  it('are the same in apply as in a query', () => {
    const byNumber = seats.select('id').where('id', 'in', [1]);
    expect(rowsOf(byNumber, 'apply')).to.deep.equal([{ id: '1' }]);
    expect(rowsOf(seats.select(orFalse), 'apply')).to.deep.equal([{ v: 15 }]);
  });

  /** Stores each value in a column of a hand-written table, and returns what the expression makes of it. */
  function readBack(name: string, values: readonly SqlValue[], term: Expression<unknown>) {
    db.run('DELETE FROM options');
    for (const [id, value] of values.entries())
      db.run(`INSERT INTO options (id, ${name}) VALUES (?, ?)`, [id, value]);
    return all(db, kysely.selectFrom('options').select(named(term)).orderBy('id')).map(
      ({ v }) => v,
    );
  }

  it('decode a single value in a JSON column, also beside a fallback', () => {
    const values = ['"dark"', 'true', '7', '[1]', null];
    for (const fallback of [eb.val('{}'), sql`'{}'`])
      expect(readBack('v', values, eb.fn.coalesce('v', fallback))).to.deep.equal([
        'dark',
        true,
        7,
        [1],
        {},
      ]);
    expect(() => readBack('v', ['"dark"'], eb.fn.coalesce('v', 'word'))).to.throw('one type');
  });

  it('decode the words that files have for booleans, also beside a fallback', () => {
    const [yes, no] = [
      ['TRUE', 't', 'Yes', 'x', -1],
      ['', 'FALSE', 'f', 'no '],
    ];
    const fallbacks = [eb.val(0), sql`0`, eb.val('unknown')];
    for (const term of [
      eb.ref('is_on'),
      ...fallbacks.map((each) => eb.fn.coalesce('is_on', each)),
    ]) {
      expect(readBack('is_on', yes, term)).to.deep.equal(yes.map(() => true));
      expect(readBack('is_on', no, term)).to.deep.equal(no.map(() => false));
      for (const word of ['nein', 'disabled'])
        expect(() => readBack('is_on', [word], term)).to.throw('neither true nor false');
    }
    const stored = kysely.selectFrom('options').select('is_on');
    expect(rowsOf(stored, 'apply'), 'a logged call').to.deep.equal([{ is_on: true }]);
    expect(warnings.join()).to.contain('the BOOLEAN column is_on holds a text that is neither');
    expect(readBack('is_on', [null], eb.fn.coalesce('is_on', eb.val('no')))).to.deep.equal(['no']);
  });

  it('read the same ranges for numbers after `in` as for their texts', () => {
    const rangesOf = (ids: readonly unknown[]): Set<string> => {
      const ranges = new Set<string>();
      db.tracking.recordReads(ranges, () => rowsOf(people.select('n').where('id', 'in', ids)));
      return ranges;
    };
    expect([...rangesOf([1, 2])]).to.include.members([...rangesOf(['1', '2'])]);
  });
});
