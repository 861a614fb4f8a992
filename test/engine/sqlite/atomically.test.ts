/** Undoing one unit of work in a transaction that many share, in memory and on pages. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { FatalError } from '../../../src/base/errors.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';

const PLACES = {
  'in memory': openSqlDatabase,
  'on pages': () => openPagedDatabase(new MemoryStore()),
};

const units = fc.array(
  fc.record({
    inserts: fc.array(
      fc.record({
        conflict: fc.constantFrom('ABORT', 'FAIL', 'ROLLBACK'),
        first: fc.nat(30),
        isCaught: fc.boolean(),
      }),
      { maxLength: 3 },
    ),
    throws: fc.boolean(),
  }),
);

for (const [place, open] of Object.entries(PLACES)) {
  describe(`atomically, ${place}`, () => {
    let db: StateDatabase;
    beforeEach(async () => {
      db = await open();
      db.exec('CREATE TABLE item (id INTEGER PRIMARY KEY ON CONFLICT ROLLBACK, data)');
    });
    afterEach(() => db.close());

    const INSERT = 'INSERT INTO item VALUES (?, ?)';
    const ids = () => db.all<{ id: number }>('SELECT id FROM item').map(({ id }) => id);
    const failAfterWriting = () =>
      expect(() =>
        db.atomically(() => {
          db.run(INSERT, [99, 'x'.repeat(50_000)]);
          db.run(INSERT, [99, null]);
        }),
      ).to.throw('UNIQUE constraint failed');

    it('keeps exactly the writes of the units that returned, whatever the conflict clause', async () => {
      const property = fc.property(units, (drawn) => {
        db.run('DELETE FROM item');
        let expected = new Set<number>();
        for (const { inserts, throws } of drawn) {
          const next = new Set(expected);
          const unit = () => {
            for (const { conflict, first, isCaught } of inserts) {
              const sql = `INSERT OR ${conflict} INTO item VALUES (?1, zeroblob(3000)), (?1 + 1, 0)`;
              try {
                db.run(sql, [first]);
                next.add(first).add(first + 1);
              } catch (error) {
                if (!isCaught) throw error;
                if (conflict === 'FAIL') next.add(first);
              }
            }
            if (throws) throw new Error('a mistake');
          };
          try {
            db.atomically(unit);
            expected = next;
          } catch (error) {
            expect(String(error)).to.match(/^Error: (a mistake|UNIQUE)/);
          }
          expect(ids()).to.have.members([...expected]);
        }
        db.load(db.export());
        expect(db.get('PRAGMA integrity_check')).to.deep.equal({ integrity_check: 'ok' });
      });
      await fc.assert(property);
    });

    it('keeps earlier writes however they were made', () => {
      db.atomically(() => db.run(INSERT, [1, null]));
      db.run(INSERT, [2, null]);
      db.atomically(() => db.get(`/* why */ ${INSERT} RETURNING id`, [3, null]));
      const reused: [number, Uint8Array] = [4, Uint8Array.of(7)];
      db.atomically(() => db.run(INSERT, reused));
      reused[0] = 5;
      reused[1].fill(0);
      failAfterWriting();
      expect(ids()).to.deep.equal([1, 2, 3, 4]);
      expect(db.get('SELECT hex(data) AS data FROM item WHERE id = 4')).to.deep.equal({
        data: '07',
      });
    });

    it('names the statement of a mistake', () => {
      expect(() => db.get('SELECT x FROM item')).to.throw(
        /^no such column: x, in SQL: SELECT x FROM item$/,
      );
    });

    it('survives an endless recursion that runs statements', () => {
      const descend = (id: number): number => db.run(INSERT, [id, null]) + descend(id + 1);
      expect(() => db.atomically(() => descend(1))).to.throw(RangeError);
      expect(ids()).to.deep.equal([]);
    });

    it('throws FatalError when storage is full, even if the work catches the error', () => {
      db.exec('PRAGMA max_page_count = 10');
      const swallow = () => expect(() => db.run(INSERT, [1, 'x'.repeat(1e6)])).to.throw();
      expect(() => db.atomically(swallow)).to.throw(FatalError, 'database or disk is full');
      expect(() => db.export()).to.throw(FatalError);
    });
  });
}
