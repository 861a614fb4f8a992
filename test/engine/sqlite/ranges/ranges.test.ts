/** Rule A23: the exact ranges of the statements that applications write. */

import { expect } from 'chai';
import { MemoryStore } from '../../../../lab/sim/hosts/memory-store.js';
import { LIMITS } from '../../../../src/base/limits.js';
import { openPagedDatabase } from '../../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import type {
  SqlValue,
  StateDatabase,
  TableTracking,
} from '../../../../src/platform/ports/database.js';

const ENGINES = {
  'in memory': openSqlDatabase,
  'on pages': () => openPagedDatabase(new MemoryStore()),
};

const SCHEMA = `
  PRAGMA foreign_keys = ON;
  CREATE TABLE users (id TEXT PRIMARY KEY, email TEXT COLLATE NOCASE UNIQUE, name TEXT) WITHOUT ROWID;
  CREATE TABLE tags (id INTEGER PRIMARY KEY, name TEXT UNIQUE);
  CREATE TABLE lists (id INTEGER PRIMARY KEY, title TEXT) WITHOUT ROWID;
  CREATE TABLE tasks (
    list INTEGER REFERENCES lists ON DELETE CASCADE, id INTEGER, owner TEXT, title TEXT, PRIMARY KEY (list, id)
  ) WITHOUT ROWID;
  CREATE INDEX by_owner ON tasks (owner);
  CREATE TABLE posts (id INTEGER PRIMARY KEY, room INTEGER, sent INTEGER, author TEXT) WITHOUT ROWID;
  CREATE INDEX by_room ON posts (room, sent DESC);
  INSERT INTO posts VALUES (1, 1, NULL, 'ann'), (2, 1, 20, 'bob'), (3, 1, 30, 'cy'), (4, 1, 40, 'gone');
  INSERT INTO users VALUES ('ann', 'Ann@x', 'Ann'), ('bob', 'bob@x', 'Bob'), ('cy', 'cy@x', 'Cy');
  INSERT INTO lists VALUES (1, 'home'), (2, 'work'), (3, 'shop');
  INSERT INTO tasks VALUES (1, 1, 'ann', 'cook'), (1, 2, 'bob', 'wash'), (1, 3, NULL, 'rest'), (2, 1, 'cy', 'call');
`;

type Case = readonly [sql: string, params: readonly SqlValue[], names: string];

const READS: readonly Case[] = [
  ['SELECT * FROM tasks WHERE list = ? ORDER BY id', [1], 'tasks/list/1'],
  ['SELECT * FROM tasks WHERE list = ? AND id = 2', ['1'], 'tasks/list,id/1,2'],
  [
    'SELECT * FROM tasks WHERE list = ? AND id > ? ORDER BY id LIMIT 9',
    [1, 1],
    'tasks/list,id,/1,\n[1,"\uffff"]',
  ],
  [
    'SELECT * FROM tasks WHERE list = ? AND id > ? ORDER BY id LIMIT ?',
    [1, 1, 1],
    'tasks/list,id,/1,\n[1,2]',
  ],
  ['SELECT * FROM users WHERE id >= ? AND id < ?', ['b', 'c'], 'users/id,/\n["b","c"]'],
  [
    'SELECT * FROM posts WHERE room = ? AND sent BETWEEN 2 AND 5',
    [1],
    'posts/room,sent,/1,\n[2,5]',
  ],
  [
    'SELECT * FROM posts WHERE room = ? AND (sent, id) < (5, 1) AND (sent, id) >= (2, 7)',
    [1],
    'posts/room,sent,/1,\n[2,5]',
  ],
  ['SELECT id FROM posts WHERE room = ? ORDER BY sent NULLS LAST', [1], 'posts/room/1'],
  ['SELECT id FROM posts WHERE room = ? ORDER BY sent DESC NULLS FIRST', [1], 'posts/room/1'],
  ['SELECT min(sent) FROM posts WHERE room = ?', [1], 'posts/room/1'],
  [
    'SELECT posts.id, name FROM posts JOIN users ON users.id = author WHERE room = ? ORDER BY sent DESC LIMIT 1',
    [1],
    'posts/room/1 users/id/gone users/id/cy',
  ],
  [
    'SELECT sent, name FROM posts JOIN users ON users.id = author WHERE room = ? ORDER BY sent LIMIT 2',
    [1],
    'posts/room/1 users/id/ann users/id/bob',
  ],
  [
    'SELECT * FROM tasks WHERE list = 1 AND id BETWEEN ?1 AND ?1 ORDER BY id DESC',
    [1],
    'tasks/list,id,/1,\n[1,1]',
  ],
  ['SELECT max(id) FROM tasks WHERE list = ?', [1], 'tasks/list/1'],
  ['SELECT * FROM tasks WHERE owner = ? ORDER BY title', ['ann'], 'tasks/owner/ann'],
  ['SELECT * FROM tasks WHERE owner IS NULL', [], 'tasks/owner/null'],
  ['SELECT * FROM tasks WHERE list IN (?, ?, 7)', [1, 2], 'tasks/list/1 tasks/list/2 tasks/list/7'],
  [
    'SELECT * FROM lists WHERE id IN (SELECT value FROM json_each(?))',
    ['[1,9]'],
    'lists/id/1 lists/id/9',
  ],
  ["SELECT * FROM tasks WHERE list = ? OR owner = 'cy'", [1], 'tasks/list/1 tasks/owner/cy'],
  ['SELECT name FROM users WHERE email = ?', ['ANN@X'], 'users/email/ann@x'],
  [
    'SELECT name FROM tasks LEFT JOIN users ON users.id = owner WHERE list = ?',
    [1],
    'tasks/list/1 users/id/ann users/id/bob',
  ],
  [
    `SELECT lists.title FROM users JOIN tasks ON owner = users.id JOIN lists ON lists.id = list WHERE email = ?`,
    ['cy@x'],
    'users/email/cy@x tasks/owner/cy lists/id/2',
  ],
  [
    'SELECT (SELECT count(*) FROM tasks WHERE list = lists.id) FROM lists WHERE id = ?',
    [3],
    'lists/id/3 tasks/list/3',
  ],
  ['SELECT * FROM tags WHERE id IN (?, -5000000000)', ['4'], 'tags/id/4 tags/id/-5000000000'],
  ['SELECT * FROM tags WHERE name = ?', ['red'], 'tags/name/red'],
  ['SELECT * FROM tasks WHERE list > ?', [1], 'tasks'],
  ['SELECT * FROM tasks WHERE list = ? + 1', [1], 'tasks'],
  ['SELECT * FROM tasks WHERE list = ? AND id = ?', [1, 2 ** 60], 'tasks/list/1'],
];

