/** The replay of an archive loses no value by a migration that its cluster has not run (rules N22, N23). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { ReplayedMigrations } from '../../../src/tools/archive/replayed-migrations.js';
import { bodyOf, build, Replica } from '../../engine/spare/builds.js';

const key = { id: z.int() };
const FIRST = build({ t: { key, columns: { price: z.string().optional() } } });
const DROPPING = build({ t: { key } }, 'ALTER TABLE t DROP COLUMN price');
const TO_NUMBER = 'ALTER TABLE t CONVERT price FROM TEXT TO REAL';
const CONVERTING = build({ t: { key, columns: { price: z.number().optional() } } }, TO_NUMBER);
const put = (n: number, price?: string) => bodyOf(FIRST, n, ['put', 't', { id: 1, price }]);

/** Returns the refusal, or else the rows. */
async function replay(
  service: Service,
  base: UpdateBody[],
  later: UpdateBody[],
  drop?: string[],
  served = 0,
  first = FIRST,
) {
  const database = await openSqlDatabase();
  const replica = new Replica(database, first);
  for (const body of base) replica.engine.apply(body);
  const check = new ReplayedMigrations(service, database, drop);
  replica.start(service);
  try {
    for (const body of later) {
      check.note(body);
      replica.engine.apply(body);
    }
    check.expectNoLoss(served);
    return database.all('SELECT * FROM t');
  } catch (error) {
    return String(error);
  } finally {
    database.close();
  }
}

describe('an archive that a later version replays', () => {
  it('is refused if a drop deletes values of its backup or its updates', async () => {
    expect(await replay(DROPPING, [put(1, '1')], [])).to.include('--drop t.price');
    expect(await replay(DROPPING, [], [put(1, '1')])).to.include('up to version 1');
  });

  it('names all drops in one flag, also those that are already allowed', async () => {
    const dropping = build({ u: { key } }, 'ALTER TABLE t DROP COLUMN price; DROP TABLE t');
    for (const allowed of [[], ['t']])
      expect(await replay(dropping, [put(1, '1')], [], allowed)).to.match(/--drop t\.price,t$/);
  });

  it('runs the drop with the flag, or if its cluster has written under that version', async () => {
    const afterDrop = bodyOf(DROPPING, 2, ['put', 't', { id: 1 }]);
    expect(await replay(DROPPING, [put(1, '1')], [], ['t.price'])).to.deep.equal([{ id: 1 }]);
    expect(await replay(DROPPING, [put(1, '1')], [afterDrop])).to.deep.equal([{ id: 1 }]);
  });

  it('runs the drop if its cluster has served with that version', async () => {
    expect(await replay(DROPPING, [], [put(1, '1')], [], 2)).to.deep.equal([{ id: 1 }]);
    expect(await replay(DROPPING, [], [put(1, '1')], [], 1)).to.include('--drop t.price');
  });

  it('runs the drop of a column or table to which no update has given a value', async () => {
    const cleared = bodyOf(FIRST, 2, ['patch', 't', { id: 1 }, { price: null }]);
    expect(await replay(DROPPING, [], [put(1), cleared])).to.deep.equal([{ id: 1 }]);
    const tables = { t: { key }, unused: { key } };
    const earlier = build(tables);
    const dropping = build({ t: { key } }, 'DROP TABLE unused');
    const putInto = (table: string) => bodyOf(earlier, 1, ['put', table, { id: 1 }]);
    expect(await replay(dropping, [], [putInto('t')], [], 0, earlier)).to.deep.equal([{ id: 1 }]);
    expect(await replay(dropping, [], [putInto('unused')], [], 0, earlier)).to.include(
      '--drop unused',
    );
  });

  it('is refused if the values had another name or type before their drop', async () => {
    for (const [change, name] of [
      ['RENAME COLUMN price TO cost', 'cost'],
      ['CONVERT price FROM TEXT TO REAL', 'price'],
    ]) {
      const dropping = build(
        { t: { key } },
        `ALTER TABLE t ${change}`,
        `ALTER TABLE t DROP COLUMN ${name}`,
      );
      expect(await replay(dropping, [], [put(1, '1')])).to.include(`--drop t.${name}`);
    }
  });

  it('is refused if a logged call may have written the dropped column', async () => {
    const call = bodyOf(null, 2, ['remove', 't', { id: 2 }]);
    expect(await replay(DROPPING, [], [put(1), call])).to.include('--drop t.price');
  });

  it('accepts a late value that its cluster has listed, also under a later version', async () => {
    const later = build({ t: { key, columns: { price: z.number().optional() } } }, TO_NUMBER, '');
    expect(await replay(later, [], [put(1, '1,5')], [], 2)).to.deep.equal([{ id: 1, price: null }]);
  });

  it('is refused if a conversion loses a value that no later update corrects', async () => {
    expect(await replay(CONVERTING, [put(1, '1,5')], [])).to.include('cannot convert "1,5"');
    expect(await replay(CONVERTING, [put(1, '1,5')], [put(2, '1.5')])).to.deep.equal([
      { id: 1, price: 1.5 },
    ]);
  });
});
