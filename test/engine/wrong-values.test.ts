/** New updates that would store a wrong value fail. What a log holds already still executes. */

import { expect } from 'chai';
import { z } from 'zod';
import { answerSql } from '../../src/engine/guard/read-only-sql.js';
import { overflowIn } from '../../src/engine/merged/counter-range.js';
import type { MergedTable } from '../../src/engine/merged/table.js';
import { changedTables } from '../../src/engine/releases/forced/changed-tables.js';
import { defineService, inputOfService } from '../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../src/platform/ports/database.js';
import { type Apply, OneReplica, serviceOf } from './references/one-replica.js';

const COLUMNS = '(id INTEGER PRIMARY KEY, amount INTEGER) WITHOUT ROWID';

const withSql = (work: (db: Database) => unknown): Apply => work as unknown as Apply;

describe('a wrong value', () => {
  let database: SqlDatabase;
  let replica: OneReplica;
  let service: ReturnType<typeof serviceOf>;
  before(async () => void (database = await openSqlDatabase()));
  after(() => database.close());

  beforeEach(() => {
    service = defineService({
      ...inputOfService(serviceOf({ totals: { key: { id: z.int() }, counters: ['units'] } })),
      schema: { forced: `CREATE TABLE cards ${COLUMNS}`, causal: `CREATE TABLE tips ${COLUMNS}` },
    });
    replica = new OneReplica(database, service);
    database.exec('INSERT INTO cards VALUES (1, 5); INSERT INTO tips VALUES (1, 5)');
  });

  const TRAPS: Record<string, (db: Database) => unknown> = {
    'is no column': (db) => db.run('UPDATE cards SET amount = 0 WHERE "amuont" <> 5'),
    'gets parameter': (db) => db.run('UPDATE cards SET amount = $2 WHERE id = $1', [7, 1]),
    'two columns': (db) => db.get('UPDATE cards SET amount = 0 RETURNING id, amount AS id'),
  };

  for (const [message, trap] of Object.entries(TRAPS)) {
    it(`fails a forced update, and is not logged even if apply catches that: ${message}`, () => {
      const caught = withSql((db) => expect(() => trap(db)).to.throw(message));
      const [failed, done] = replica.forced(withSql(trap), caught);
      expect(failed).to.have.property('message').that.includes(message);
      expect(done?.kind).to.equal('value');
      expect(replica.rows('cards')).to.equal('1:5');
    });
  }

  it("fails an administrator's statement with quoted text", () => {
    const select = (name: string) => () =>
      answerSql(database, [], { sql: `SELECT id FROM cards WHERE "${name}" = 5` }).rows;
    expect(select('amuont')).to.throw('"amuont" is no column');
    expect(select('amount')()).to.deep.equal([[1]]);
  });

  it('replays from a stored decision and a stored migration', () => {
    const statement = ['UPDATE cards SET amount = $2 WHERE id = $1 AND "a" = \'a\'', [7, 1]];
    const body = { operation: 'forced' } as never;
    service.recording.replayDecision(database, body, [null, [statement], null] as never, body);
    expect(replica.rows('cards')).to.equal('1:7');
    const refusal = service.recording.migrate(database, {
      ...{ version: 2, schema: `CREATE TABLE cards ${COLUMNS}`, enforcesForeignKeys: false },
      statements: [[2, 0, 'UPDATE cards SET amount = "8"']],
    });
    expect([refusal, replica.rows('cards')]).to.deep.equal([null, '1:8']);
  });

  it('is refused in the check of a logged call, which executes as before once it is logged', () => {
    const tip = (sql: string) => replica.call(withSql((db) => db.run(sql, [7, 1])));
    expect(tip('UPDATE tips SET amount = ?1 + 1 WHERE id = ?2').refusal).to.equal(null);
    expect(tip('UPDATE tips SET amount = $2 WHERE id = $1').refusal).to.include(
      '$2 gets parameter 1',
    );
    expect(replica.rows('tips')).to.equal('1:7');
  });

  it('fails a forced update that reads a long integer as a number', () => {
    database.run('UPDATE cards SET amount = 9007199254740993');
    const copy = (selected: string) =>
      withSql((db) => {
        const amount = db.get(`SELECT ${selected} AS amount FROM cards`)?.['amount'] ?? null;
        db.run('INSERT INTO cards VALUES (2, ?)', [amount]);
      });
    const [rounded, exact] = replica.forced(copy('amount'), copy('CAST(amount AS TEXT)'));
    expect(rounded).to.have.property('message').that.includes('beyond 2^53');
    expect(exact?.kind).to.equal('value');
    expect(database.all('SELECT DISTINCT amount FROM cards')).to.have.length(1);
  });

  it('is no counter beyond its range, in either direction', () => {
    const table = service.recording.tables.get('totals') as MergedTable;
    const adding = (...amounts: number[]) =>
      overflowIn(
        database,
        amounts.map((amount) => ({ method: 'add', table, key: [1], changes: [['units', amount]] })),
      );
    replica.causal((db) => db.put('totals', { id: 1 }));
    expect(adding(...Array<number>(129).fill(Number.MAX_SAFE_INTEGER))).to.include('totals.units');
    for (const sign of [1, -1]) {
      database.exec(`UPDATE totals SET units = ${sign} * ((1 << 60) - (1 << 40))`);
      expect(adding(sign * 2 ** 40)).to.equal(null);
      expect(adding(sign * 2 ** 41)).to.include('totals.units');
      expect(adding(-sign * 2 ** 41)).to.equal(null);
    }
  });

  it('could be read from the tables in which a migration changes rows under their names', () => {
    const added =
      'ALTER TABLE cards ADD COLUMN cents INTEGER; UPDATE cards SET cents = amount * 100';
    const copied = `CREATE TABLE next ${COLUMNS}; INSERT INTO next SELECT id, amount * 100 FROM cards`;
    const changed = (sql: string) => changedTables(database, sql.split('; '));
    for (const sql of [
      'UPDATE Cards SET "amount" = amount * 100',
      `${added}, (amount) = (0)`,
      `${added}; ALTER TABLE cards DROP amount; ALTER TABLE cards RENAME cents TO amount`,
    ])
      expect(changed(sql), sql).to.deep.equal(['cards.amount']);
    const rebuilt = `${copied}; DROP TABLE cards; ALTER TABLE next RENAME TO cards`;
    expect(changed(rebuilt)).to.deep.equal(['cards']);
    for (const sql of [
      added,
      copied,
      'ALTER TABLE cards RENAME amount TO cents; UPDATE cards SET cents = cents * 100',
    ])
      expect(changed(sql), sql).to.deep.equal([]);
  });
});
