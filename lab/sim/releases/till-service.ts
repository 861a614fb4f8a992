/** A till's service in any build. Each call names itself in an argument, so its effects can be counted. */

import { z } from 'zod';
import { digestOf } from '../../../src/base/digest.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { CausalUpdate } from '../../../src/engine/contract/contract.js';
import type {
  MergedDatabase,
  TableDefinitions,
} from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { BACK_OFFICE_TABLES, backOfficeUpdatesOf, postingsIn } from './back-office.js';
import { type Build, UNIQUE_SEATS } from './edits.js';
import { reservationsIn, reservationTablesOf, reserve } from './reservations.js';

/** Every build accepts this size. Some builds accept up to two sizes more. */
export const USUAL_SIZE = 1;

const FIRST_DAYS = 14;

const key = { call: z.string() };

export function itemSchemaOf(build: Build): z.ZodType<string> {
  const text = build.has('trim') ? z.string().trim() : z.string();
  return build.has('lower-case') ? text.transform((item) => item.toLowerCase()) : text;
}

function argumentsOf(build: Build) {
  const furtherSizes = build.has('tighter-bound') ? 0 : build.has('looser-bound') ? 2 : 1;
  const size = z.int().max(USUAL_SIZE + furtherSizes);
  return z.object({
    ...key,
    item: itemSchemaOf(build),
    seat: z.int(),
    ...(build.has('renamed-argument') ? { measure: size } : { size }),
    note: build.has('optional-to-default') ? z.string().default('none') : z.string().optional(),
    parcels: z.array(
      z.object({
        colour: z.string(),
        ...(build.has('nested-default') && { count: z.int().default(1) }),
      }),
    ),
    ...(build.has('new-default') && { quantity: z.int().default(1) }),
  });
}

function tablesOf(
  build: Build,
): TableDefinitions & Record<'tallies' | 'totals', { key: z.ZodRawShape; counters: string[] }> {
  const { sales, item, cents } = build.names;
  const details = z.object({
    note: z.string(),
    ...(build.has('optional-field') && { coupon: z.string().optional() }),
    ...(build.has('default-field') && { isGift: z.boolean().default(false) }),
  });
  const columns = {
    [item]: z.string(),
    details,
    ...(!build.has('drop-column') && { till: z.string() }),
    ...(build.has('new-column') && { remark: z.string().default('') }),
    ...(build.has('filled-column') && { tax: z.int().default(0) }),
  };
  return {
    [sales]: { key, columns },
    tallies: { key, counters: ['runs', cents, ...(build.has('new-counter') ? ['bonus'] : [])] },
    // Two bodies of one call may add to different rows here.
    totals: { key: { item: z.string() }, counters: ['runs'] },
    ...(!build.has('drop-table') && { drafts: { key } }),
    ...(build.has('new-table') && { cards: { key, columns: { points: z.int() } } }),
    ...reservationTablesOf(build),
    ...BACK_OFFICE_TABLES,
    warranties: {
      key,
      columns: { days: z.int().default(addedValuesOf(build).days) },
      ...(build.has('changed-default') && { firstDefaults: { days: FIRST_DAYS } }),
    },
  };
}

const bookingsOf = (build: Build): string =>
  `CREATE TABLE bookings (position INTEGER PRIMARY KEY, call TEXT NOT NULL, item TEXT NOT NULL, seat INTEGER NOT NULL,
    cents INTEGER NOT NULL${build.has('forced-column') ? ', block INTEGER' : ''}) WITHOUT ROWID;
  ${build.has('unique-index') ? UNIQUE_SEATS : ''}`;

/** The values that a sale writes to the names which edits add or change. */
export const addedValuesOf = (build: Build) => ({
  tax: build.has('filled-column') ? 19 : 0,
  bonus: build.has('new-counter') ? 3 : 0,
  points: build.has('new-table') ? 5 : 0,
  days: build.has('changed-default') ? 21 : FIRST_DAYS,
});

type Sell = CausalUpdate<
  ReturnType<typeof argumentsOf>,
  z.ZodObject,
  MergedDatabase<ReturnType<typeof tablesOf>>
>;

