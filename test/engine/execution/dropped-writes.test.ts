/** A late write to a dropped name is listed, and its update stays done (rule N4). */

import { expect } from 'chai';
import { z } from 'zod';
import { encodeDecision } from '../../../src/engine/recorded/decision.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import { bodyOf, build, Replica } from '../spare/builds.js';

const [key, row] = [{ id: z.int() }, { id: 1 }];
const OLD = build({
  sales: { key },
  totals: { key, columns: { note: z.string().default('') }, counters: ['sold'] },
});
const NEW = build(
  { totals: { key, counters: ['sold'] } },
  'DROP TABLE sales; ALTER TABLE totals DROP COLUMN note',
);

describe('a write to a dropped name', () => {
  it('is listed until it is discarded, and neither fails, repeats nor holds a sweep', async () => {
    const replica = new Replica(await openSqlDatabase(), NEW);
    const { engine, database } = replica;
    const sale = bodyOf(
      OLD,
      1,
      ['put', 'sales', row],
      ['ensure', 'totals', row],
      ['add', 'totals', row, { sold: 1 }],
    );
    const { writes = null, ...forced } = bodyOf(OLD, 2, ['patch', 'totals', row, { note: 'late' }]);
    engine.apply(sale);
    engine.applyForced({
      ...forced,
      decision: encodeDecision({ kind: 'value', value: null }, [], writes),
    });
    engine.apply(bodyOf(OLD, 3, ['remove', 'sales', row], ['ensure', 'totals', row]));
    const listed = () =>
      engine.failed.page('').updates.map(({ error }) => error.split('discard it: ')[1]);
    const resolve = (operation: string) =>
      engine.applyForced({ ...forced, operation, args: { id: 'session-1:1' } });
    resolve('!retry');
    engine.forget(stampTextFrom(10));
    expect(listed()).to.deep.equal(['put sales [1] {}', 'patch totals [1] {"note":"late"}']);
    expect(engine.failed.ofCall(sale) ?? engine.failed.errorOf(sale)).to.equal(undefined);
    expect(replica.rows).to.deep.equal([[{ id: 1, sold: 1 }]]);
    expect(database.all('SELECT * FROM hearsay_writes')).to.deep.equal([]);
    resolve('!discard');
    expect(listed()).to.have.length(1);
    database.close();
  });
});
