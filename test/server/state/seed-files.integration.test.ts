/** What a service's own `seed` reads from exports, and how its failures name their rows. */

import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { zipSync } from 'fflate';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { SqlRow } from '../../../src/platform/ports/database.js';
import type { Source, SourceRow } from '../../../src/platform/ports/source.js';
import { prepareInitialState } from '../../../src/server/process/initial-state.js';

type Seed = (source: Required<Source>, put: (row: SqlRow) => void) => unknown;

async function sqliteFile(sql: string): Promise<Uint8Array> {
  const database = await openSqlDatabase();
  database.exec(sql);
  const bytes = database.export();
  database.close();
  return bytes;
}

describe("a service's seed", () => {
  let folder: string;
  let notices: string[];
  const write = (name: string, content: string | Uint8Array): void =>
    writeFileSync(join(folder, name), content);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-seed-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Resolves with the result of `seed`, or with the message of the import's error. */
  function outcomeOf(seed: Seed, from: string | null = ''): Promise<unknown> {
    let result: unknown;
    const service = defineService({
      ...{ name: 'shop', version: 1, queries: {}, updates: {} },
      tables: { items: { key: { id: z.string() }, columns: { price: z.int().min(0) } } },
      seed(db, source) {
        result = seed(source as Required<Source>, ({ id, price }) =>
          db.put('items', { id: String(id), price: Number(price) }),
        );
      },
    });
    const importFrom = from === null ? null : join(folder, from);
    notices = [];
    const onNotice = (sentence: string) => notices.push(sentence.replaceAll(folder, '.'));
    return prepareInitialState({ service, data: null, importFrom, onProgress() {}, onNotice }).then(
      () => result,
      String,
    );
  }

  const items: Seed = (source) => [...source.sqliteRows('old.sqlite', 'items')];
  const PRICES =
    "CREATE TABLE items (id, price); INSERT INTO items VALUES ('a', 1), ('b', -2), ('c', 3)";

  it('reads each kind of value from an SQLite file, alone or in a folder or zip file', async () => {
    const file =
      await sqliteFile(`CREATE TABLE items (text, empty, none, "2024", long, real, bytes, odd);
      INSERT INTO items VALUES ('="+44"', '', NULL, 7, 9007199254740993, 0.1 + 0.2, x'00ff', char(65279, 97, 0, 98))`);
    write('old.sqlite', file);
    const row = {
      text: '="+44"',
      empty: '',
      none: null,
      2024: 7,
      long: '9007199254740993',
      real: 0.1 + 0.2,
      bytes: Uint8Array.of(0, 255),
      odd: '\ufeffa\0b',
    };
    for (const from of ['', 'old.sqlite'])
      expect(await outcomeOf(items, from)).to.deep.equal([row]);
    write('all.zip', zipSync({ 'inner/old.sqlite': file }));
    expect(await outcomeOf(items, 'all.zip')).to.deep.equal([row]);
  });

  it('reads a database in WAL mode, unless a journal has changes', async () => {
    write('old.sqlite', (await sqliteFile(PRICES)).fill(2, 18, 20));
    for (const journal of ['old.sqlite-wal', 'old.sqlite-journal']) {
      write(journal, 'changes');
      expect(await outcomeOf(items, 'old.sqlite')).to.contain(`is incomplete without ${journal}`);
      write(journal, '');
    }
    expect(await outcomeOf(items)).to.have.length(3);
  });

  it('names what is wrong with an SQLite file', async () => {
    expect(await outcomeOf(items, null)).to.contain('begins with old.sqlite, and no data came');
    for (const [content, words] of [
      ['id,price', 'is not an SQLite file'],
      [
        (await sqliteFile(PRICES)).subarray(0, 4096),
        'cannot be read (database disk image is malformed',
      ],
      [await sqliteFile('CREATE TABLE goods (id)'), 'has no table items; it holds goods'],
    ] as const) {
      write('old.sqlite', content);
      expect(await outcomeOf(items)).to.contain(`old.sqlite in ${folder} ${words}`);
    }
    expect(await outcomeOf((source) => [...source.rows('old.sqlite')])).to.contain(
      'source.sqliteRows',
    );
  });

  it('finds CSV files below a stray database', async () => {
    write('cache.db', '');
    mkdirSync(join(folder, 'inner'));
    write('inner/items.csv', 'id\n');
    expect(await outcomeOf((source) => source.has('items.csv'))).to.equal(true);
  });

  it('finds its database above a folder with uploaded CSV files', async () => {
    write('old.sqlite', await sqliteFile(PRICES));
    mkdirSync(join(folder, 'uploads'));
    write('uploads/report.csv', 'day\n');
    const optional: Seed = (source, put) => source.has('old.sqlite') && items(source, put);
    expect(await outcomeOf(optional)).to.have.length(3);
    write('old.sqlite-wal', 'changes');
    expect(await outcomeOf(optional)).to.contain(`old.sqlite in ${folder} is incomplete`);
    mkdirSync(join(folder, 'copy'));
    write('copy/old.sqlite', '');
    expect(await outcomeOf(optional)).to.contain('several files old.sqlite: name one of');
  });

  it('lists what it has read, and what it has left unread', async () => {
    write('old.sqlite', await sqliteFile(`${PRICES}; CREATE TABLE orders (id)`));
    for (const name of ['items.csv', 'more.csv', 'notes.txt']) write(name, 'id\n1\n2\n');
    mkdirSync(join(folder, 'pictures'));
    await outcomeOf((source, put) => {
      const [header, first] = source.rows('more.csv');
      const passes = [[...source.rows('items.csv')], [...source.rows('items.csv')]];
      return [header, first, passes, items(source, put)];
    });
    expect(notices).to.deep.equal([
      'read more.csv: 1 row, but not to its end',
      'read items.csv: 2 rows',
      'read table items of old.sqlite: 3 rows',
      'left unread in .: notes.txt, pictures/, table orders of old.sqlite',
    ]);
    await outcomeOf((source) => source.has('shop.db'));
    expect(notices[0]).to.equal('read no file of .; seed looked for shop.db');
  });

  it('reads text in a code page from an SQLite file only with an encoding', async () => {
    const stored = [
      Buffer.from('Zoë \ufffd'),
      Buffer.from('Ann'),
      Buffer.from('Möller \x80', 'latin1'),
    ];
    const rows = stored.map((bytes) => `(CAST(x'${bytes.toString('hex')}' AS TEXT), x'ff')`);
    write(
      'old.sqlite',
      await sqliteFile(`CREATE TABLE items (id, "2024"); INSERT INTO items VALUES ${rows.join()}`),
    );
    expect(await outcomeOf(items)).to.contain('table items, row 3: id is not UTF-8 text');
    const names: Seed = (source) =>
      Array.from(
        source.sqliteRows('old.sqlite', 'items', { encoding: 'windows-1252' }),
        ({ id }) => id,
      );
    expect(await outcomeOf(names)).to.deep.equal(['Zoë \ufffd', 'Ann', 'Möller €']);
  });

  it('refuses a database that changes between two of its tables', async () => {
    write('old.sqlite', await sqliteFile(PRICES));
    const twice: Seed = (source, put) => {
      items(source, put);
      utimesSync(join(folder, 'old.sqlite'), 1, 1);
      return items(source, put);
    };
    expect(await outcomeOf(twice)).to.contain('has changed during the import');
  });

  const itemOf = ({ fields: [id = '', price = ''] }: SourceRow): SqlRow => ({ id, price });
  const converting: Seed = (source, put) =>
    [...source.rows('items.csv')].slice(1).map(itemOf).map(put);
  const SEEDS: Readonly<Record<string, Seed>> = {
    streams(source, put) {
      for (const row of source.rows('items.csv')) if (row.line > 1) put(itemOf(row));
    },
    splits(source, put) {
      for (const row of source.plainRows('items.csv', ',')) if (row.line > 1) put(itemOf(row));
    },
    collects(source, put) {
      const [, ...rows] = source.rows('items.csv');
      for (const row of rows) put(itemOf(row));
    },
    doubles(source, put) {
      for (const row of source.rows('items.csv'))
        if (row.line > 1) [{ id: `before ${row.line}`, price: 0 }, itemOf(row)].map(put);
    },
    converts: converting,
  };

  for (const [verb, seed] of Object.entries(SEEDS)) {
    it(`names the line of a bad value if it ${verb} the rows`, async () => {
      const bad = seed === converting ? '-2' : 'free';
      for (const line of [2, 3, 4]) {
        write('items.csv', ['id,price', 'a,1', 'b,2', 'c,3'].with(line - 1, `x,${bad}`).join('\n'));
        expect(await outcomeOf(seed))
          .to.contain('items.price cannot be')
          .and.contain(`items.csv in ${folder}, line ${line}`);
      }
    });
  }

  it('names only the file if the line is unknown', async () => {
    write('items.csv', 'id,price\na,free\nb,2\n');
    expect(await outcomeOf(converting)).to.contain(`seed had read items.csv in ${folder}:`);
  });

  it('names no innocent line', async () => {
    write('good.csv', 'id,price\na,1\nb,2\nc,3\n');
    write('items.csv', 'id,price\nd,1\ne,free\nf,3\ng,4\n');
    const rowsOf = (source: Source, file: string) => [...source.rows(file)].slice(1);
    const faulty = { id: 'z', price: -9 };
    const seeds: Seed[] = [
      (source, put) =>
        [rowsOf(source, 'good.csv'), rowsOf(source, 'items.csv')].map((rows) =>
          rows.map(itemOf).map(put),
        ),
      (source, put) => rowsOf(source, 'items.csv').toReversed().map(itemOf).map(put),
      (source, put) => {
        for (const row of rowsOf(source, 'good.csv')) put(itemOf(row));
        put(faulty);
      },
      (source, put) => {
        for (const row of source.rows('good.csv')) {
          if (row.line > 1) put(itemOf(row));
          if (row.line === 3) break;
        }
        put(faulty);
      },
      (source, put) => {
        const batch: SqlRow[] = [];
        for (const row of source.rows('items.csv'))
          if (row.line > 1 && batch.push(itemOf(row)) === 3) batch.splice(0).map(put);
      },
    ];
    for (const [at, seed] of seeds.entries())
      expect(await outcomeOf(seed), `seed ${at}`)
        .to.contain('seed had read')
        .and.not.contain(', line');
  });

  it('names the row of a bad value in an SQLite file', async () => {
    write('old.sqlite', await sqliteFile(PRICES));
    const seed: Seed = (source, put) => [...source.sqliteRows('old.sqlite', 'items')].map(put);
    expect(await outcomeOf(seed)).to.contain(`old.sqlite in ${folder}, row 2 of items`);
  });
});