/** Both `tasks/list` and `tasks/owner` are followed, and `users/id`. */
const WRITES: readonly Case[] = [
  ["INSERT INTO tasks VALUES (?, 9, ?, '')", [3, 'cy'], 'tasks/list/3 tasks/owner/cy'],
  ["UPDATE tasks SET title = '' WHERE list = ? AND id = ?", [1, 2], 'tasks/list/1 tasks/owner/bob'],
  ["UPDATE tasks SET title = '' WHERE list = ? AND id = ?", [1, 9], ''],
  [
    'UPDATE tasks SET owner = upper(?) WHERE list = 1 AND id = 1',
    ['cy'],
    'tasks/list/1 tasks/owner/ann tasks/owner/cy',
  ],
  [
    'UPDATE tasks SET list = ? WHERE list = ? AND id = ?',
    [2, 1, 2],
    'tasks/list/1 tasks/list/2 tasks/owner/bob',
  ],
  [
    'UPDATE tasks SET owner = ? WHERE owner = ?',
    ['ann', 'cy'],
    'tasks/list/2 tasks/owner/ann tasks/owner/cy',
  ],
  [
    "INSERT INTO tasks VALUES (2, 1, ?, '') ON CONFLICT DO UPDATE SET owner = excluded.owner",
    ['bob'],
    'tasks/list/2 tasks/owner/cy tasks/owner/bob',
  ],
  ["REPLACE INTO users VALUES ('di', ?, 'Di')", ['ANN@X'], 'users/id/di users/id/ann'],
  ['DELETE FROM tasks WHERE owner = ?', ['bob'], 'tasks/list/1 tasks/owner/bob'],
  ['DELETE FROM lists WHERE id = ?', [2], 'tasks/list/2 tasks/owner/cy'],
  ['DELETE FROM tasks WHERE title = ?', ['cook'], 'tasks/list tasks/owner'],
];

const namesIn = (text: string): string[] => text.split(' ').filter(Boolean);

const numbers = (count: number): string =>
  `WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT ${count})`;

