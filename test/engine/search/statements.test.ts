/** `db.search`, and `search(…)` in SQL and Kysely (rule A52). */

import { expect } from 'chai';
import { z } from 'zod';
import { wholeOf } from '../../../src/base/byte-source.js';
import type { ServiceDatabase } from '../../../src/engine/contract/service-database.js';
import { answerSql } from '../../../src/engine/guard/read-only-sql.js';
import { defineService } from '../../../src/engine/service/define.js';
import { rankBudget } from '../../../src/engine/sqlite/rank-function.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { withKysely } from '../../../src/kysely.js';
import { sourceOf } from '../support.js';

const text = z.string();
const { tables, kysely, all, search } = withKysely({
  tables: {
    teams: { key: { team: text }, columns: { name: text } },
    notes: {
      key: { team: text, id: z.int() },
      columns: {
        title: text,
        secret: text.nullable(),
        done: z.boolean(),
        at: z.iso.datetime({ offset: true }),
      },
      search: ['title', 'secret'],
    },
  },
});

let running: (db: ServiceDatabase) => unknown;
const run = { args: z.object({ team: text }), run: (db: ServiceDatabase) => running(db) as null };

const [TEAMS, ROWS] = [100, 2000];

const service = defineService({
  name: 'notes',
  tables,
  scopes: {
    own: {
      by: ['team'],
      tables: ['SELECT team, id, title FROM notes WHERE team = :team'],
      queries: ['local'],
      allow: () => true,
    },
    related: {
      by: ['team'],
      tables: ['teams', 'SELECT * FROM notes WHERE team IN (SELECT team FROM teams)'],
      queries: ['linked'],
      allow: () => true,
    },
  },
  queries: { run, local: run, linked: run },
  updates: {},
  seed(db) {
    for (let team = 0; team < TEAMS; team++)
      db.put('teams', { team: `t${team}`, name: `T${team}` });
    for (let id = 0; id < ROWS; id++) {
      const title = `Common n${id}x${id % 500 === 0 ? ' Café' : ''}`;
      const at = id === 0 ? '2026-01-01T23:00:00+09:00' : '2026-01-01T15:00:00Z';
      const secret = id === 100 ? 'cafe' : null;
      db.put('notes', { team: `t${id % TEAMS}`, id, title, secret, done: id === 500, at });
    }
  },
});

