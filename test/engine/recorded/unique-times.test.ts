/** A `unique` list compares datetimes by their instant (rule N11). */

import { expect } from 'chai';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { ArgumentCheck } from '../../../src/engine/contract/argument-check.js';
import { Engine } from '../../../src/engine/engine.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodyFrom } from '../../../src/wire/digest.js';

const DAY = '2026-02-03T';
const ZONED = z.iso.datetime({ offset: true });

interface Booking {
  readonly at: string | null;
  readonly until?: string;
  readonly room?: number;
}

describe('a unique datetime', () => {
  let database: SqlDatabase;
  beforeEach(async () => {
    database = await openSqlDatabase();
  });
  afterEach(() => database.close());

  /** Returns a function that makes a booking, and returns whether the trial has accepted it. */
  function open(schema: z.ZodType<string>, list = ['at']): (booking: Booking) => boolean {
    const columns = { at: schema.nullable(), until: ZONED.optional(), room: z.int().default(1) };
    const service = defineService({
      name: 'rooms',
      tables: {
        bookings: { key: { id: z.int() }, columns, ordering: 'forced', unique: [list as ['at']] },
      },
      queries: {},
      updates: {
        book: {
          ordering: 'forced',
          args: z.object({ id: z.int(), ...columns }),
          apply: (db, row) => db.put('bookings', row),
        },
      },
    });
    service.createTables(database);
    const engine = new Engine({ service, database });
    let n = 0;
    return (booking) => {
      const stamp = { physicalMs: ++n, logical: 0 };
      const id = { session: 'session-1' as SessionId, n, operation: 'book', user: 'ann', stamp };
      const body = {
        ...bodyFrom(id, { id: n, room: 1, ...booking }),
        trial: { isAfterRead: true },
      };
      const [tried] = engine.tryForced([body], stamp, () => false);
      if (tried === undefined || !('decision' in tried)) return expect.fail('no decision');
      const result = engine.applyForced({ ...body, decision: tried.decision });
      if (result.kind !== 'value') expect(result.message).to.include('has the same');
      return result.kind === 'value';
    };
  }

  const LOCAL = z.iso.datetime({ local: true });
  const PAIRS: [string, z.ZodType<string>, first: string, same: string, other: string][] = [
    ['final zeros', z.iso.datetime(), '09:15:20.5Z', '09:15:20.500Z', '09:15:20.52Z'],
    ['no fraction', z.iso.datetime(), '09:00:00.000Z', '09:00:00Z', '09:00:00.0000001Z'],
    ['another zone', ZONED, '17:00:00+09:00', '03:00:00.0-05:00', '17:00:00+08:00'],
    ['a zone of 45 minutes', ZONED, '13:45:07+05:45', '08:00:07Z', '08:00:08Z'],
    ['no seconds', LOCAL, '09:00', '09:00:00Z', '09:00:01'],
  ];
  for (const [spelling, schema, first, same, other] of PAIRS)
    it(`is taken if it is spelt with ${spelling}, and keeps its spelling`, () => {
      const book = open(schema);
      const accepted = [first, same, other].map((time) => book({ at: DAY + time }));
      expect(accepted).to.deep.equal([true, false, true]);
      expect(database.all('SELECT at FROM bookings ORDER BY id')).to.deep.equal([
        { at: DAY + first },
        { at: DAY + other },
      ]);
    });

  it('is taken by a stored row of another date, and never by null', () => {
    const book = open(ZONED);
    database.exec(`INSERT INTO bookings (id, at) VALUES (0, '2026-02-04T13:00:00+14:00')`);
    const times = [`${DAY}11:00:00-12:00`, null, null];
    expect(times.map((at) => book({ at }))).to.deep.equal([false, true, true]);
  });

  for (const list of [
    ['room', 'at', 'until'],
    ['at', 'until', 'room'],
  ])
    it(`is taken only together with the other columns of ${list.join(', ')}`, () => {
      const book = open(ZONED, list);
      const first = { at: `${DAY}09:00:00Z`, until: `${DAY}10:00:00Z` };
      const same = { at: `${DAY}10:00:00+01:00`, until: `${DAY}12:00:00+02:00` };
      const others = [{ ...same, room: 2 }, { ...same, until: `${DAY}12:00:00Z` }, { at: same.at }];
      expect([first, same, ...others].map(book)).to.deep.equal([true, false, true, true, true]);
    });

  it('is compared as text in a column that declares no datetime', () => {
    const book = open(z.string());
    const times = ['09:00:00Z', '09:00:00.0Z', '09:00:00Z'];
    expect(times.map((time) => book({ at: DAY + time }))).to.deep.equal([true, true, false]);
  });
});

describe('the error about a datetime with another precision', () => {
  for (const [precision, example] of [
    [3, '18:30:00.000Z'],
    [0, '18:30:00Z'],
    [-1, '18:30Z'],
  ] as const)
    it(`shows ${example}, which the schema accepts`, () => {
      const check = new ArgumentCheck('book', z.object({ at: z.iso.datetime({ precision }) }));
      expect(() => check.parse({ at: `${DAY}09:00:00.5Z` })).to.throw(
        `at must be a date and time such as 2030-12-31T${example}, not`,
      );
    });
});
