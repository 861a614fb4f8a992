/** A trial's writes stay in the transaction while updates repeat them, and no reader can tell (rule N6). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { FatalError } from '../../../src/base/errors.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

const WRITE = 'UPDATE sums SET n = n * 2 + ? WHERE id <= ?';
const ROWS = 'SELECT n FROM sums ORDER BY id';

describe('the held writes of a trial', () => {
  let db: SqlDatabase;

  async function open(): Promise<SqlDatabase> {
    const opened = await openSqlDatabase({ isInterruptible: true });
    await opened.recovery?.prepare();
    return opened;
  }

  function reset(target: SqlDatabase): void {
    target.commit();
    target.exec(`DROP TABLE IF EXISTS sums; CREATE TABLE sums (id INTEGER PRIMARY KEY, n);
      INSERT INTO sums VALUES (1, 0), (2, 0)`);
  }

  const write = (target: SqlDatabase, amount: number): number =>
    target.atomically(() => target.run(WRITE, [amount, amount]));
  const tryAll = (target: SqlDatabase, amounts: readonly number[], willRepeat = true): void =>
    target.inTrial(() => {
      for (const amount of amounts) target.run(WRITE, [amount, amount]);
    }, willRepeat);

  before(async () => void (db = await open()));
  beforeEach(() => reset(db));
  after(() => db.close());

  it('do not run again', () => {
    let statements = 0;
    tryAll(db, [1, 2]);
    db.onParameters = () => void statements++;
    const changes = [write(db, 1), write(db, 2)];
    db.onParameters = undefined;
    expect([changes, statements]).to.deep.equal([[1, 2], 0]);
    expect(db.all(ROWS)).to.deep.equal([{ n: 4 }, { n: 2 }]);
  });

  it('are undone by an interruption, which keeps the repeated ones', async () => {
    tryAll(db, [1, 2]);
    write(db, 1);
    db.recovery?.recover();
    await db.recovery?.prepare();
    expect(db.all(ROWS)).to.deep.equal([{ n: 1 }, { n: 0 }]);
  });

  it('change no result of any later use', async () => {
    const plain = await open();
    const amount = fc.integer({ min: 0, max: 2 });
    const inCopy = (copy: SqlDatabase): unknown => [copy.all(ROWS), copy.close()];
    const uses: Record<string, (target: SqlDatabase, amount: number) => unknown> = {
      write,
      again: write,
      failing(target, given) {
        const fail = () => {
          target.run(WRITE, [given, given]);
          throw new Error('undone');
        };
        expect(() => target.atomically(fail)).to.throw('undone');
      },
      read: (target) => target.all(ROWS),
      walk: (target) => [...target.walk(ROWS)],
      copy: (target) => inCopy(target.copy()),
      commit: (target) => target.commit(),
      script: (target) => target.exec('UPDATE sums SET n = n + 5'),
      trial: (target, given) => tryAll(target, [given, 1, 2], target === db),
    };
    const steps = fc.array(fc.tuple(fc.constantFrom(...Object.keys(uses)), amount));
    await fc.assert(
      fc.property(fc.array(amount, { maxLength: 3 }), steps, (tried, all) => {
        const [held, expected] = [db, plain].map((target) => {
          reset(target);
          tryAll(target, tried, target === db);
          return [...all.map(([name, given]) => uses[name]?.(target, given)), target.all(ROWS)];
        });
        expect(held).to.deep.equal(expected);
      }),
      { numRuns: 300 },
    );
    plain.close();
  });
});

describe('the limit on one value', () => {
  const BUILDERS = [
    'zeroblob(2000)',
    'randomblob(2000)',
    "replace(hex(zeroblob(50)), '0', hex(zeroblob(50)))",
    'hex(zeroblob(400)) || hex(zeroblob(400))',
  ];

  for (const builder of BUILDERS)
    it(`counts ${builder} as an exhaustion, and ends with its work`, async () => {
      const db = await openSqlDatabase({ isInterruptible: true });
      await db.recovery?.prepare();
      db.export();
      const build = () => db.get(`SELECT ${builder} AS value`);
      expect(db.withValuesUpTo(20_000, build)).to.have.property('value');
      expect(() => db.withValuesUpTo(1000, build))
        .to.throw(FatalError)
        .with.property('isExhaustion', true);
      db.recovery?.recover();
      expect(build()).to.have.property('value');
      db.close();
    });

  const HANDLERS = {
    'returns a default': () => null,
    'throws its own error': () => expect.fail('no such report'),
  };

  for (const [how, handle] of Object.entries(HANDLERS))
    it(`asks for a recovery although the work catches the failure, and ${how}`, async () => {
      const db = await openSqlDatabase({ isInterruptible: true });
      await db.recovery?.prepare();
      const work = (): unknown => {
        try {
          return db.get('SELECT zeroblob(2000)');
        } catch {
          return handle();
        }
      };
      expect(() => db.withValuesUpTo(1000, work))
        .to.throw(FatalError)
        .with.property('isExhaustion', true);
      db.recovery?.recover();
      expect(work()).to.be.an('object');
      db.close();
    });
});
