/** Which builds can open the data of which others (rules N14, N15). */

import { expect } from 'chai';
import { z } from 'zod';
import { FatalError } from '../../../src/base/errors.js';
import type { TableDefinition } from '../../../src/engine/contract/table-definition.js';
import { encodeDecision } from '../../../src/engine/recorded/decision.js';
import { spareReportOf } from '../../../src/engine/spare/summary.js';
import { readNote } from '../../../src/engine/sql/schema-notes.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodyOf, build, Replica, type Write } from '../spare/builds.js';

const [key, cents, note] = [{ id: z.int() }, z.int(), z.string().default('')];
const sales = (columns = {}): TableDefinition => ({ key, columns: { cents, ...columns } });
const cards = { key, columns: { name: z.string() } };

const FIRST = build({ sales: sales() });
const SECOND = build({ sales: sales({ note }), cards }, '');
const ODD = '\ufeffa\u0000"\u{1f600}';
const SALE = bodyOf(
  SECOND,
  1,
  ['put', 'sales', { id: 1, cents: 5, note: ODD }],
  ['put', 'cards', { id: 7, name: 'ann' }],
);

describe('a rollback', () => {
  let database: SqlDatabase;
  before(async () => (database = await openSqlDatabase()));
  after(() => database.close());

  function rolledBack(): Replica {
    const replica = new Replica(database, FIRST).start(SECOND);
    replica.engine.apply(SALE);
    return replica.start(FIRST);
  }

  it('hides the new values, keeps them through a patch, and brings them back', () => {
    const replica = rolledBack();
    replica.engine.apply(bodyOf(FIRST, 2, ['patch', 'sales', { id: 1 }, { cents: 6 }]));
    expect(replica.rows).to.deep.equal([[{ id: 1, cents: 6 }]]);
    expect(spareReportOf(database)).to.deep.include({ names: ['cards', 'sales.note'], rows: 2 });
    expect(replica.start(SECOND).rows).to.deep.equal([
      [{ id: 1, cents: 6, note: ODD }],
      [{ id: 7, name: 'ann' }],
    ]);
  });

  it('moves more rows than one page has', () => {
    const replica = new Replica(database, FIRST).start(SECOND);
    const writes = Array.from({ length: 500 }, (_, id): Write[] => [
      ['put', 'sales', { id, cents: id, note: id % 9 === 0 ? '' : 'x' }],
      ['put', 'cards', { id, name: String(id) }],
    ]);
    replica.engine.apply(bodyOf(SECOND, 1, ...writes.flat()));
    const { rows } = replica;
    expect(replica.start(FIRST).start(SECOND).rows)
      .to.deep.equal(rows)
      .and.nested.property('1.length', 500);
  });

  it('lets a later release rename or drop the hidden names', () => {
    const sql =
      'ALTER TABLE sales RENAME note TO remark; ALTER TABLE sales RENAME TO bills; DROP TABLE cards';
    const renamed = rolledBack().start(build({ bills: sales({ remark: note }) }, '', sql));
    expect(renamed.rows).to.deep.equal([[{ id: 1, cents: 5, remark: ODD }]]);
    rolledBack().start(
      build({ sales: sales() }, 'ALTER TABLE sales DROP COLUMN note; DROP TABLE cards'),
    );
    expect(database.all('SELECT * FROM hearsay_spare')).to.deep.equal([]);
  });

  it('frees the version number for other names', () => {
    const replica = rolledBack().start(build({ sales: sales({ tip: z.int().default(3) }) }, ''));
    expect(replica.rows).to.deep.equal([[{ id: 1, cents: 5, tip: 3 }]]);
    expect(() => replica.start(SECOND)).to.throw('first start version 1 here once');
    expect(replica.start(FIRST).start(SECOND).rows).to.have.nested.property('0.0.note', ODD);
  });

  it('advises the missed rollback to a replica that has skipped the reused version', () => {
    for (const tables of [{ sales: sales() }, { sales: sales({ note }) }])
      expect(() =>
        new Replica(database, FIRST).start(SECOND).start(build(tables, '', '')),
      ).to.throw('if the stored version 2 was undone, first start version 1 here once');
  });

  it('asks for no version if only a default has changed', () => {
    const later = build({ sales: sales({ note: z.string().default('none') }), cards }, '');
    expect(() => new Replica(database, SECOND).start(later))
      .to.throw(
        /^the service \w+ does not fit these data: sales.note has another default: add `firstDefaults/,
      )
      .with.property('message')
      .that.does.not.match(/requires|migrations/);
  });

  it('prints the entry of `firstDefaults` for another default', () => {
    const later = build({ sales: sales({ note: z.string().default('none') }), cards }, '', '');
    expect(() => new Replica(database, SECOND).start(later)).to.throw(
      'add `firstDefaults: { note: "" }` to the table',
    );
  });

  for (const [tables, words] of [
    [{ sales: sales({ note: z.string().default('none') }) }, "sales.note with the default ''"],
    [{ cards: { key, columns: { name: z.int() } } }, 'cards.name with another type'],
    [{ cards: { ...cards, key: { id: z.string() } } }, 'cards with another key'],
    [{ cards: { key, columns: { pin: z.int() } } }, 'cards without the required pin'],
    [{ cards: { ...cards, counters: ['uses'] } }, 'cards without a counter'],
  ] as const) {
    it(`keeps a release out if the undone one has stored ${words}`, () => {
      expect(() => rolledBack().start(build({ sales: sales(), ...tables }, ''))).to.throw(
        FatalError,
        words,
      );
    });
  }

  for (const [later, words] of [
    [build({ bills: sales() }, 'ALTER TABLE sales RENAME TO bills'), 'migration 2 has SQL'],
    [build({ sales: sales({ cents: cents.optional() }) }, ''), 'has made sales.cents optional'],
  ] as const) {
    it(`is refused if ${words}`, () => {
      expect(() => new Replica(database, FIRST).start(later).start(FIRST)).to.throw(
        FatalError,
        words,
      );
    });
  }

  it('is refused to a build that the data have never fitted', () => {
    expect(() => new Replica(database, SECOND).start(FIRST)).to.throw(
      'version 2 has created or converted these data',
    );
    const other = build({ sales: sales({ cents: z.string() }) });
    expect(() => new Replica(database, FIRST).start(SECOND).start(other)).to.throw(
      'sales.cents otherwise',
    );
  });

  it('stops at a decision that misfits a reused name, and lists such a causal update', () => {
    const { engine } = new Replica(
      database,
      build({ sales: sales({ note: z.int().optional() }) }, ''),
    );
    const decision = encodeDecision({ kind: 'value', value: null }, [], SALE.writes ?? null);
    expect(() => engine.applyForced({ ...SALE, decision })).to.throw(FatalError, 'sales.note');
    engine.apply(SALE);
    expect(engine.failed.count).to.equal(1);
  });

  it('leaves a move that release 0.6.0 refuses, for as long as values are spare', () => {
    const replica = rolledBack();
    expect(readNote(database, 'hearsay_moves')).to.have.length(1);
    replica.start(SECOND);
    expect(readNote(database, 'hearsay_moves')).to.deep.equal([]);
  });
});
