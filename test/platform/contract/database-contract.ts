/** What every StateDatabase must do; an implementation's test calls this with a way to make one. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import type { StateDatabase } from '../../../src/platform/ports/database.js';

export function databaseContract(name: string, open: () => Promise<StateDatabase>): void {
  describe(`${name} as a StateDatabase`, () => {
    let db: StateDatabase;

    beforeEach(async () => {
      db = await open();
      db.exec(
        'CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT, data); CREATE TABLE other (x)',
      );
    });

    afterEach(() => db.close());

    const insert = 'INSERT INTO item (id, name, data) VALUES (?, ?, ?)';
    const names = () => db.all<{ name: string }>('SELECT name FROM item ORDER BY id');

    it('answers rows as objects, the first row, and undefined for none', () => {
      db.run(insert, [1, 'one', null]);
      db.run(insert, [2, 'two', 2.5]);
      expect(db.all('SELECT * FROM item ORDER BY id')).to.deep.equal([
        { id: 1, name: 'one', data: null },
        { id: 2, name: 'two', data: 2.5 },
      ]);
      expect(db.get('SELECT name FROM item WHERE id = ?', [2])).to.deep.equal({ name: 'two' });
      expect(db.get('SELECT name FROM item WHERE id = ?', [3])).to.equal(undefined);
      expect(db.all('SELECT name FROM item WHERE id = ?', [3])).to.deep.equal([]);
    });

    it('returns text with a leading byte order mark as it is stored', () => {
      for (const text of [
        '\ufeff',
        '\ufeffa',
        '\ufeff\ufeffé',
        'a\ufeff',
        `\ufeff${'long'.repeat(99)}\0.`,
      ]) {
        expect(db.get('SELECT 1 AS n, ? AS text', [text])).to.deep.equal({ n: 1, text });
      }
      expect([...db.walkExactly('SELECT char(65279, 97)')]).to.deep.equal([['\ufeffa']]);
    });

    it('walks through long integers exactly, and reports those that a row rounds', () => {
      const sql =
        'SELECT 9007199254740993 AS odd, -9223372036854775807 AS low, 1 << 60, 1e19, 7 AS n';
      expect([...db.walkExactly(sql)]).to.deep.equal([
        [2n ** 53n + 1n, 1n - 2n ** 63n, 2n ** 60n, 1e19, 7],
      ]);
      const rounded: string[] = [];
      db.onRounded = (_, column) => rounded.push(column);
      db.get(sql);
      expect(rounded).to.deep.equal(['odd', 'low', '1 << 60']);
    });

    it('binds the values of plain JavaScript alike', () => {
      const values = [true, 5n, [1, 2], -(2 ** 31)] as never[];
      const stored = values.map((value) => db.get('SELECT quote(?) AS sql', [value])?.['sql']);
      expect(stored).to.deep.equal(['1', "'5'", "X'0102'", '-2147483648']);
    });

    it('binds any text byte for byte, also after the memory has grown', () => {
      const hex = (text: string) => db.get('SELECT ?, hex(?) AS hex', [1, text])?.['hex'];
      expect(['', 'a\0é😀', 'a\ud800'].map(hex)).to.deep.equal([
        '',
        '6100C3A9F09F9880',
        '61EDA080',
      ]);
      expect(hex('€'.repeat(30_000))).to.have.length(180_000);
      db.get('SELECT length(hex(zeroblob(10000000)))');
      expect(hex('a')).to.equal('61');
    });

    it('answers how many rows a statement changed', () => {
      expect(db.run(insert, [1, 'one', null])).to.equal(1);
      expect(db.run(insert, [2, 'two', null])).to.equal(1);
      expect(db.run("UPDATE item SET name = 'same'")).to.equal(2);
      expect(db.run('DELETE FROM item WHERE id = ?', [7])).to.equal(0);
      expect(db.run(`${insert} ON CONFLICT DO NOTHING`, [1, 'again', null])).to.equal(0);
    });

    it('walks through the values of the rows that all answers, and lets go of a query left halfway', () => {
      const walk = (sql: string) => db.walk?.(sql) ?? [];
      for (const id of [1, 2, 3]) db.run(insert, [id, `item ${id}`, id / 2]);
      for (const columns of [
        '*',
        'data, id',
        'id AS a, name AS b, data AS a',
        'id AS "2", id AS "1"',
      ]) {
        const sql = `SELECT ${columns} FROM item ORDER BY id`;
        const rows = db.all(sql).map((row) => Object.values(row));
        expect(Array.from(walk(sql), (values) => [...values])).to.deep.equal(rows);
      }
      for (const _ of walk('SELECT id FROM item')) break;
      // SQLite refuses this while a query of the table is open.
      db.exec('DROP TABLE item');
    });

    it('gives back every value as it went in', async () => {
      const value = fc.oneof(
        fc.string({ unit: 'binary' }),
        fc.integer(),
        fc.maxSafeInteger(),
        fc.double({ noNaN: true }).map((number) => number + 0),
        fc.uint8Array(),
        fc.constant(null),
      );
      await fc.assert(
        fc.property(value, (given) => {
          db.run(`${insert} ON CONFLICT DO UPDATE SET data = excluded.data`, [1, 'v', given]);
          const row = db.get<{ data: unknown }>('SELECT data FROM item WHERE id = 1');
          // Negative zero comes back as zero.
          expect(row?.data).to.deep.equal(given === 0 ? 0 : given);
        }),
      );
    });

    it('throws with the SQL text on a wrong statement, and goes on', () => {
      db.run(insert, [1, 'one', null]);
      const wrong: [string, () => unknown][] = [
        ['nonsense', () => db.all('nonsense')],
        ['no such table', () => db.get('SELECT * FROM absent')],
        ['UNIQUE', () => db.run(insert, [1, 'again', null])],
        ['expected 3 parameters, got 2', () => db.run(insert, [2, 'few'])],
        ['expected 3 parameters, got 4', () => db.run(insert, [2, 'many', null, null])],
        ['unknown type', () => db.run(insert, [2, 'undefined', undefined as never])],
        ['more than one statement', () => db.run('DELETE FROM item; DELETE FROM other')],
        ['INSERT, UPDATE or DELETE', () => db.run('SELECT * FROM item')],
        ['syntax', () => db.exec('CREATE TABLE good (x); CREATE nonsense')],
      ];
      for (const [message, act] of wrong) expect(act, message).to.throw(Error, message);
      expect(() => db.run(insert, [1, 'again', null])).to.throw(insert);
      expect(names()).to.deep.equal([{ name: 'one' }]);
      expect(db.run(insert, [2, 'two', null])).to.equal(1);
    });

    it('keeps the transaction when a statement in it fails', () => {
      db.begin();
      db.run(insert, [1, 'one', null]);
      expect(() => db.run(insert, [1, 'again', null])).to.throw('UNIQUE');
      db.run(insert, [2, 'two', null]);
      db.commit();
      expect(names()).to.deep.equal([{ name: 'one' }, { name: 'two' }]);
    });

    it('lets begin and commit be said more than once', () => {
      db.commit();
      db.begin();
      db.begin();
      db.run(insert, [1, 'one', null]);
      db.commit();
      db.commit();
      db.begin();
      expect(names()).to.deep.equal([{ name: 'one' }]);
    });

    it('exports in the middle of a transaction, and keeps statements in use afterwards', () => {
      db.begin();
      db.run(insert, [1, 'one', null]);
      const bytes = db.export();
      db.run(insert, [2, 'two', null]);
      expect(names()).to.have.length(2);
      db.begin();
      db.load(bytes);
      expect(names()).to.deep.equal([{ name: 'one' }]);
      db.begin();
      db.run(insert, [2, 'other two', null]);
      db.commit();
      expect(names()).to.deep.equal([{ name: 'one' }, { name: 'other two' }]);
    });

    it('exports what another database loads, without sharing memory', async () => {
      db.run(insert, [1, 'one', new Uint8Array([1, 2, 3])]);
      const bytes = Buffer.from(db.export());
      const before = Buffer.from(bytes);
      const second = await open();
      try {
        second.load(bytes);
        second.run(insert, [2, 'two', null]);
        expect(bytes.equals(before)).to.equal(true);
        bytes.fill(0);
        expect(second.get('SELECT count(*) AS n FROM item')).to.deep.equal({ n: 2 });
        expect(names()).to.deep.equal([{ name: 'one' }]);
      } finally {
        second.close();
      }
    });

    it('exports and loads an empty database', async () => {
      const empty = await open();
      try {
        db.load(empty.export());
        expect(() => db.all('SELECT * FROM item')).to.throw('no such table');
      } finally {
        empty.close();
      }
    });

    it('refuses to load what is no database, and keeps what it had', () => {
      db.run(insert, [1, 'one', null]);
      expect(() => db.load(new TextEncoder().encode('x'.repeat(4096)))).to.throw('not a database');
      expect(names()).to.deep.equal([{ name: 'one' }]);
    });

    it('sees new columns and tables after exec', () => {
      expect(db.all('SELECT * FROM other')).to.deep.equal([]);
      db.exec('ALTER TABLE other ADD COLUMN y; INSERT INTO other VALUES (1, 2)');
      expect(db.all('SELECT * FROM other')).to.deep.equal([{ x: 1, y: 2 }]);
    });

    it('goes on when more statements were used than it keeps', () => {
      for (let i = 0; i < 600; i++) {
        expect(db.get(`SELECT ${i} AS n`)).to.deep.equal({ n: i });
      }
      expect(db.get('SELECT 0 AS n')).to.deep.equal({ n: 0 });
    });

    it('throws after close', () => {
      db.close();
      expect(() => db.get('SELECT 1')).to.throw('closed');
      expect(() => db.begin()).to.throw();
    });
  });
}
