/** A version without an entry in `migrations` has no SQL, and a deleted entry is never mistaken for that. */

import { expect } from 'chai';
import { z } from 'zod';
import { floorIn } from '../../../src/engine/releases/index.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openService } from '../support.js';

type Migrations = Record<number, string>;

const declared = (version: number, migrations: Migrations = {}, more = {}): Service =>
  defineService({
    name: 'shop',
    version,
    migrations,
    tables: {
      items: {
        key: { id: z.int() },
        columns: { price: z.int(), ...more },
        indexes: [['price', ...Object.keys(more)]],
      },
    },
    queries: {},
    updates: {},
  });

const inSql = (version: number, migrations: Migrations = {}): Service =>
  defineService({
    name: 'shop',
    version,
    migrations,
    schema: { causal: 'CREATE TABLE items (id INTEGER PRIMARY KEY, price INTEGER) WITHOUT ROWID' },
    queries: {},
    updates: {},
  });

const CONVERT = 'ALTER TABLE items CONVERT price FROM INTEGER TO INTEGER USING price * 100 ELSE 0';
const UPDATE = 'UPDATE items SET price = price * 100';

describe('a version without an entry in `migrations`', () => {
  let db: StateDatabase;

  /** Starts the builds in turn, on data with the price 7. Returns the last price. */
  async function priceAfter(first: Service, ...later: Service[]): Promise<unknown> {
    ({ db } = await openService(first));
    db.run('INSERT INTO items (id, price) VALUES (1, 7)');
    for (const service of later) {
      db.load(db.export());
      service.bringForward(db);
    }
    return db.get('SELECT price FROM items')?.['price'];
  }

  afterEach(() => db.close());

  it('adds its columns, and can be undone', async () => {
    for (const version of [2, 20_270_109]) {
      const wider = declared(version, {}, { note: z.string().default('none') });
      expect(await priceAfter(declared(1), wider)).to.equal(7);
      expect(db.get('SELECT note FROM items')).to.deep.equal({ note: 'none' });
      expect(floorIn(db, version).version).to.equal(1);
      declared(1).bringForward(db);
    }
  });

  it('lets the listed migrations around it run once', async () => {
    const third = declared(3, { 3: CONVERT });
    expect(await priceAfter(declared(1), declared(5, { 3: CONVERT }))).to.equal(700);
    expect(await priceAfter(declared(1), third, declared(5, { 3: CONVERT }))).to.equal(700);
    expect(await priceAfter(inSql(1), inSql(5, { 2: UPDATE, 4: UPDATE }))).to.equal(70_000);
  });

  it('does not stand for a deleted conversion', async () => {
    await priceAfter(declared(1), declared(2, { 2: CONVERT }));
    expect(() => declared(3).bringForward(db)).to.throw('put that migration back');
  });

  it('does not stand for deleted SQL, before the first entry or after it', async () => {
    await priceAfter(inSql(1));
    for (const pruned of [inSql(2), inSql(3, { 3: '' })])
      expect(() => pruned.bringForward(db)).to.throw('no migration starts from that version');
    inSql(3, { 2: UPDATE, 3: UPDATE }).bringForward(db);
    const editsOf = (service: Service): string[] => service.recording.editedMigrations(db);
    expect(editsOf(inSql(4, { 2: UPDATE })).join()).to.include('another text of migration 3');
    for (const pruned of [inSql(3), inSql(4, { 3: UPDATE })])
      expect(editsOf(pruned)).to.deep.equal([]);
  });

  it('cannot get SQL once the data have passed it', async () => {
    await priceAfter(declared(1), declared(3));
    const edits = declared(3, { 2: CONVERT }).recording.editedMigrations(db);
    expect(edits.join()).to.include('another text of migration 2');
  });
});