/** With `editSell`, a test changes the update `sell`. */
export function tillService(build: Build, editSell = (sell: Sell): Sell => sell): Service {
  const { names } = build;
  const { tax, bonus, points } = addedValuesOf(build);
  const args = argumentsOf(build);
  const renames = build.has('renamed-argument') && { renamedArgs: { size: 'measure' } };
  // Like a team's code, this relies on its declared defaults.
  const unitsOf = ({ quantity, parcels }: z.output<typeof args>): number =>
    (build.has('new-default') ? Number(quantity) : 1) *
    (build.has('nested-default') ? Number(parcels[0]?.count) : 1);
  const sell: Sell = {
    about: 'Records a sale',
    ordering: 'causal',
    args,
    ...renames,
    apply(db, sale) {
      const { call, item, note = 'none' } = sale;
      db.put(names.sales, {
        call,
        [names.item]: item,
        details: { note },
        ...(!build.has('drop-column') && { till: 'front' }),
        ...(build.has('filled-column') && { tax }),
      });
      db.ensure('tallies', { call });
      db.add(
        'tallies',
        { call },
        { runs: 1, [names.cents]: build.priceBy('price') * unitsOf(sale) },
      );
      if (build.has('new-counter')) db.add('tallies', { call }, { bonus });
      if (build.has('new-table')) db.put('cards', { call, points });
      db.put('warranties', { call });
      db.ensure('totals', { item });
      db.add('totals', { item }, { runs: 1 });
      if (!build.has('drop-table')) db.put('drafts', { call });
    },
  };
  const service = defineService({
    name: 'till',
    version: build.migrations.length + 1,
    migrations: Object.fromEntries(build.migrations.map((sql, index) => [index + 2, sql])),
    tables: tablesOf(build),
    schema: { forced: bookingsOf(build) },
    queries: {},
    updates: {
      sell: editSell(sell),
      book: {
        about: 'Books a seat, and returns its price',
        ordering: 'forced',
        args,
        ...renames,
        apply(db, booking) {
          const { call, item, seat } = booking;
          if (seat === 0) return refuse('this seat is not for sale');
          const cents = build.priceBy('forced-price') * unitsOf(booking);
          db.run(
            'INSERT INTO bookings (position, call, item, seat, cents) VALUES ((SELECT count(*) FROM bookings), ?, ?, ?, ?)',
            [call, item, seat, cents],
          );
          if (build.has('forced-column'))
            db.run('UPDATE bookings SET block = seat / 10 WHERE call = ?', [call]);
          return cents;
        },
      },
      ...backOfficeUpdatesOf(build, itemSchemaOf(build)),
      reserve: {
        about: 'Reserves a seat in a declared table, and returns what it has stored',
        ordering: 'forced' as const,
        args: args.extend({ after: z.string().optional() }),
        ...renames,
        apply: (db: Database, reservation: z.output<typeof args>) =>
          reserve(db, build, reservation, build.priceBy('forced-price') * unitsOf(reservation)),
      },
    },
  });
  return { ...service, codeDigest: digestOf(build.edits.join()) };
}

/** What one call has left in a state, under the names of the first build. The values that a build hides are absent. */
export interface Effect {
  readonly call: string;
  readonly runs: number;
  readonly cents: number;
  readonly item: string | null;
  readonly tax?: number | null;
  readonly bonus?: number;
  readonly points?: number;
  readonly days?: number;
}

export function effectsIn(database: Database, build: Build): Map<string, Effect> {
  const { sales, item, cents } = build.names;
  const added = [
    build.has('filled-column') ? ', tax' : '',
    build.has('new-counter') ? ', bonus' : '',
    ', (SELECT days FROM warranties WHERE call = tallies.call) AS days',
    build.has('new-table')
      ? ', (SELECT total(points) FROM cards WHERE call = tallies.call) AS points'
      : '',
  ];
  const effects = [
    ...database.all<Effect>(
      `SELECT call, runs, ${cents} AS cents, ${item} AS item${added.join('')} FROM tallies LEFT JOIN ${sales} USING (call) ORDER BY call`,
    ),
    ...database.all<Effect>(
      'SELECT call, count(*) AS runs, sum(cents) AS cents, min(item) AS item FROM bookings GROUP BY call ORDER BY call',
    ),
    ...reservationsIn(database, build),
    ...postingsIn(database),
  ];
  return new Map(effects.map((effect) => [effect.call, effect]));
}

/** Returns how many more sales the totals count than the calls' own rows. */
export const surplusIn = (database: Database): number =>
  database.get<{ surplus: number }>(
    'SELECT (SELECT total(runs) FROM totals) - (SELECT total(runs) FROM tallies) AS surplus',
  )?.surplus ?? 0;