describe('a search', () => {
  let db: SqlDatabase;
  before(async () => {
    db = await openSqlDatabase();
    service.createTables(db);
    service.seed(db, sourceOf({}), () => {});
    while (service.indexWords(db));
  });
  after(() => db.close());

  function ask<Result>(use: (db: ServiceDatabase) => Result, query = 'run', on = db): Result {
    running = use;
    return service.query(on, query, { team: 't0' }, 'ann') as Result;
  }
  const idsOf = (rows: readonly Record<string, unknown>[]) => rows.map(({ id }) => id);
  const find = (...given: [string, Parameters<ServiceDatabase['search']>[2]?]) =>
    idsOf(ask((db) => db.search('notes', ...given)));

  /** Counts the calls of the function that ranks a row. */
  function rankCallsOf(work: () => unknown): number {
    let [count, calls] = [0, Infinity];
    const set = (value: number): void => {
      if (new Error().stack?.includes('at rank ') === true) count++;
      calls = value;
    };
    Object.defineProperty(rankBudget, 'calls', { get: () => calls, set, configurable: true });
    try {
      work();
    } finally {
      Object.defineProperty(rankBudget, 'calls', { value: Infinity, writable: true });
    }
    return count;
  }

  it('returns whole rows, best first, with `where` and `limit`', () => {
    expect(find('cafe')).to.eql([0, 500, 1000, 1500, 100]);
    expect(find('cafe', { limit: 2, where: { done: false, secret: null } })).to.eql([0, 1000]);
    expect(find('cafe', { where: { at: '2026-01-01T14:00:00Z' } })).to.eql([0]);
    expect(ask((db) => db.search('notes', 'n100x'))[0]).to.have.keys(
      'team id title secret done at'.split(' '),
    );
    expect([find(''), find('"%'), find('common').length]).to.eql([[], [], ROWS]);
  });

  it('ranks only few rows for a rare word, and for a common word of a small tenant', () => {
    expect(rankCallsOf(() => find('common n1234x'))).to.be.within(1, 3);
    expect(rankCallsOf(() => find('common', { where: { team: 't7' } }))).to.be.at.most(60);
    expect(rankCallsOf(() => find(''))).to.equal(0);
  });

  it('joins in SQL, with any form of parameters', () => {
    const forms = {
      'SELECT id, name FROM teams JOIN search(notes, ?) USING (team) WHERE id > ?': ['cafe', 1000],
      'SELECT n.id, name FROM search("notes", ?2) n, teams WHERE n.team = teams.team AND id > ?1': [
        1000,
        'cafe',
      ],
      "SELECT id, name FROM teams LEFT JOIN search(notes, 'café') AS n USING (team) WHERE id > :id":
        [1000],
      [`WITH search(name) AS (SELECT 'T0') SELECT notes.id, name FROM search, search(notes, ?)
        WHERE id IN (SELECT id FROM search(notes, ?))`]: ['common', 'n1500x'],
    };
    for (const [sql, params] of Object.entries(forms))
      expect(
        ask((db) => db.all(sql, params)),
        sql,
      ).to.eql([{ id: 1500, name: 'T0' }]);
  });

  it('has typed and decoded rows in Kysely', () => {
    const found = kysely
      .selectFrom(search('notes', 'cafe'))
      .innerJoin('teams', 'teams.team', 'notes.team')
      .select(['id', 'done', 'name', 'search_rank']);
    const rows: { id: number; done: boolean; name: string; search_rank: number }[] = ask((db) =>
      all(db, found.orderBy('at', 'desc').orderBy('search_rank').orderBy('id').limit(1)),
    );
    expect(rows).to.eql([{ id: 500, done: true, name: 'T0', search_rank: 0 }]);
    const named = kysely.selectFrom(search('notes', 'n0x', 'hit')).select('hit.done');
    expect(ask((db) => all(db, named))).to.eql([{ done: false }]);
    // @ts-expect-error -- this table declares no search
    search('teams', '');
  });

  it("runs in an administrator's SQL", () => {
    const sql = "SELECT count(*) FROM search(notes, 'cafe')";
    expect(answerSql(db, service.visibleStatements, { sql }, service).rows).to.eql([[5]]);
  });

  it('sees only the rows and columns of its scope', () => {
    const local = (words: string) => ask((db) => db.search('notes', words), 'local');
    expect(idsOf(local('cafe'))).to.eql([0, 500, 1000, 1500]);
    expect(local('n100x')).to.eql([{ team: 't0', id: 100, title: 'Common n100x' }]);
    expect(local('n101x')).to.eql([]);
    expect(() =>
      ask((db) => db.search('notes', 'common', { where: { secret: 'cafe' } }), 'local'),
    ).to.throw('secret');
  });

  it('follows the relations of its scope', () => {
    const linked = (words: string) => idsOf(ask((db) => db.search('notes', words), 'linked'));
    expect([linked('n100x'), linked('n101x')]).to.eql([[100], []]);
    expect(linked('common')).to.have.length(ROWS / TEAMS);
  });

  it('is watched by the range of its `where`, and not by the rows that it has found', () => {
    const read = new Set<string>();
    db.tracking.recordReads(read, () => find('n7x', { where: { team: 't7' } }));
    expect([...read]).to.eql(['notes/team/t7']);
  });

  it('leaves its index out of the hash, of snapshots for others, and of the growth', async () => {
    const view = db.liveView();
    const other = await openSqlDatabase();
    other.load(wholeOf(view));
    view.close();
    service.bringForward(other);
    expect(other.all('SELECT * FROM hearsay_search_terms_notes')).to.eql([]);
    expect(service.stateHash(other)).to.equal(service.stateHash(db));
    expect(ask((db) => db.search('notes', 'cafe'), 'run', other)).to.have.length(5);
    other.close();
    const note = "INSERT INTO hearsay_search_stale_notes VALUES ('t0', 0)";
    expect(db.growthBy(() => db.run(note)).rows).to.equal(0);
  });

  it('keeps its index through a start', () => {
    service.bringForward(db);
    expect(service.indexWords(db)).to.equal(false);
  });

  it('renews its index if a migration gives a searched name to other values', async () => {
    const swap = ['a TO old', 'b TO a'].map((each) => `ALTER TABLE rows RENAME COLUMN ${each}`);
    const versionOf = (version: number, columns: Record<string, z.ZodString>) =>
      defineService({
        name: 'rows',
        version,
        migrations: version === 1 ? {} : { 2: swap[0] as string, 3: swap[1] as string },
        tables: { rows: { key: { id: text }, columns, search: ['a'] } },
        queries: { run },
        updates: {},
      });
    const [first, last] = [
      versionOf(1, { a: text, b: text }),
      versionOf(3, { old: text, a: text }),
    ];
    const other = await openSqlDatabase();
    first.createTables(other);
    other.run("INSERT INTO rows VALUES ('1', 'tea', 'milk')");
    while (first.indexWords(other));
    last.bringForward(other);
    running = (db) => ['tea', 'milk'].map((words) => db.search('rows', words).length);
    expect(last.query(other, 'run', { team: '' }, 'ann')).to.eql([0, 1]);
    other.close();
  });

  it('names each mistake', () => {
    const mistakes: Record<string, (db: ServiceDatabase) => unknown> = {
      'teams declares no search': (db) => db.search('teams', 'a'),
      'no declared table "note"': (db) => db.search('note', 'a'),
      'compares team with a text': (db) =>
        db.search('notes', 'a', { where: { team: undefined as never } }),
      'names "taem"': (db) => db.search('notes', 'a', { where: { taem: 'a' } }),
      'db.search takes { where': (db) => db.search('notes', 'a', { team: 'a' } as never),
      'whole number from 0': (db) => db.search('notes', 'a', { limit: -1 }),
      'its words as one text': (db) => db.search('notes', null as never),
      'shorten it to 1000': (db) => db.search('notes', 'a'.repeat(1001)),
      'a table and one parameter': (db) => db.all("SELECT * FROM search(notes, ? || 'a')", ['']),
      'hides the searched table': (db) =>
        db.all('WITH notes AS (SELECT 1) SELECT * FROM search(notes, ?)', ['']),
      'not a table of the service': (db) => db.all('SELECT * FROM hearsay_search_terms_notes'),
    };
    for (const [message, use] of Object.entries(mistakes)) expect(() => ask(use)).to.throw(message);
  });

  it('is declared only for text columns', () => {
    const declaring =
      (search: unknown, more = {}) =>
      () =>
        defineService({
          name: 'notes',
          tables: {
            notes: {
              key: { id: z.int() },
              columns: { title: text, ...more },
              search: search as [],
            },
          },
          queries: {},
          updates: {},
        });
    for (const search of ['title', [], ['title', 'title']])
      expect(declaring(search)).to.throw('must list different text columns');
    expect(declaring(['titel'])).to.throw('unknown column "titel"');
    expect(declaring(['id'])).to.throw('only text columns: remove id');
    expect(declaring(['tags'], { tags: z.array(text) })).to.throw('only text columns');
    expect(declaring(['title'], { search_rank: text })).to.throw('rename');
  });
});