for (const [engine, open] of Object.entries(ENGINES)) {
  describe(`ranges ${engine}`, () => {
    let db: StateDatabase;
    let tracking: TableTracking;

    beforeEach(async () => {
      db = await open();
      db.exec(SCHEMA);
      tracking = db.tracking as TableTracking;
      for (const grouping of ['tasks/list', 'tasks/owner', 'users/id'])
        tracking.follow(grouping, true);
    });

    afterEach(() => db.close());

    function readBy(work: () => unknown): string[] {
      const ranges = new Set<string>();
      tracking.recordReads(ranges, work);
      return [...ranges];
    }

    function fillList(list: number, rows: number): void {
      db.run(`${numbers(rows)} INSERT INTO tasks SELECT ?, n, 'user ' || n, '' FROM numbers`, [
        list,
      ]);
    }

    for (const [sql, params, names] of READS) {
      it(`are read by ${sql}`, () => {
        expect(readBy(() => db.all(sql, params))).to.have.members(namesIn(names));
      });
    }

    for (const [sql, params, names] of WRITES) {
      it(`are changed by ${sql} with ${params.join(', ')}`, () => {
        db.atomically(() => db.run(sql, params));
        expect(tracking.takeChanged()).to.have.members(namesIn(names));
      });
    }

    it('have short names, also for long keys', () => {
      const id = 'x'.repeat(100_000);
      const [name] = readBy(() => db.all('SELECT * FROM users WHERE id = ?', [id]));
      expect(name).to.have.length.below(100);
      db.run("INSERT INTO users VALUES (?, 'x', '')", [id]);
      expect(tracking.takeChanged()).to.deep.equal([name]);
    });

    it('have one name for equal bytes, also from a Buffer', () => {
      const read = readBy(() => db.all('SELECT * FROM tasks WHERE owner = ?', [Buffer.from('ab')]));
      db.run("INSERT INTO tasks VALUES (3, 1, x'6162', '')");
      expect(tracking.takeChanged()).to.include.members(read);
    });

    it('widen by one column if a query reads too many', () => {
      const ranges = readBy(() => {
        for (let id = 0; id < 1000; id++)
          db.get('SELECT * FROM tasks WHERE list = 1 AND id = ?', [id]);
      });
      expect(ranges).to.deep.equal(['tasks/list/1']);
    });

    it('give way to the table if a join finds too many keys', () => {
      fillList(3, LIMITS.watchedTables + 1);
      const join = 'SELECT name FROM tasks JOIN users ON users.id = owner WHERE list = 3';
      expect(readBy(() => db.all(join))).to.have.members(['tasks/list/3', 'users']);
    });

    it('give way to the grouping if a statement changes too many, and only there', () => {
      fillList(3, 100_000);
      expect(tracking.takeChanged()).to.have.members(['tasks/list/3', 'tasks/owner']);
      db.run('DELETE FROM tasks WHERE list = ?', [3]);
      expect(tracking.takeChanged()).to.have.members(['tasks/list/3', 'tasks/owner']);
    });

    it('give way to the grouping if many statements change too many', () => {
      db.atomically(() => {
        for (let n = 0; n <= LIMITS.changedRows; n++)
          db.run("INSERT INTO users VALUES (?1, ?1, '')", [`user ${n}`]);
      });
      expect(tracking.takeChanged()).to.deep.equal(['users/id']);
    });

    it('change as a whole in a grouping by a column that this schema lacks', () => {
      tracking.follow('lists/team', true);
      db.run("INSERT INTO lists VALUES (4, '')");
      expect(tracking.takeChanged()).to.deep.equal(['lists/team']);
    });

    it('are not changed by a trial', () => {
      db.growthBy(() => db.run('DELETE FROM tasks WHERE list = 1'));
      expect(tracking.takeChanged()).to.deep.equal([]);
    });

    it('never fail a write, even if a followed column cannot be read', () => {
      db.exec("ALTER TABLE lists ADD COLUMN bad AS (title ->> '$.x')");
      tracking.follow('lists/bad', true);
      tracking.takeChanged();
      expect(db.run('DELETE FROM lists WHERE id = 3')).to.equal(1);
      expect(tracking.takeChanged()).to.include('lists/bad');
    });

    for (const [sql, advice] of [
      ['SELECT * FROM tasks WHERE title = ?1 AND id = ?1', { tasks: ['title', 'id'] }],
      ['SELECT * FROM tasks WHERE title IN (?1, 1, 2, 3)', { tasks: ['title'] }],
      [
        'SELECT * FROM lists CROSS JOIN users ON name = title WHERE lists.id = ?',
        { users: ['name'] },
      ],
      ['SELECT * FROM tasks WHERE title > ?', { tasks: [] }],
      ['SELECT * FROM tasks WHERE list = ?', {}],
    ] as const) {
      it(`come with advice for ${sql}`, () => {
        const found: Record<string, readonly string[]> = {};
        tracking.recordReads(
          new Set(),
          () => db.all(sql, [1]),
          ({ table, helpfulIndex }) => void (found[table] = helpfulIndex()),
        );
        expect(found).to.deep.equal(advice);
      });
    }
  });
}
