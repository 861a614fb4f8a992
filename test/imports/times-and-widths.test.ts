/** An import reads a time alike in every format, and limits the width of a file. */

import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../src/base/limits.js';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/index.js';
import { initialState } from '../../src/imports/rows/destination.js';
import type { RecordOptions } from '../../src/platform/ports/source.js';
import { importFiles } from './import-files.js';

type Files = Parameters<typeof importFiles>[1];

/** Returns the stored values of the column `at`, or the output if the import has stored none. */
async function imported(
  at: z.ZodType,
  files: Files,
  notation: RecordOptions = {},
): Promise<unknown> {
  const tables = { list: { key: { id: z.int() }, columns: { at } } };
  const service = defineService({ name: 'times', tables, queries: {}, updates: {} });
  const db = await openSqlDatabase();
  service.createTables(db);
  const output = await importFiles(initialState(db, service), files, { service, notation });
  const values = db.all('SELECT at FROM list ORDER BY id').map((row) => row['at']);
  db.close();
  return values.length > 0 ? values : output;
}

const FORMATS: Record<string, (texts: readonly string[]) => Files | Promise<Files>> = {
  CSV: (texts) => ({ 'list.csv': ['id;at', ...texts.map((at, id) => `${id};${at}`)].join('\n') }),
  'JSON Lines': (texts) => ({
    'list.jsonl': texts.map((at, id) => JSON.stringify({ id, at })).join('\n'),
  }),
  async SQLite(texts) {
    const db = await openSqlDatabase();
    db.exec('CREATE TABLE list (id, at)');
    for (const row of texts.entries()) db.run('INSERT INTO list VALUES (?, ?)', row);
    const file = db.export();
    db.close();
    return { 'old.sqlite': file };
  },
};

for (const [format, filesOf] of Object.entries(FORMATS))
  describe(`a time in ${format}`, () => {
    const read = async (schema: z.ZodType, texts: readonly string[], notation?: RecordOptions) =>
      imported(schema, await filesOf(texts), notation);

    async function expectStored(
      schema: z.ZodType,
      stored: Record<string, string | null>,
    ): Promise<void> {
      expect(await read(schema, Object.keys(stored))).to.deep.equal(Object.values(stored));
    }

    it('keeps its zone if the column allows that', () =>
      expectStored(z.iso.datetime({ offset: true }), {
        '2026-03-01 00:30:00+01': '2026-03-01T00:30:00+01:00',
        '2026-02-28T23:45:00-0330': '2026-02-28T23:45:00-03:30',
        '31.12.2026 11:59 PM -05:00': '2026-12-31T23:59:00-05:00',
        '2026-03-01 24:00+05:45': '2026-03-02T00:00:00+05:45',
        '2026-03-01 10:00:00,5 UTC': '2026-03-01T10:00:00.5Z',
      }));

    it('becomes UTC if the column has no zones, and never gets a fallback for its spelling', () =>
      expectStored(z.iso.datetime().nullable().catch(null), {
        '2026-03-01T10:00:00+00:00': '2026-03-01T10:00:00Z',
        '2026-03-01T00:30:00.123456+01:00': '2026-02-28T23:30:00.123456Z',
        '2026-03-01t10:00:00z': '2026-03-01T10:00:00Z',
        soon: null,
      }));

    it("gets the column's precision by zeros alone", async () => {
      await expectStored(z.iso.datetime({ precision: 3 }), {
        '2026-03-01 10:00:08+00': '2026-03-01T10:00:08.000Z',
        '2026-03-01 10:00:09.5+00': '2026-03-01T10:00:09.500Z',
        '2026-03-01T10:00:09.120000Z': '2026-03-01T10:00:09.120Z',
      });
      await expectStored(z.string().check(z.iso.datetime({ precision: 0 })), {
        '2026-03-01T10:00:00.000Z': '2026-03-01T10:00:00Z',
      });
      await expectStored(z.iso.datetime({ precision: -1, offset: true }), {
        '2026-03-01 10:00:00+01': '2026-03-01T10:00+01:00',
      });
      expect(
        await read(z.iso.datetime({ precision: 3 }), ['2026-03-01T10:00:09.1234Z']),
      ).to.include(
        'with at most 3 decimals, such as 2024-12-31T18:30:00.000Z, not "2026-03-01T10:00:09.1234Z"',
      );
      expect(await read(z.iso.datetime({ precision: -1 }), ['2026-03-01T10:00:09Z'])).to.include(
        'in whole minutes',
      );
    });

    it('needs a zone, unless the column is local', async () => {
      const texts = ['2026-03-01 10:00:00'];
      expect(await read(z.iso.datetime({ local: true }), ['46085.5'])).to.include(
        'must be a time, such as',
      );
      expect(await read(z.iso.datetime(), texts)).to.include('must be a time with its zone');
      expect(await read(z.iso.datetime({ local: true }), texts)).to.deep.equal([
        '2026-03-01T10:00:00',
      ]);
    });

    it('takes the order of day and month from a later row or an option, and never guesses it', async () => {
      const texts = ['03/04/2026'];
      expect(await read(z.iso.date(), texts)).to.include(
        'pass --dates day-first or --dates month-first',
      );
      expect(await read(z.iso.date(), texts, { dates: 'month-first' })).to.deep.equal([
        '2026-03-04',
      ]);
      await expectStored(z.iso.date(), {
        '03/04/2026': '2026-04-03',
        '25/04/2026': '2026-04-25',
        '2026-05-01T00:00:00.000': '2026-05-01',
      });
    });
  });

describe('a wide file', () => {
  const namesOf = (count: number): string[] => [
    'id',
    'at',
    ...Array.from({ length: count - 2 }, (_, at) => `c${at}`),
  ];
  const WIDE: Record<string, (names: string[]) => Files> = {
    CSV: (names) => ({ 'list.csv': `${names.join()}\n${names.map(() => 1).join()}` }),
    'quoted CSV': (names) => ({
      'list.csv': `"${names.join('";"')}"\n${names.map(() => 1).join(';')}`,
    }),
    'JSON Lines': (names) => ({ 'list.jsonl': `{${names.map((name) => `"${name}":1`).join()}}` }),
  };

  for (const [format, filesOf] of Object.entries(WIDE))
    it(`is read up to the limit, and refused beyond it, as ${format}`, async () => {
      const widest = filesOf(namesOf(LIMITS.importColumns));
      expect(await imported(z.int(), widest)).to.include("to leave it out, pass --ignore '*'");
      expect(await imported(z.int(), widest, { ignore: ['*'] })).to.deep.equal([1]);
      expect(await imported(z.int(), filesOf(namesOf(150_000)))).to.match(
        /line 1: has 150000 (columns|fields), and 16384 are allowed/,
      );
    });

  it('may have any number of separators in a quoted cell', async () => {
    const text = ','.repeat(2 * LIMITS.importColumns);
    expect(await imported(z.string(), { 'list.csv': `id,at\n1,"${text}"` })).to.deep.equal([text]);
  });
});
