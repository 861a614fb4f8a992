/**
 * Times the search for a rare word in tables of several sizes, beside PostgreSQL's text index (bench/README.md).
 *
 *     node dist/bench/search-main.js 10000,100000
 */

import pg from 'pg';
import { z } from 'zod';
import { defineService } from '../src/engine/service/define.js';
import { openSqlDatabase } from '../src/engine/sqlite/sql-database.js';
import { LonePostgres } from './beside/lone-postgres.js';
import { markdownOf, rounded } from './table.js';

const SIZES = (process.argv[2] ?? '10000,100000').split(',').map(Number);
const WORDS_A_ROW = 50;
const VOCABULARY = 20_000;
/** Each rare word is in so many rows, at every size. */
const MATCHES = 5;
const RARE_WORDS = 100;
const SEARCHES = 1000;
/** A replica commits after 50 ms of work. */
const STEPS_A_COMMIT = 16;

const rareWord = (n: number): string => `rare${n % RARE_WORDS}x`;

/** Low numbers are frequent, as the words of a language are. */
function rowsOf(size: number): { id: number; title: string; body: string }[] {
  let state = 1;
  const word = (): string => {
    state = (state * 48_271) % 2_147_483_647;
    return `w${Math.floor(VOCABULARY ** (state / 2_147_483_647)).toString(36)}ord`;
  };
  const apart = Math.floor(size / (MATCHES * RARE_WORDS));
  return Array.from({ length: size }, (_, id) => {
    const words = Array.from({ length: WORDS_A_ROW }, word);
    if (id % apart === 0 && id / apart < MATCHES * RARE_WORDS) words.push(rareWord(id / apart));
    return { id, title: words.slice(0, 5).join(' '), body: words.slice(5).join(' ') };
  });
}

/** Returns the median time in ms. Throws unless each search finds `wanted` rows. */
async function medianMs(
  search: (word: string) => Promise<unknown[]> | unknown[],
  wanted = MATCHES,
  count = SEARCHES,
): Promise<number> {
  const times: number[] = [];
  for (let n = 0; n < count; n++) {
    const beganMs = performance.now();
    const { length } = await search(rareWord(n));
    times.push(performance.now() - beganMs);
    if (length !== wanted) throw new Error(`a search has found ${length} rows`);
  }
  return times.sort((one, other) => one - other)[count >> 1] as number;
}

async function ofHearsay(rows: ReturnType<typeof rowsOf>): Promise<number[]> {
  const text = z.string();
  const service = defineService({
    name: 'notes',
    tables: {
      notes: {
        key: { id: z.int() },
        columns: { title: text, body: text },
        search: ['title', 'body'],
      },
    },
    queries: {
      find: {
        args: z.object({ words: text }),
        run: (db, { words }) => db.search('notes', words, { limit: 50 }),
      },
    },
    updates: {},
    seed(db) {
      for (const row of rows) db.put('notes', row);
    },
  });
  const db = await openSqlDatabase();
  service.createTables(db);
  service.seed(db, { label: 'no files', rows: () => [] }, () => {});
  const search = (words: string) => service.query(db, 'find', { words }, 'ann') as unknown[];
  const scanMs = await medianMs(search, MATCHES, 3);
  const [beganMs, bytesBefore] = [performance.now(), db.usedBytes()];
  for (let step = 1; service.indexWords(db); step++) if (step % STEPS_A_COMMIT === 0) db.commit();
  const indexingMs = performance.now() - beganMs;
  const figures = [
    await medianMs(search),
    scanMs,
    indexingMs / 1000,
    db.usedBytes() / bytesBefore - 1,
  ];
  db.close();
  return figures;
}

async function ofPostgres(client: pg.Client, rows: ReturnType<typeof rowsOf>): Promise<number[]> {
  await client.query(`DROP TABLE IF EXISTS notes;
    CREATE TABLE notes (id int PRIMARY KEY, title text, body text, words tsvector GENERATED ALWAYS AS
      (setweight(to_tsvector('simple', title), 'A') || to_tsvector('simple', body)) STORED)`);
  await client.query(
    'INSERT INTO notes SELECT * FROM json_to_recordset($1) AS row (id int, title text, body text)',
    [JSON.stringify(rows)],
  );
  await client.query('CREATE INDEX ON notes USING gin (words); ANALYZE notes');
  const text = `SELECT id, title, body FROM notes, to_tsquery('simple', $1) AS typed
    WHERE words @@ typed ORDER BY ts_rank(words, typed) DESC, id LIMIT 50`;
  const ask = async (query: pg.QueryConfig): Promise<unknown[]> =>
    (await client.query(query)).rows as unknown[];
  return [
    await medianMs((word) => ask({ name: 'find', text, values: [`${word}:*`] })),
    await medianMs(() => ask({ name: 'one', text: 'SELECT 1' }), 1),
  ];
}

const server = await LonePostgres.start();
if (server === null)
  throw new Error('PostgreSQL is missing: on Debian, apt-get install postgresql');
const client = new pg.Client(server.url);
try {
  await client.connect();
  const table = [
    [
      'rows',
      'hearsay, ms',
      'without index, ms',
      'indexing, s',
      'index / table',
      'PostgreSQL, ms',
      'its round trip, ms',
    ],
  ];
  for (const size of SIZES) {
    const rows = rowsOf(size);
    const figures = [...(await ofHearsay(rows)), ...(await ofPostgres(client, rows))];
    table.push([size, ...figures].map(rounded));
  }
  process.stdout.write(`${markdownOf(table).join('\n')}\n`);
} finally {
  await client.end();
  await server.close();
}
