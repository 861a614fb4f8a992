/** The replay of an archive loses no value by a migration that its cluster has not run (rules N22, N23). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { ReplayedMigrations } from '../../../src/tools/archive/replayed-migrations.js';
import { bodyOf, build, Replica } from '../../engine/spare/builds.js';

const key = { id: z.int() };
const FIRST = build({ t: { key, columns: { price: z.string() } } });
const DROPPING = build({ t: { key } }, 'ALTER TABLE t DROP COLUMN price');
const CONVERTING = build(
  { t: { key, columns: { price: z.number() } } },
  'ALTER TABLE t CONVERT price FROM TEXT TO REAL ELSE 0',
);
const put = (n: number, price: string) => bodyOf(FIRST, n, ['put', 't', { id: 1, price }]);

/** Returns the refusal, or else the rows. */
async function replay(service: Service, base: UpdateBody[], later: UpdateBody[], drop?: string[]) {
  const database = await openSqlDatabase();
  const replica = new Replica(database, FIRST);
  for (const body of base) replica.engine.apply(body);
  const check = new ReplayedMigrations(service, database, drop);
  replica.start(service);
  try {
    for (const body of later) {
      check.note(body);
      replica.engine.apply(body);
    }
    check.expectNoLoss();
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

  it('is refused if a conversion loses a value that no later update corrects', async () => {
    expect(await replay(CONVERTING, [put(1, '1,5')], [])).to.include('cannot convert "1,5"');
    expect(await replay(CONVERTING, [put(1, '1,5')], [put(2, '1.5')])).to.deep.equal([
      { id: 1, price: 1.5 },
    ]);
  });
});
